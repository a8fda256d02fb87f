package rebuild

import (
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// A missing snapshot is normally left out if the replay may not have seen all open transactions. A tiered partition can't do
// without the snapshots that its uploads need, so those are completed with what the .txnindex files know.

// uploadNeedsSnapshotAt reports whether the broker uploads nothing more of the partition without a snapshot at an offset.
func (run *partitionRun) uploadNeedsSnapshotAt(offset int64) bool {
	_, isBoundary := run.partition.FindSegment(offset)
	return isBoundary && run.partition.Remote == nil && run.store.Bounds(run.partition).UploadNeedsSnapshotAt(offset)
}

// withIndexedTransactions returns the replayed state at an offset, with the aborted transactions that a later .txnindex shows
// to be open there. Without them, the snapshot would make that index look wrong, and a rebuilt one would hide too few records.
func (t *txnTracker) withIndexedTransactions(replayed *producerstate.State, offset int64) *producerstate.State {
	entries := replayed.Snapshot()
	for _, aborted := range t.abortsAcross(offset) {
		i := slices.IndexFunc(entries, func(e statefile.ProducerEntry) bool { return e.ProducerID == aborted.ProducerID })
		if i < 0 {
			i = len(entries)
			entries = append(entries, producerWithoutBatches(aborted.ProducerID))
		}
		entries[i].CurrentTxnFirstOffset = aborted.FirstOffset
	}
	return t.stateOf(entries, replayed)
}

// abortsAcross returns the indexed transactions that begin before an offset, and have their markers at or after it.
func (t *txnTracker) abortsAcross(offset int64) (across []indexfile.TxnEntry) {
	for _, s := range t.partition.Segments {
		if s.BaseOffset < offset || s.TxnIndex == nil {
			continue
		}
		for _, e := range entriesOf(s.TxnIndex, indexfile.NewTxnReader) {
			if e.Version == indexfile.TxnVersion && 0 <= e.FirstOffset && e.FirstOffset < offset && offset <= e.LastOffset {
				across = append(across, e)
			}
		}
	}
	return across
}

// producerWithoutBatches returns the entry of a producer of which only the id is known. No batch can have a lower epoch.
func producerWithoutBatches(id int64) statefile.ProducerEntry {
	return statefile.ProducerEntry{ProducerID: id, FirstSequence: -1, LastSequence: -1, LastOffset: -1, LastTimestamp: -1, CoordinatorEpoch: -1}
}
