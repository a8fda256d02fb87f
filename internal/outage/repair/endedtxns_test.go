package repair

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// withGhost reports that the transaction that is open in the snapshot at offset 3 has ended.
func withGhost(t *testing.T) *scene {
	s := zooKeeper(t, "abC|d", "abC|d")
	return s.assume(0, func(r *survey.Replica) {
		f := finding.At(finding.TransactionGhost, s.at(segmentFile(0, 3, ".snapshot")))
		f.Detail.ProducerID = new(int64(5))
		r.Findings = slices.Insert(r.Findings, 0, &f)
	})
}

// editedSnapshot returns what the plan writes to that snapshot without reading the log.
func (o outline) editedSnapshot() []byte {
	return o.partitions[0].Replicas[0].Contents[batchtest.FileName(3, ".snapshot")]
}

func TestAFinishedTransactionIsClosedInItsSnapshot(t *testing.T) {
	content := withGhost(t).plans("rebuild 0/t-0").editedSnapshot()
	snapshot, err := statefile.ReadProducerSnapshot(bytes.NewReader(content), int64(len(content)))
	repairtest.Equal(t, "error", err, nil)
	repairtest.Equal(t, "the open transaction", firstOf(t, snapshot.Entries).CurrentTxnFirstOffset, -1)
}

func TestASnapshotIsNotEditedBesideOtherDamage(t *testing.T) {
	snapshot := segmentFile(0, 3, ".snapshot")
	for name, s := range map[string]*scene{
		"the log is rewritten":            withGhost(t).tear(segmentFile(0, 0, ".log")),
		"the log has a hole":              withGhost(t).zero(0, 1).only("0"),
		"the snapshot is gone":            withGhost(t).remove(snapshot),
		"the snapshot is damaged":         withGhost(t).write(snapshot, garbage),
		"the snapshot is of another time": withGhost(t).assume(0, func(r *survey.Replica) { r.Findings[0].Internal.WrongSnapshot = true }),
	} {
		repairtest.Equal(t, name, len(s.plan().editedSnapshot()), 0)
	}
}
