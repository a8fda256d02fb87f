package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestOnlyTheEntryOfTheMovedReplicaIsRemoved(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0).leaders(ledByOther).write("0"+cleanerOffsets, "0\n3\nt 0 2\nt 1 5\nu 0 6\n")
	s.remove("0"+watermarks).repair().leaves("0"+cleanerOffsets, "0\n2\nt 1 5\nu 0 6\n")
	repairtest.Equal(t, "a checkpoint was created", s.exists("0"+watermarks), false)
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

func TestCheckpointsOfAnUnchangedLogStay(t *testing.T) {
	s := zooKeeper(t, "abc", "abc").write("1"+logStarts, entry(2)).write("0"+cleanerOffsets, entry(9))
	repairtest.Equal(t, "changed checkpoints", len(s.plan().checkpointChanges()), 0)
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
	repairtest.Equal(t, "edited checkpoints", len(s.plans("write-checkpoint 0"+logStarts, "write-log 0/t-0").checkpointChanges()), 0)
}

func TestADeletedPartitionHasNoLogStart(t *testing.T) {
	s := zooKeeper(t, "abc").copyDir("0/t-0", "0/t-0"+uniqueID+"-delete").write("0"+logStarts, "0\n2\nu 0 x\nt 0 0\n")
	s.repair().leaves("0"+logStarts, entry(0))
}

func TestARefilledLogReachesItsLogStart(t *testing.T) {
	zooKeeper(t, "ab|cd", "ab|cd").remove("0/t-0/*2.*").write("0"+logStarts, entry(3)).plans("write-log 0/t-0")
}
