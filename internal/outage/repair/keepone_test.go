package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

const (
	keep0 = "repair --partition --accept-loss --prefer 0/t-0"
	keep1 = "repair --partition --accept-loss --prefer 1/t-0"
)

// lastResortIs checks the choice that t-0 would get if the check refused its repair.
func (s *scene) lastResortIs(want string) advice.Step {
	s.Helper()
	o := s.plan()
	d := o.ask().Refused(o.partitions[len(o.partitions)-1].Replicas[0].Seen, &rewrite.Refusal{Kind: decision.CheckFailed})
	var choice advice.Step
	if len(d.Choices) > 1 { // the first is to salvage the records
		choice = d.Choices[1]
	}
	o.runs(choice, want)
	return choice
}

func TestTheLastResortKeepsTheMostRecordsAndNamesTheLoss(t *testing.T) {
	s := kraft(t, "abc|de", "abc|de").zero(0, 0, 1).zero(1, 3)
	repairtest.Mentions(t, s.lastResortIs("mkdir, mv, "+keep1).Instruction, "offset 3,", true)
	s.remove("0/t-0").prefer(1).acceptLoss().repair().logs("abc_e", "abc_e")
}

func TestTheLastResortKeepsThePreferredReplica(t *testing.T) {
	kraft(t, "abc|d", "abc|d").zero(0, 1).prefer(0).lastResortIs("mkdir, mv, " + keep0)
}

func TestTheLastResortIgnoresTheTailOfAFormerLeader(t *testing.T) {
	zooKeeper(t, "abxyz", "ab/c").lastResortIs("mkdir, mv, " + keep1)
}

func TestTheLastResortLeavesABackupWhereItIs(t *testing.T) {
	s := zooKeeper(t, "ab", "abc").from("1")
	s.options.DecisionFlags = advice.Run("--from", "1")
	s.lastResortIs(keep0)
}

func TestTheLastResortNeedsAnotherCopy(t *testing.T) {
	kraft(t, "ab", "ab").remove("1/t-0").lastResortIs("")
}

func TestTheLastResortNeverOverrulesARunningLeader(t *testing.T) {
	zooKeeper(t, "ab", "ab").from("1").leaders(ledByOther).lastResortIs("")
}

func TestTheLastResortDropsAReplicaWithPendingSwaps(t *testing.T) {
	s := kraft(t, "ab|cd|e", "ab|cd|e").zero(0, 2).zero(1, 0, 1)
	s.rename(segmentFile(0, 0, ".log"), segmentFile(0, 0, ".log.swap"))
	s.plans("check-failed? 0/t-0").offers("salvage --from --heal --for", "mkdir, mv, "+keep1).recommends("")
}
