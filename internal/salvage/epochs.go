package salvage

import (
	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/statefile"
)

// checkpointFor returns the leader-epoch-checkpoint for a salvaged log with the offsets from start up to
// end. h is the history of leader epochs in the source replicas, and batches the history that the copied
// batches show. It uses h, unless the batches contradict it.
func checkpointFor(h, batches leaderepoch.History, start, end int64) []statefile.EpochEntry {
	if !agrees(h, batches) {
		h = batches
	}
	epochs := leaderepoch.NewCache(h)
	for _, e := range batches {
		if latest, known := epochs.Latest(); !known || e.Epoch > latest.Epoch {
			epochs.Assign(e.Epoch, e.StartOffset)
		}
	}
	epochs.TruncateFromEnd(end)
	epochs.TruncateFromStart(start)
	return epochs.Entries
}

// agrees reports whether the epochs of the batches match a history, as far as
// it reaches.
func agrees(h, batches leaderepoch.History) bool {
	if !leaderepoch.Consistent(h) {
		return false
	}
	for _, e := range batches {
		if epoch, known := h.At(e.StartOffset); known && epoch != e.Epoch && e.Epoch <= h.Latest() {
			return false
		}
	}
	return true
}
