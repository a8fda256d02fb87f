package intact

import (
	"math/bits"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// confirmed reports whether the next batch, a file name or a checkpoint confirms the offsets of the batch e. The Reader
// reads ahead, and its window holds the batches that it hasn't returned yet: e must be the first of them, and the
// successor is the second.
func (r *Reader) confirmed(e *Entry) bool {
	if next := r.successor(); next != nil && next.First == e.Last+1 {
		return true
	}
	return logcheck.BatchEndsAt(e.Log.partition, e.Last+1)
}

// offsetMayBeZeroed reports whether the zeros before e, the first batch in the window, may have
// cleared the leading bytes of its base offset. A batch at 0x0125 then appears to be at 0x25 or 0,
// and the lost offsets before it appear as a gap after it. That is ruled out if there is no room
// for it at a higher offset with the same last bytes.
func (r *Reader) offsetMayBeZeroed(e *Entry) bool {
	followsBatch := r.expected > 0 && e.First == r.expected // e continues the offsets of the previous batch
	afterZeroedData := e.afterZeros && e.AfterLoss          // the bytes before e are damaged, and are zeros
	if !afterZeroedData || followsBatch || r.confirmed(e) {
		return false
	}
	// limit is the offset at which the next batch or segment begins, or −1 if there is none.
	limit := e.Log.NextBaseOffset
	if next := r.successor(); next != nil && next.Log == e.Log {
		limit = next.First
	}
	if limit < 0 { // nothing bounds the offset, so only a completely zeroed one is suspected
		return e.First == 0
	}
	// The lowest other offset with the same last bytes is 256^significantBytes higher, such as 0x0125 for 0x25. So
	// at least that many offsets must be free between e and limit.
	significantBytes := (bits.Len64(uint64(e.First)) + 7) / 8
	return limit > e.Last && (limit-e.Last-1)>>(8*significantBytes) > 0
}
