package survey

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

func missing(c *Cluster) string {
	var all []string
	for _, r := range drawnPartition(c).Replicas {
		all = append(all, digits(r.Missing))
	}
	return strings.Join(all, "/")
}

// Each digit is a key of its own, so compaction can't have removed it.
func TestLostKeysOfACompactedTopic(t *testing.T) {
	compacted := together(kraft(0, 0, 1), compactedTopic)
	checkExamples(t, missing, []example{
		{"an old value is gone", "1.b|c 1ab|c", after(compacted), "/"},
		{"a key is gone", "1.3|4 123|4", after(compacted), "1/"},
		{"a quick check doesn't compare keys", "1.3|4 123|4", after(compacted, quick), "/"},
		{"a replica is gone", "1.b|c 1ab|c", after(compacted, remove("1/t-0")), "/0123"},
	})
	checkExamples(t, firstInventory, []example{
		{"the loss splits its run", "1.3|4 123|4", after(compacted), "0,2,3/1 damaged"},
	})
}

func TestLostSegmentsBesideADigest(t *testing.T) {
	compacted := together(kraft(0, 0, 1), compactedTopic)
	checkExamples(t, missing, []example{
		{"an old value is gone", "1.|b|c 1a|b|c", after(compacted, checkpoint(0, cleanerOffsets, 3), digested("1")), "/"},
		{"a key is gone here", "1.|3|4 12|3|4", after(compacted, checkpoint(0, cleanerOffsets, 3), digested("1")), "1/"},
		{"a key is gone there", "12|3|4 1.|3|4", after(compacted, checkpoint(1, cleanerOffsets, 3), digested("1")), "/1"},
		{"a quick check doesn't compare keys", "1.|3|4 12|3|4", after(compacted, checkpoint(0, cleanerOffsets, 3), digested("1"), quick), "/"},
	})
}

func TestWhenAnUnprovedLossWaitsForAnotherReplica(t *testing.T) {
	unproved := func() *Partition {
		p := partitionOf("a.a", "aaa")
		p.Assigned = nodes(0, 1, 2)
		p.Replicas[0].keyComparison = align.Difference{Lost: offsets.Between(1, 2), Unproved: offsets.Between(1, 2)}
		return p
	}
	waits := func(p *Partition, r *Replica) bool {
		return p.unseenReplicaMayExplain([]align.Difference{r.keyComparison})
	}
	checkVariants(t, unproved, waits, []variant{
		{"a third replica may explain it", unchanged, true},
		{"there is none", func(p *Partition, _ *Replica) { p.Assigned = nodes(0, 1) }, false},
		{"the loss is proved", func(_ *Partition, r *Replica) { r.keyComparison.Unproved = nil }, false},
		{"other records are missing", func(_ *Partition, r *Replica) { r.Missing = offsets.Between(3, 4) }, false},
		{"the end is damaged", func(_ *Partition, r *Replica) { r.TailDamaged = true }, false},
	})
}

func TestWhenTheCoordinatorMayNotLoadAReplica(t *testing.T) {
	mayNotLoad := func(_ *Partition, r *Replica) bool { return r.MayNotLoad() }
	checkVariants(t, func() *Partition { return partitionOf("a") }, mayNotLoad, []variant{
		{"a replica in a digest", unchanged, false},
		{"an intact replica", func(_ *Partition, r *Replica) { r.CheckResult = new(facts.Replica) }, false},
		{"loading fails after damage", func(_ *Partition, r *Replica) { r.CheckResult = &facts.Replica{MayNotLoad: true} }, true},
		{"loading fails anyway", withFinding(finding.CoordinatorFails), true},
	})
}

// A follower has the gaps of its leader, but no cleaner offset of its own.
func TestCompactionWithoutACheckpointIsNoLoss(t *testing.T) {
	noEntry := write("0/"+cleanerOffsets, "0\n0\n")
	checkExamples(t, problems, []example{
		{"another replica has a cleaner offset", "a.|c|d a.c|d ab|c|d", after(noEntry), ""},
		{"a digest has one", "a.c|d a.c|d abc|d", after(noEntry, digested("1")), ""},
		{"a quick check of a compacted topic", "a.|c|d ab|c|d a", after(noEntry, kraft(0, 0, 1), compactedTopic, only("0", "1"), quick), ""},
		{"a quick check without the checkpoint", "a.|c|d ab|c|d", after(remove("0/"+cleanerOffsets), quick), ""},
	})
}
