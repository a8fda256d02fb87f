package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestACrashedNextLeaderIsComparedFirst(t *testing.T) {
	s := zooKeeper(t, "ab", "ab").only("0").leaders(offline)
	o := s.plans("unseen-replica? 0").offers("mkdir, scp, status --from", "ssh scrub --digest, scp, status", "status --assume-complete")
	o.runs(o.AskForEvidence(), "mkdir, scp, status --from")
	repairtest.Equal(t, "damage", o.LeavesDamage(), false)
	o = s.from("1").plans()
	o.runs(o.Commands().Status(), "status --from")
}

func TestARewrittenNextLeaderNeedsNoComparison(t *testing.T) {
	zooKeeper(t, "ab|c").zero(0, 0).leaders(offline).acceptLoss().plans("write-log 0/t-0", "lose 0..0")
}

func TestManyUnprovenPartitionsAreComparedByDigest(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	open := slices.Repeat([]facts.UnprovenReplica{{Partition: "t-0", Others: []int32{1}}}, MostNamed+1)
	o.runs(ask.EvidenceChoices(open, o.Commands())[0], "ssh scrub --digest, scp, status")
	o.runs(ask.EvidenceChoices(open[1:], o.Commands())[0], "mkdir, scp, status --from")
}
