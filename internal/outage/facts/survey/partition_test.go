package survey

import (
	"fmt"
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// remoteCopy returns a copy without files, like one in a digest. All of its records are committed.
func remoteCopy(node int32, picture string) *Replica {
	log := notation.Parse(picture)
	summary := &inventory.Replica{HighWatermark: log.End}
	for _, drawn := range log.Segments {
		segment := inventory.Segment{Base: drawn.Base, End: drawn.Base}
		for _, b := range drawn.Batches {
			span := offsets.Span{First: b.Offset, Last: b.Offset}
			if b.Kind == notation.Damage {
				summary.Missing = summary.Missing.Plus(offsets.Spans{span})
				continue
			}
			segment.Runs = append(segment.Runs, inventory.Run{Span: span})
			segment.End = b.Offset + 1
		}
		summary.Segments = append(summary.Segments, segment)
	}
	return &Replica{Replica: summary, Node: node, Role: verdict.Candidate}
}

// partitionOf returns a fully checked partition with one remoteCopy for each picture.
func partitionOf(pictures ...string) *Partition {
	p := &Partition{cluster: &Cluster{Report: facts.Stored()}}
	var copies []*verdict.Copy
	for node, picture := range pictures {
		r := remoteCopy(int32(node), picture)
		p.Replicas = append(p.Replicas, r)
		p.Assigned = append(p.Assigned, r.Node)
		copies = append(copies, &r.Copy)
	}
	p.Verdict = verdict.Decide(copies, verdict.Given{LeaderEpoch: -1})
	return p
}

// variant is a row that changes a partition, or its first replica, after it was read.
type variant struct {
	name   string
	change func(*Partition, *Replica)
	want   bool
}

func unchanged(*Partition, *Replica) {}

func checkVariants(t *testing.T, build func() *Partition, rule func(*Partition, *Replica) bool, variants []variant) {
	t.Helper()
	for _, v := range variants {
		p := build()
		r := p.Replicas[0]
		v.change(p, r)
		if got := rule(p, r); got != v.want {
			t.Errorf("%s: got %v", v.name, got)
		}
	}
}

func (s *site) partition() *Partition { return drawnPartition(s.survey()) }

func brokerRuns(_ *Partition, r *Replica) { r.LogDir.Evidence.BrokerRunning = true }

func withFinding(code finding.Code) func(*Partition, *Replica) {
	return func(_ *Partition, r *Replica) { r.Findings = append(r.Findings, new(finding.At(code, r.Path))) }
}

func TestWhichCopiesAreCompared(t *testing.T) {
	checkVariants(t, newSite(t, "a").partition, (*Partition).takesPart, []variant{
		{"the assignment is unknown", unchanged, true},
		{"it is assigned to another broker", func(p *Partition, _ *Replica) { p.Assigned = nodes(1) }, false},
		{"its broker is running", brokerRuns, false},
		{"startup can't be predicted", func(_ *Partition, r *Replica) { r.CheckResult.Err = os.ErrPermission }, false},
		{"a file can't be read", withFinding(finding.IOError), false},
		{"a stray", withFinding(finding.PartitionStray), false},
		{"a stray that is assigned here", func(p *Partition, r *Replica) {
			withFinding(finding.PartitionStray)(p, r)
			p.Assigned = nodes(0)
		}, true},
		{"the metadata log of a reverted migration", func(_ *Partition, r *Replica) { r.Listing.ParsedName.Topic = logdir.MetadataTopic }, false},
	})
}

func TestWhichGapsCompactionExplains(t *testing.T) {
	explains := func(c cleanerProgress) bool { return c.explainsGapBefore(5) }
	checkRule(t, explains, cleanerProgress{possible: true, reach: 4, allRead: true, allCheckpoints: true}, []row[cleanerProgress, bool]{
		{"no cleaner has come so far", nil, false},
		{"one has", func(c *cleanerProgress) { c.reach = 5 }, true},
		{"unread batches may show one", func(c *cleanerProgress) { c.allRead = false }, true},
		{"another replica may show one", func(c *cleanerProgress) { c.allCheckpoints = false }, true},
	})
	checkRule(t, explains, cleanerProgress{possible: true, allRead: true}, []row[cleanerProgress, bool]{
		{"only a missing checkpoint suggests compaction", nil, false},
		{"the topic is compacted", func(c *cleanerProgress) { c.certain = true }, true},
		{"nothing suggests it", func(c *cleanerProgress) { *c = cleanerProgress{} }, false},
	})
}

func TestWhenEveryCleanerOffsetIsKnown(t *testing.T) {
	known := func(p *Partition, _ *Replica) bool { return p.cleanerProgress().allCheckpoints }
	checkVariants(t, newSite(t, "a", kraft(0, 0)).partition, known, []variant{
		{"all replicas were given", unchanged, true},
		{"one wasn't", func(p *Partition, _ *Replica) { p.Assigned = nodes(0, 1) }, false},
		{"a checkpoint is missing", func(_ *Partition, r *Replica) { r.Compaction.Checkpointed = false }, false},
		{"the batches contradict the checkpoints", func(p *Partition, _ *Replica) { p.cleanedPastCheckpoints = true }, false},
	})
}

func TestExcusedGapsExtendTheCompactedPart(t *testing.T) {
	for picture, want := range map[string]int64{"aaa.|a": 4, "aaaa|a": 3, "aaa?|a": 3, "a.|aaa": 3, "aaaaa.|a": 3} {
		p := partitionOf(picture, "aaaaa|aa")
		p.Replicas[0].CleanedTo = 3
		p.Replicas[1].CleanedTo = 5
		p.attributeGapsToCompaction()
		if got := p.Replicas[0].CleanedTo; got != want {
			t.Errorf("%s: compacted to %d, want %d", picture, got, want)
		}
	}
}

func TestWhenARepairNeedsAllBatches(t *testing.T) {
	compacted := func() *Partition {
		p := partitionOf("aa", "aaa")
		p.Replicas[0].Role = verdict.Follower
		p.Replicas[1].CleanedTo = 1
		return p
	}
	checkVariants(t, compacted, (*Partition).needsAllLogs, []variant{
		{"a follower lags", unchanged, false},
		{"a candidate lags", func(_ *Partition, r *Replica) { r.Role = verdict.Candidate }, true},
		{"a candidate is complete", func(p *Partition, r *Replica) { r.Role, p.Verdict.Committed = verdict.Candidate, 2 }, false},
		{"damage", func(_ *Partition, r *Replica) { r.Segments[0].Damaged = true }, true},
		{"lost keys", func(_ *Partition, r *Replica) { r.keyComparison.Lost = offsets.Between(0, 1) }, true},
		{"the preferred copy", func(p *Partition, r *Replica) { p.Preferred = r }, true},
		{"the same without compaction", func(p *Partition, r *Replica) { p.Preferred, p.Replicas[1].CleanedTo = r, 0 }, false},
	})
}

func TestWhenAPartitionHasVanished(t *testing.T) {
	vanished := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).Vanished()) }
	gone := together(kraft(0, 0), remove("0/t-0"), remove("0/*-checkpoint"))
	checkExamples(t, vanished, []example{
		{"no directory and no checkpoint", "a", after(gone), "true"},
		{"a checkpoint shows that it was empty", "a", after(gone, checkpoint(0, watermarks, 0)), "false"},
		{"a checkpoint shows its records", "a", after(gone, checkpoint(0, recoveryPoints, 1), clean(0)), "false"},
		{"an empty directory", "a", after(gone, write(logAt(0, 0), "")), "false"},
		{"a replica wasn't given", "a a", after(gone, only("0")), "false"},
		{"a digest has an empty replica", "a /", after(gone, digested("1")), "false"},
	})
}

func TestPreferringLeavesThePartitionUnchanged(t *testing.T) {
	s := newSite(t, "abc axc abc")
	p := s.partition()
	other, err := p.Preferring(t.Context(), p.OnBroker(0))
	s.Must(err)
	if other.Conflict != nil || other.Verdict.Preferred != &other.OnBroker(0).Copy || !other.OnBroker(1).Differs || other.OnBroker(2).Differs {
		t.Errorf("the preferred copy doesn't decide: %+v", other)
	}
	if p.Conflict == nil || p.OnBroker(1).Differs {
		t.Error("the original has changed")
	}
}

func TestWhenReplicasAreUnassigned(t *testing.T) {
	s := newSite(t, "a")
	checkVariants(t, s.partition, func(p *Partition, _ *Replica) bool { return p.cluster.Unassigned() }, []variant{
		{"ZooKeeper may know more replicas", unchanged, true},
		{"the replicas are known", func(p *Partition, _ *Replica) { p.Assigned = nodes(0, 1) }, false},
		{"Graylog has only one", func(_ *Partition, r *Replica) { r.LogDir.Evidence.Broker.Mode = evidence.Graylog }, false},
		{"the metadata log has no assignment", func(p *Partition, _ *Replica) { p.Name.Topic = logdir.MetadataTopic }, false},
		{"a directory that isn't in use", func(p *Partition, _ *Replica) { p.Verdict = nil }, false},
	})
}
