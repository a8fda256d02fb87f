package sanity

import (
	"context"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func openPartition(t *testing.T, drawing string, steps ...step) (*store.Store, *logdir.Partition) {
	s := newScene(t, drawing, append(steps, naming("."))...).open()
	return s, s.Targets()[0].Partition
}

func TestCheckWholeSegment(t *testing.T) {
	wrongHeader := func(s *scene) {
		before := s.files[fullName("0.timeindex")]
		altered(1, func(b *batchtest.Batch) { b.MaxTimestamp = zoo.At })(s)
		withFile("0.timeindex", before)(s)
	}
	for name, c := range map[string]struct {
		change step
		want   string
	}{
		"a note about the log":        {dropped(1), "!log:"},
		"a damaged log":               {corrupted(2), "log: error batch-crc|!fault:|!lost:"},
		"a truncated log":             {withFile("0.log", zoo.KV(0).Encode()), "lost: error records-missing"},
		"only the records show it":    {wrongHeader, "batch-max-timestamp-mismatch"},
		"a wrong index":               {extended("0.index", []byte{1}), "fault: error index-size|!missing:"},
		"a missing .timeindex":        {lacking("0.timeindex"), "missing: error timeindex-missing"},
		"startup rebuilds the .index": {lacking("0.index"), "fault: warning index-missing|!missing:"},
	} {
		t.Run(name, func(t *testing.T) {
			s, p := openPartition(t, "ppp|p", c.change)
			x, err := In(s).CheckWholeSegment(t.Context(), p, &p.Segments[0], 1)
			if err != nil {
				t.Fatal(err)
			}
			var got strings.Builder
			for label, list := range map[string][]finding.Finding{"lost: ": x.Lost, "log: ": x.Damage, "fault: ": x.Faults(), "missing: ": x.Missing(&p.Segments[0])} {
				for _, f := range list {
					got.WriteString(label + describe(&f))
				}
			}
			requireParts(t, got.String(), c.want)
		})
	}
}

func TestSuspects(t *testing.T) {
	s, p := openPartition(t, "p|p|p|p", lacking("0.log", "1.index"), extended("3.index", []byte{1}))
	unlisted := logdir.Segment{BaseOffset: 9, Log: p.Segments[1].Log}
	got := In(s).Suspects(t.Context(), p, append([]logdir.Segment{unlisted}, p.Segments...))
	if len(got) != 2 || got[0].BaseOffset != 1 || got[1].BaseOffset != 3 {
		t.Errorf("%+v", got)
	}
}

// counting returns a tap that counts the batches.
func counting(batches *int, goesOn bool) checks.Tap {
	return func(_ string, chunk *recordbatch.Chunk, _ error) bool {
		*batches += len(chunk.Items)
		chunk.Release()
		return goesOn
	}
}

func TestTaps(t *testing.T) {
	s, p := openPartition(t, "pp|p")
	for one, want := range map[*logdir.Entry]int{nil: 3, p.Segments[1].Log: 1} {
		got := 0
		if _, err := In(s).TapLogs(t.Context(), p, one, counting(&got, true)); got != want || err != nil {
			t.Errorf("%d batches, want %d; %v", got, want, err)
		}
	}
	for _, goesOn := range []bool{true, false} {
		if In(s).TapSegment(t.Context(), p, &p.Segments[0], counting(new(int), goesOn)) != goesOn {
			t.Errorf("a segment must be intact only if it was read to its end; the tap returned %v", goesOn)
		}
	}
}

// Beside a running broker, a log may be read twice, so the tap would get batches twice.
func TestSurveyTapsOnlyStoppedBrokers(t *testing.T) {
	got := 0
	tapped := surveyed(checks.Survey{Tap: func(*logdir.Partition) checks.Tap { return counting(&got, true) }})
	newScene(t, "pp", tapped).check()
	newScene(t, "ppp", tapped, running).check()
	if got != 2 {
		t.Errorf("%d batches", got)
	}
}

func TestInterruptedSurveyMarksThePartition(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	interrupt := func(string, *recordbatch.Chunk, error) bool {
		cancel()
		return true
	}
	s, _ := openPartition(t, "pp|p", corrupted(0))
	var got *checks.Surveyed
	survey := checks.Survey{Tap: func(*logdir.Partition) checks.Tap { return interrupt }}
	_, err := In(s).Survey(ctx, survey, func(u *checks.Surveyed) error {
		got = u
		return nil
	})
	if err == nil || got == nil || !got.Unfinished {
		t.Fatalf("%+v, %v", got, err)
	}
	requireParts(t, describe(got.Findings[0]), "batch-crc-mismatch|didn't read the rest")
}

func TestLostRecordsAfterASegment(t *testing.T) {
	truncated := withFile("0.log", zoo.KV(0).Encode())
	for _, c := range []struct {
		name, drawing string
		steps         []step
		lost          bool
	}{
		{"the next segment shows it", "pp|p", []step{dropped(1), plainTopic}, true},
		{"only the index shows it", "pp", []step{truncated, lacking("snapshot")}, true},
		{"damage explains it", "ppp|p", []step{corrupted(1), dropped(2), plainTopic}, false},
		{"there is no log", "pp|p", []step{lacking("0.log"), extended("0.index", []byte{1})}, false},
	} {
		s, p := openPartition(t, c.drawing, c.steps...)
		if x, err := In(s).CheckWholeSegment(t.Context(), p, &p.Segments[0], 1); err != nil || (len(x.Lost) > 0) != c.lost {
			t.Errorf("%s: %+v, %v", c.name, x.Lost, err)
		}
		if x, err := In(s).CheckSegment(t.Context(), p, &p.Segments[0], 1); err != nil || len(x.Lost) > 0 {
			t.Errorf("%s, for some of its files: %+v, %v", c.name, x.Lost, err)
		}
	}
}

func TestWhatIsNoDamageOfASegment(t *testing.T) {
	for name, steps := range map[string][]step{
		"a batch that is being written":        {lacking("1."), extended("0.log", zoo.KV(1).Encode()[:65]), running},
		"a swap file that covers two segments": {withFile("0.log.swap", zoo.KV(1).Append(zoo.KV(0).Encode()))},
	} {
		s, p := openPartition(t, "p|p", steps...)
		if x, err := In(s).CheckSegment(t.Context(), p, &p.AfterSwaps().Segments[0], 1); err != nil || len(x.Damage) > 0 {
			t.Errorf("%s: %+v, %v", name, x.Damage, err)
		}
	}
}
