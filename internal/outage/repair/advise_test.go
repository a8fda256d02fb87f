package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// adviceFor returns the action for broker 0's t-0, if this is its worst problem.
func (o outline) adviceFor(code finding.Code) advice.Action {
	r := o.replica(0)
	remedy := NoRemedy(&facts.Problem{Code: code, Finding: new(finding.At(code, r.Seen.Path))})
	o.adviser().adviseReplica(remedy, r)
	return remedy.Action
}

func TestAnIndexIsRepairedWhileTheLogWaitsForADecision(t *testing.T) {
	o := zooKeeper(t, "ab|cd|e").badIndex(0, 0).zero(0, 2).plan()
	repairtest.Rows[finding.Code, advice.Action]{
		"the index":  {finding.IndexOffsetMismatch, advice.ToRepair},
		"a snapshot": {finding.SnapshotMissing, advice.ToRepair},
		"the log":    {finding.BatchCRCMismatch, advice.ToRestore},
		"lag":        {finding.ReplicaBehind, advice.ToRestore},
	}.Check(t, o.adviceFor)
}

func TestAnIndexOfADamagedSegmentWaitsForTheDecision(t *testing.T) {
	o := zooKeeper(t, "ab|c").badIndex(0, 0).zero(0, 0).plan()
	repairtest.Equal(t, "the action", o.adviceFor(finding.IndexOffsetMismatch), advice.ToRestore)
}

func TestFetchingDoesNotFixAnOlderIndex(t *testing.T) {
	o := zooKeeper(t, "ab|cd").badIndex(0, 0).zero(0, 2).leaders(ledByOther).plan()
	repairtest.Equal(t, "the log", o.adviceFor(finding.BatchCRCMismatch), advice.ToStart)
	repairtest.Equal(t, "the index", o.adviceFor(finding.IndexOffsetMismatch), advice.ToRebuildIndex)
}

func TestEveryProblemOfARunningBrokerWaits(t *testing.T) {
	o := zooKeeper(t, "ab|c").zero(0, 0).running(0).plan()
	p := o.partitions[0]
	remedy := NoRemedy(&facts.Problem{Code: finding.OwnerMismatch})
	o.adviser().adviseReplica(remedy, p.Given[0])
	repairtest.Equal(t, "the decision", remedy.WaitsFor, o.decision())
	o.runs(o.CatchUp(), "").objects()
}

func TestAnEligibleLeaderThatIsMovedAwayIsRestored(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c").only("0").cleanShutdown(0).zero(0, 0).leaders(eligible)
	s.plan().advises(advice.ToRestore, 1, repairOne)
}

func TestTheHolderIsTheRunningLeaderAndNotAnyReplicaInSync(t *testing.T) {
	s := zooKeeper(t, "", "ab|c").zero(1, 0).only("1").leaders("Topic: t Partition: 0 Leader: 0 Replicas: 2,0,1 Isr: 2,0\n")
	s.plan().advises(advice.ToRestore, 0, repairOne)
}

func TestAChosenPartitionIsNotChosenTwice(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).from("1")
	s.opening.Filter.Topic = "t"
	s.plan().advises(advice.ToRestore, nobody, "repair").objects()
}

func TestRecordsThatBrokerZeroHasDoNotPreventStartup(t *testing.T) {
	zooKeeper(t, "ab", "ab").remove("1/t-0").plan().advises(advice.ToRestore, 0, repairOne).objects()
}

func TestAnAcceptedLossIsNoObjection(t *testing.T) {
	zooKeeper(t, "ab").remove("0/t-0").acceptLoss().plan().objects()
}

func TestRecordsAfterALostBeginningAreStillRestoredFirst(t *testing.T) {
	zooKeeper(t, "ab|c", "ab|c").remove("0/t-0").zero(1, 0).from("1").acceptLoss().plan().objects(finding.NeedsCompleteLogs)
}

func TestNoFetchIsAdvisedForAReadOnlyLogDir(t *testing.T) {
	zooKeeper(t, "ab|c", "ab|c").zero(0, 0).digest(1).readOnly("0").plan().advises(advice.ToRestore, 1, "make writable")
}

func TestARemedyWithoutADecisionAsksNoController(t *testing.T) {
	o := zooKeeper(t, "ab|c").badIndex(0, 0).plan()
	repairtest.Equal(t, "asks", o.remedy().WaitsFor.AsksQuorum(), false)
}

func TestTheFirstStepAppliesThePlanAfterItsQuestion(t *testing.T) {
	repairtest.Rows[First, bool]{
		"a repair":                      {First{Next: advice.Repair(nil)}, true},
		"a question, and then a repair": {First{Question: &advice.Question{Then: advice.Repair(nil)}}, true},
		"only a question":               {First{Question: new(advice.Question)}, false},
	}.Check(t, First.Applies)
	zooKeeper(t, "a").plan().heeds(advice.Step{}, "")
}

func TestManyLaggingPartitionsCatchUpByAPattern(t *testing.T) {
	o := zooKeeper(t, "ab", "a").plan()
	o.partitions = slices.Repeat(o.partitions, mostCaughtUp)
	repairtest.Mentions(t, o.CatchUp().Line(), "*", false)
	o.partitions = append(o.partitions, o.partitions[0])
	repairtest.Mentions(t, o.CatchUp().Line(), "*", true)
}

// The only replica that may lead is gone, and the follower lacks one segment.
func TestOnlyRecordsThatNoCopyHasAreCalledLost(t *testing.T) {
	for base, lost := range map[int64]int64{2: 1, 3: 3, 6: 2} {
		const picture = "ab|c|def|gh"
		o := kraft(t, picture, picture).inSync(0).remove("0/t-0", segmentFile(1, base, ".log")).plan()
		remedies, _ := o.Remedies()
		repairtest.Equal(t, "remedies", len(remedies), 2)
		for _, remedy := range remedies {
			repairtest.Equal(t, "the lost records", remedy.Records, lost)
			repairtest.Equal(t, "the broker that has them", remedy.Holder, nobody)
			repairtest.Equal(t, "the decision", remedy.WaitsFor, o.decision())
		}
		repairtest.Equal(t, "startup loses more", o.remedyOf(0).Refutation != "", true)
	}
}
