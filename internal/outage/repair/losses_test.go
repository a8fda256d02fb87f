package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestAnEmptyLogDirSharesNoOtherDecision(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	r := o.replica(0)
	earlier := []*decision.Decision{{Kind: decision.EmptyLogDir, Path: "other"}, {Kind: decision.Manual, Path: r.Seen.LogDir.Path}}
	own := o.ask().EmptyLogDir(r.Log)
	r.Partition.Pending = own
	mergeEmptyLogDir(&partitionResult{partition: r.Partition}, earlier)
	repairtest.Equal(t, "the decision", r.Partition.Pending, own)
}
