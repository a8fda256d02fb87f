package survey

import (
	"context"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// repeatsNext reports whether the batch at a byte position of a segment is also in a later segment. The
// log cleaner merges segments under the name of the first, and an interrupted swap can leave the others in
// place. The offsets missing before that batch were then compacted, not lost. Below, 0 is a record, a dot
// is a compacted offset, and | is the position:
//
//	0.log    00.0..|0.00
//	6.log          |0000
func (s *inventoryBuilder) repeatsNext(ctx context.Context, log *Log, position int64) bool {
	repeated, ok := firstBatch(&log.Entry, position, func(*recordbatch.Batch) bool { return true })
	// Next is the base offset of the following segment, or −1. A repeated batch can't be below it.
	if !ok || log.Next() < 0 || repeated.Offset < log.Next() {
		return false
	}
	// holder is the segment to which that offset belongs once startup has completed the pending swaps.
	var holder *logdir.Entry
	for _, e := range s.Listing.AfterSwaps().Logs() {
		if e.ParsedName.BaseOffset <= repeated.Offset {
			holder = &e
		}
	}
	original, ok := firstBatch(holder, 0, func(b *recordbatch.Batch) bool { return b.Offset >= repeated.Offset || ctx.Err() != nil })
	sameOffsets := ok && original.Offset == repeated.Offset && original.LastOffsetDelta == repeated.LastOffsetDelta
	// The cleaner keeps a batch's offset range, but may have removed some of its records.
	compactedOrSame := original.CRC == repeated.CRC || original.Count > repeated.Count
	return sameOffsets && compactedOrSame
}

// firstBatch returns the first batch header at or after a byte position for which fits is true. Damage
// ends the search.
func firstBatch(log *logdir.Entry, from int64, fits func(*recordbatch.Batch) bool) (found recordbatch.Batch, ok bool) {
	if log == nil {
		return found, false
	}
	f, size, err := log.Open()
	if err != nil {
		return found, false
	}
	defer f.Close()
	for b, err := range recordbatch.Headers(f, size, from) {
		if err != nil {
			break
		}
		if fits(b) {
			return *b, true
		}
	}
	return found, false
}
