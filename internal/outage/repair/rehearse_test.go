package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestTheLastValueThatIsLeftComesFromALessCompactedCopy(t *testing.T) {
	s := zooKeeper(t, ".2|13|4", "12|13|4").write("0"+cleanerOffsets, entry(4)).remove("*/t-0/*2.*", "*/t-0/*4.*").acceptLoss()
	s.repair().logs("12.._", "12.._")
}

func TestAnUndecidedMarkerBeforeIntactRecordsHoldsBackTheLog(t *testing.T) {
	r := zooKeeper(t, "A+c|d").zero(0, 1).acceptLoss().plans("transaction? 0/t-0").replica(0)
	repairtest.Equal(t, "only the end waits", r.Log.OnlyEndIsUndecided(), false)
}

func TestAFormerLeadersAbortDecidesNothing(t *testing.T) {
	s := kraft(t, "A/+c|d", "A-").inSync(0).write("1"+watermarks, entry(1)).zero(0, 1)
	s.plans("transaction? 0/t-0")
}

func TestADigestDecidesNoTransaction(t *testing.T) {
	s := zooKeeper(t, "A+c|d", "A+c|d").zero(0, 1).zero(1, 1).digest(1).acceptLoss()
	s.plans("transaction? 0/t-0")
}

func TestEachHoleGetsOnlyItsOwnMarker(t *testing.T) {
	zooKeeper(t, "A-B-c|d").zero(0, 1, 3).acceptLoss().repair().logs("A-B-cd")
}

func TestAnUndecidedEndIsNotListedAsLost(t *testing.T) {
	s := zooKeeper(t, "aB+c").zero(0, 2, 3).acceptLoss()
	s.remove("0/t-0/*.snapshot", "0/t-0/*index").plans("write-log 0/t-0", "rebuild 0/t-0", "transaction? 0/t-0")
}
