package usage

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// One old segment that the running broker kept takes the broker's retention from all
// topics, but no topic's own.
func TestOutlivedRetention(t *testing.T) {
	for name, c := range map[string]struct {
		written   time.Duration // before the broker stopped
		disproved bool
		repaired  []string // the checkpoints that a repair wrote two days later
	}{
		"written just before the stop":              {time.Minute, false, nil},
		"kept for a day":                            {24 * time.Hour, true, nil},
		"expired between the shutdown and a repair": {time.Minute, false, []string{"replication-offset-checkpoint", "recovery-point-offset-checkpoint"}},
		"kept for a day, and repaired":              {24 * time.Hour, true, []string{"replication-offset-checkpoint"}},
	} {
		dir := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1")
		touch := func(pattern string, at time.Time) {
			paths, _ := filepath.Glob(filepath.Join(dir, pattern))
			for _, path := range paths {
				if err := os.Chtimes(path, at, at); err != nil {
					t.Fatal(err)
				}
			}
		}
		touch("*-checkpoint", captured)
		for _, checkpoint := range c.repaired {
			touch(checkpoint, place.RoundTime(captured.Add(48*time.Hour)))
		}
		touch("*/*.log", captured)
		touch("kept-0/00000000000000000000.log", captured.Add(-c.written))
		touch("due-0/*.log", captured.Add(-48*time.Hour))

		clusters, err := storetest.Open(t, dir).Clusters()
		if err != nil {
			t.Fatal(err)
		}
		for resource := range clusters[0].Configs {
			if resource.Name == "kept" || resource.Name == "long" {
				delete(clusters[0].Configs, resource)
			}
		}
		s := storetest.With(t, store.Options{Clusters: clusters, TopicFlags: store.TopicFlags{BrokerRetention: new(time.Hour)}}, dir)
		r, err := Scan(t.Context(), s, Options{Now: captured, Propose: true})
		if err != nil || (len(r.Disproofs) > 0) != c.disproved {
			t.Fatalf("%s: %+v, %v", name, r.Disproofs, err)
		}
		list, _, err := r.Free(1 << 40)
		for partition, inherits := range map[string]bool{"kept-0": true, "long-0": true, "due-0": false} {
			i := slices.IndexFunc(list, func(p Proposal) bool { return p.Partition == partition })
			if i < 0 || list[i].Loses != (inherits && c.disproved) || list[i].TrustsBroker() != (inherits && !c.disproved) {
				t.Errorf("%s: %s in %+v (%v)", name, partition, list, err)
			}
		}
	}
}

func TestOneSegmentDisprovesOnlyTheLimitsOfTheBroker(t *testing.T) {
	s := newScene(t)
	s.topic("t", 900*day, "retention.bytes=1000000")
	s.topic("u", 900*day, "retention.bytes=1000000")
	r := s.scan()
	if got := r.Partitions[0].Settings; len(r.Disproofs) != 1 || got.RetentionMs.Known || !got.RetentionBytes.Known {
		t.Errorf("%d disproofs, %+v", len(r.Disproofs), got)
	}
}

func TestADisproofConfirmsNoAssumption(t *testing.T) {
	p := Partition{why: shares{}, free: []Proposal{{inherited: true, order: order{rank: rankAssumed}}},
		RetentionMs: Limit{Source: store.FromTopic}}
	p.distrustBrokerRetention()
	if p.RetentionMs.Known || !p.free[0].Disproved || len(p.why) > 0 {
		t.Errorf("%+v", p)
	}
}

func TestAnOldActiveSegmentDisprovesNothing(t *testing.T) {
	s := newScene(t)
	s.topic("t", 900*day)
	s.must(os.Remove(s.at(inT + "00.log")))
	s.must(os.Remove(s.at(inT + "10.log")))
	if got := s.scan().Disproofs; got != nil {
		t.Errorf("%+v", got[0])
	}
}
