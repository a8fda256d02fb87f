package logcheck

import (
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file checks the offsets of the records inside one batch. The batch's checksum covers them, so a fault
// here is no damage of the disk: a faulty client or tool wrote it. Only a reader that decodes the records can
// see it.

// NoRecord is the previous offset for the first record of a batch.
const NoRecord = math.MinInt64

// RecordFollows reports whether offset is valid for a record of b, if the record before it has the offset
// previous. It must be higher than previous, and at least the base offset, b.Offset. The second rule doesn't
// apply to the legacy formats v0 and v1, in which the header of a compressed message has its last offset
// instead.
func RecordFollows(b *recordbatch.Batch, previous, offset int64) bool {
	return offset > previous && (offset >= b.Offset || b.IsLegacy())
}

// RecordOutOfOrder returns the finding for a record for which RecordFollows is false. The first
// record of a batch has number 0.
func RecordOutOfOrder(file string, b *recordbatch.Batch, number, previous, offset int64) finding.Finding {
	f := aboutContent(file, b, finding.RecordOffsetNotIncreasing)
	f.Message = fmt.Sprintf("record %d has offset %d after offset %d", number, offset, previous)
	if offset > previous {
		f.Message = fmt.Sprintf("record %d has offset %d, below the base offset %d", number, offset, b.Offset)
	}
	return f
}

// HeaderEndsEarly returns a finding if the last offset in the header of a batch is below its base
// offset, or below the offset of its last record. lastRecord is NoRecord if no record was decoded.
// A header that ends later than the records is normal, because compaction keeps the last offset.
func HeaderEndsEarly(file string, b *recordbatch.Batch, lastRecord int64) *finding.Finding {
	if b.IsLegacy() || b.LastOffsetDelta >= 0 && lastRecord <= b.LastOffset() {
		return nil
	}
	f := aboutContent(file, b, finding.BatchLastOffsetMismatch)
	f.Message = fmt.Sprintf("the header's last offset is %d, but the last record has %d", b.LastOffset(), lastRecord)
	if b.LastOffsetDelta < 0 {
		f.Message = fmt.Sprintf("last offset delta %d is negative", b.LastOffsetDelta)
	}
	return &f
}

// aboutContent returns a finding that spans the bytes and the offsets of a batch.
func aboutContent(file string, b *recordbatch.Batch, code finding.Code) finding.Finding {
	f := finding.At(code, file)
	f.Position, f.EndPosition = b.Position, b.EndPosition()
	f.Offset, f.LastOffset = b.Offset, max(b.Offset, b.LastOffset())
	return f
}
