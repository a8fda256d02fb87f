package salvage

import (
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// checkpointFor returns the leader-epoch-checkpoint for a salvaged log with the offsets from start up to
// end. There are two histories of leader epochs: sources comes from the source replicas, and batches from
// the headers of the copied batches. The history of the sources is used, unless the batches contradict it.
// deletedBelow is the log start offset, or at most 0 if no records were deleted.
func checkpointFor(sources, batches leaderepoch.History, start, end, deletedBelow int64) []statefile.EpochEntry {
	if !batchesAgree(sources, batches) {
		sources = batches
	}
	// A Cache behaves like Kafka's LeaderEpochFileCache. Add the epochs that are newer than the sources'
	// history, and then cut it to the offsets of the salvaged log.
	epochs := leaderepoch.NewCache(sources)
	for _, e := range batches {
		if latest, known := epochs.Latest(); !known || e.Epoch > latest.Epoch {
			epochs.Assign(e.Epoch, e.StartOffset)
		}
	}
	if allDeleted := deletedBelow > 0 && end <= deletedBelow; allDeleted {
		epochs.KeepOnlyStart(deletedBelow)
		return epochs.Entries
	}
	epochs.TruncateFromEnd(end)
	epochs.TruncateFromStart(start)
	return epochs.Entries
}

// batchesAgree reports whether the history of the sources is valid, and matches the epochs of the batches.
// A batch with a newer epoch than any in that history is no contradiction.
func batchesAgree(sources, batches leaderepoch.History) bool {
	if !leaderepoch.Consistent(sources) {
		return false
	}
	for _, e := range batches {
		if epoch, known := sources.At(e.StartOffset); known && epoch != e.Epoch && e.Epoch <= sources.Latest() {
			return false
		}
	}
	return true
}
