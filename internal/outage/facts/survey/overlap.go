package survey

import (
	"io"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// repeatsNext reports whether the batch at a byte position of a segment is also in a later segment. The
// log cleaner merges segments under the name of the first, and an interrupted swap can leave the others in
// place. The offsets missing before that batch were then compacted, not lost. Below, 0 is a record, a dot
// is a compacted offset, and | is the position:
//
//	0.log    00.0..|0.00
//	6.log          |0000
func (s *inventoryBuilder) repeatsNext(log *Log, position int64) bool {
	repeated := logdir.Parse(&log.Entry, func(r io.ReaderAt, size int64) (*recordbatch.Batch, error) {
		return logdir.HeaderIn(r, size, position), nil
	}).Value
	// Next is the base offset of the following segment, or −1. A repeated batch can't be below it.
	if repeated == nil || log.Next() < 0 || repeated.Offset < log.Next() {
		return false
	}
	original, _ := s.Listing.AfterSwaps().HeaderAt(repeated.Offset) // the scan of that log reports the error
	if original == nil || original.LastOffsetDelta != repeated.LastOffsetDelta {
		return false
	}
	// The cleaner keeps a batch's offset range, but may have removed some of its records.
	return original.CRC == repeated.CRC || original.Count > repeated.Count
}
