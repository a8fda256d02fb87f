package status_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/sanity"
)

// scene adds the methods that these tests need to ask for the status.
type scene struct{ *scenes.Scene }

func newScene(t *testing.T) *scene { return &scene{scenes.New(t)} }

func (s *scene) status(o facts.Options) *status.Report {
	r, err := status.Read(s.Context(), s.Open(), unasked, o)
	s.Must(err)
	checkClaims(s.T, r)
	return r
}

// firstReason returns the code of the worst problem or doubt that holds the start back.
func firstReason(r *status.Report) finding.Code {
	switch {
	case len(r.Problems) > 0 && !r.Problems[0].Harmless:
		return r.Problems[0].Code
	case len(r.Unverified) > 0:
		return r.Unverified[0].Code
	}
	return ""
}

// A quick status, a full one and recovery give the same answer. What stops a broker is an
// error in all of them, and sanity-check finds it too.
func TestStart(t *testing.T) {
	// These have tests of their own.
	seen := map[finding.Code]bool{finding.RetentionDue: true, finding.CoordinatorFails: true, finding.DiskFull: true, finding.LogStartOutdated: true}
	for _, c := range scenes.Starts {
		seen[c.Code] = true
		t.Run(c.Name, func(t *testing.T) {
			s := newScene(t)
			c.Change(s.Scene)
			for _, o := range []facts.Options{{Depth: facts.Quick}, {Depth: facts.Full}, {Depth: facts.Quick, Forecast: true}} {
				r := s.status(o)
				if r.Start != c.Want || firstReason(r) != c.Code || len(r.Unread) > 0 {
					t.Fatalf("depth %d: %s by %q (%s), unread %v", o.Depth, r.Start, firstReason(r), r.Reason, r.Unread)
				}
				if c.Want == facts.No && (!r.Failing() || o.Forecast && !r.Forecast(t.Context()).Damage) {
					t.Errorf("%+v: no error", o)
				}
			}
			found := false
			_, err := sanity.In(s.Open()).Check(t.Context(), sanity.Options{}, func(f *finding.Finding) error {
				found = found || f.Code == c.Code
				return nil
			})
			if s.Must(err); c.Want == facts.No && !found {
				t.Error("sanity-check doesn't find it")
			}
		})
	}
	for _, code := range finding.Codes {
		if code.Area() == finding.AreaStart && !seen[code] {
			t.Errorf("%s: no situation", code)
		}
	}
}

// A partition has the same loss whether it is named by itself or by its log dir.
func TestForecastOfOnePartition(t *testing.T) {
	s := newScene(t)
	s.Write("data/log-start-offset-checkpoint", "0\n1\norders 0 99\n")
	for _, path := range []string{"data", "data/orders-0"} {
		s.Given = []string{path}
		if f := s.status(facts.Options{Depth: facts.Quick, Forecast: true}).Forecast(t.Context()); f.Lost.Records != 4 || !f.Damage {
			t.Errorf("%s: %+v", path, f.Lost)
		}
	}
}

// An old backup gets a caution, unless a setting keeps its records.
func TestExpiring(t *testing.T) {
	for _, c := range []struct {
		days    int
		config  string
		records int64
	}{{7, "", 0}, {8, "", 4}, {8, "log.retention.hours=200", 0}, {8, "log.cleanup.policy=compact", 0}, {1, "log.retention.minutes=5", 4}, {0, "log.retention.bytes=0", 4}} {
		s := newScene(t)
		if s.Now = scenes.Written.AddDate(0, 0, c.days); c.config != "" {
			s.Configure(scenes.Combined+c.config, "data")
		}
		r := s.status(facts.Options{})
		if got, _ := r.Cautions(); got.Records != c.records || r.Start != facts.Yes {
			t.Errorf("%+v: %+v, start %s", c, got, r.Start)
		}
	}
}

// A full status reads each log once, even where a start recovers it, and through the
// store, which limits the rate.
func TestReadsOnce(t *testing.T) {
	s := newScene(t)
	s.Root, s.Given = fixture.Copy(t, "kafka-4.4.0/closed"), []string{"."}
	s.Remove(".kafka_cleanshutdown")
	s.Remove("recovery-point-offset-checkpoint")
	opened := s.Open()
	r, err := facts.Read(t.Context(), opened, facts.Options{})
	if s.Must(err); !r.Full() || opened.FS().Counts().Bytes < r.LogBytes || opened.FS().Counts().Bytes > r.LogBytes*14/10 {
		t.Errorf("full %v: read %d bytes for logs of %d", r.Full(), opened.FS().Counts().Bytes, r.LogBytes)
	}
}

// A recovery rebuilds an index, but nobody knows whether a copied partition gets one.
func TestIndexThatARecoveryRebuilds(t *testing.T) {
	s := newScene(t)
	s.Write("data/orders-0/00000000000000000002.index", "\x00\x00\x00\x01\xff\xff\x00\x00")
	s.Remove("data/.kafka_cleanshutdown")
	if r := s.status(facts.Options{}); len(r.Problems) != 1 || !r.Problems[0].Harmless || r.Start != facts.Yes {
		t.Errorf("after a crash: %s, %+v", r.Start, r.Problems)
	}
	s.Rename("data/orders-0", "orders-0")
	s.Given = []string{"orders-0"}
	if r := s.status(facts.Options{}); len(r.Problems) != 1 || r.Problems[0].Harmless {
		t.Errorf("alone: %+v", r.Problems)
	}
}
