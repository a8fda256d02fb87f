package repair

import (
	"testing"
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
