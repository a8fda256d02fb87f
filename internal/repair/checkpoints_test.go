package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/offsets"
)

func TestOnlyTheEntryOfTheMovedReplicaIsRemoved(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0).leaders(ledByOther).write("0"+cleanerOffsets, "0\n3\nt 0 2\nt 1 5\nu 0 6\n")
	s.remove("0"+watermarks).repair().leaves("0"+cleanerOffsets, "0\n2\nt 1 5\nu 0 6\n")
	equal(t, "a checkpoint was created", s.exists("0"+watermarks), false)
}

func TestACopiedCompactedPartBringsItsCleanerOffset(t *testing.T) {
	s := zooKeeper(t, ".12|3", ".12|3").remove("0/t-0", "0"+cleanerOffsets)
	s.repair().leaves("0"+cleanerOffsets, entry(3))
}

func TestALostEndKeepsItsOffsets(t *testing.T) {
	zooKeeper(t, "abc").cleanShutdown(0).zero(0, 2).acceptLoss().repair().logs("ab_").leaves("0"+watermarks, entry(3))
}

func TestAnUndecidedEndKeepsTheEvidenceOfItsLoss(t *testing.T) {
	zooKeeper(t, "aB+c").zero(0, 2, 3).acceptLoss().repair().logs("aB").leaves("0"+watermarks, entry(4))
}

func TestHowFarCheckpointsStayValid(t *testing.T) {
	type e = newLogEnd
	lostEnd := offsets.Between(7, 10)
	rows[e, int64]{
		"a placeholder keeps the lost offsets": {e{end: 10, dropFrom: 99, holes: lostEnd, lossAccepted: true, hasPlaceholders: true}, 10},
		"an old format uses them again":        {e{end: 10, dropFrom: 99, holes: lostEnd, lossAccepted: true}, 7},
		"the loss isn't accepted":              {e{end: 10, dropFrom: 99, holes: lostEnd}, 10},
		"the hole isn't at the end":            {e{end: 11, dropFrom: 99, holes: lostEnd, lossAccepted: true}, 11},
		"an empty log":                         {e{dropFrom: 99, lossAccepted: true}, 0},
		"records are dropped":                  {e{end: 10, dropFrom: 5}, 5},
		"the end is undecided":                 {e{end: 7, dropFrom: 99, undecided: true}, 99},
	}.check(t, e.validTo)
}

func TestCheckpointsOfAnUnchangedLogStay(t *testing.T) {
	s := zooKeeper(t, "abc", "abc").write("1"+logStarts, entry(2)).write("0"+cleanerOffsets, entry(9))
	equal(t, "changed checkpoints", len(s.plan().checkpointChanges()), 0)
}

func TestANewLogStartChangesNoOtherCheckpoint(t *testing.T) {
	s := zooKeeper(t, "abc", "abc").write("1"+logStarts, entry(2)).write("0"+logStarts, "").cleanShutdown(0)
	s.repair().leaves("0"+logStarts, entry(2)).leaves("0"+watermarks, entry(3))
}

func TestARewriteDoesNotDecideAboutALogStart(t *testing.T) {
	zooKeeper(t, "ab|c", "ab|c").write("0"+logStarts, entry(9)).zero(0, 0).repair().leaves("0"+logStarts, entry(9))
}

func TestADamagedCheckpointIsNotEdited(t *testing.T) {
	s := zooKeeper(t, "abc|d", "abc|d").write("0"+logStarts, garbage).write("1"+logStarts, entry(1)).zero(0, 2)
	equal(t, "edited checkpoints", len(s.plans("write-checkpoint 0"+logStarts, "write-log 0/t-0").checkpointChanges()), 0)
}

func TestADeletedPartitionHasNoLogStart(t *testing.T) {
	s := zooKeeper(t, "abc").copyDir("0/t-0", "0/t-0"+uniqueID+"-delete").write("0"+logStarts, "0\n2\nu 0 x\nt 0 0\n")
	s.repair().leaves("0"+logStarts, entry(0))
}

func TestARefilledLogReachesItsLogStart(t *testing.T) {
	zooKeeper(t, "ab|cd", "ab|cd").remove("0/t-0/*2.*").write("0"+logStarts, entry(3)).plans("write-log 0/t-0")
}
