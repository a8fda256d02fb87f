package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestOnlyTheNeededSegmentsAreFetched(t *testing.T) {
	s := zooKeeper(t, "abcd|e", "abcd|e").zero(0, 0, 2).digest(1)
	o := s.plans("fetch? 0/t-0").offers(copyHere).advises(advice.ToRestore, 1, copyHere)
	repairtest.Equal(t, "offsets", o.decision().RecordsAtStake, 2)
	repairtest.Mentions(t, o.decision().Situation, "broker 1", true)
	s.from("1/t-0").repair().is("write-log 0/t-0").logs("abcde")
}

func TestTheFirstFetchDecisionFetchesForAll(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).copyDir("0/t-0", "0/t-1").copyDir("1/t-0", "1/t-1").digest(1)
	o := s.plans("fetch? 0/t-0", "fetch? 0/t-1").offers("mkdir, scp, scp, repair --from")
	o.runs(o.Decisions[1].Recommended, copyHere)
	o.runs(o.NextFor(&Remedy{WaitsFor: o.Decisions[1]}), "mkdir, scp, scp, repair --from")
}

func TestARemoteReplicaThatMayLeadIsRepairedFirst(t *testing.T) {
	zooKeeper(t, "ab|c", "ab|c").zero(1, 0).digest(1).plans("other-broker? 1:t-0").objects(finding.NeedsNoShortLeader)
}

func TestARemoteFollowerHoldsNothingBack(t *testing.T) {
	kraft(t, "ab|c", "ab|c").inSync(0).zero(1, 0).digest(1).plans()
}
