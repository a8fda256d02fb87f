package dirs

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// The decisions about the partitions of a missing disk stand in for one about that disk. Any other problem of the log dir still
// needs its own repair.
func TestOnlyAMissingDiskIsLeftToItsPartitions(t *testing.T) {
	cluster, _ := repairtest.Survey(drawn.Changed(t, "a", drawn.KRaft(0), drawn.Topic("u", 0), drawn.OnDisk("u", "gone")))
	d := cluster.Report.Dirs[0]
	lost := &planned.Partition{
		Seen:    &survey.Partition{Name: logdir.PartitionDir{Topic: "u"}},
		Pending: &decision.Decision{Kind: decision.Lost},
	}
	repairtest.Rows[finding.Code, int]{
		"the missing disk":     {finding.LogDirMissing, 1},
		"a damaged checkpoint": {finding.CheckpointMalformed, 0},
	}.Check(t, func(code finding.Code) int {
		return len(OnlyReplicasOf(d, repairtest.Finding(code, finding.Error, d.Path), []*planned.Partition{lost}))
	})
}
