package indexcheck

import (
	"io"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// Probe compares single entries with the headers of a log, for callers that can't afford to
// read all of it. If an entry doesn't fit, only the check of the whole segment can tell whether
// the entry is wrong, is left over from a truncation, or points at damage.
type Probe struct {
	Log  io.ReaderAt
	Size int64
	// Reach, if above 0, is how many bytes are walked to find the batch of an entry. An entry
	// whose batch is further away is accepted.
	Reach int64
	// WrapperFirst, if not nil, returns the first offset of a compressed message of format v0
	// or v1. Without it, any offset up to the last one counts as an offset of that message.
	WrapperFirst func(*recordbatch.Batch) int64
	// Visit, if not nil, gets every header that is read.
	Visit func(*recordbatch.Batch)
}

// OffsetFits reports whether an entry of an .index fits the log. The entry may have the first or last offset of
// the batch at its position (mayBeIndexedAs). It may also have the last offset of a later batch (endsAppend),
// because Kafka 2.0 to 4.0.0 index an append of several batches with its first position and its last offset.
func (p *Probe) OffsetFits(e indexfile.OffsetEntry) bool {
	position := int64(e.Position) // only the check of the whole index can tell an entry with position 0 from zeros
	return position > 0 && p.batchFits(position, e.Offset, func(header *recordbatch.Batch, _ int64) bool {
		b := p.batchOf(header)
		if header.Position == position {
			return b.mayBeIndexedAs(e.Offset)
		}
		return b.endsAppend(e.Offset)
	})
}

// TimeFits reports whether an entry of a .timeindex fits the batches from a position on. The
// position must not be after the batch with the entry's offset.
// The entry must have that batch's largest timestamp, and the batches before it must not have reached that
// timestamp already (confirmsTime).
func (p *Probe) TimeFits(e indexfile.TimeEntry, from int64) bool {
	return p.batchFits(from, e.Offset, func(header *recordbatch.Batch, largestBefore int64) bool {
		b := Batch{FirstOffset: header.Offset, MaxTimestamp: header.MaxTimestamp, Magic: header.Magic}
		hasNoTimestamp := b.Magic == 0
		return hasNoTimestamp || b.confirmsTime(e.Offset, e.Timestamp, largestBefore)
	})
}

// batchOf returns the offsets of a batch. An entry may have any of them if the batch was compacted, so that it has
// fewer records than offsets, or if it is a compressed message of format v0 or v1.
func (p *Probe) batchOf(header *recordbatch.Batch) Batch {
	b := Batch{FirstOffset: header.Offset, LastOffset: header.LastOffset()}
	switch {
	case !header.IsLegacy():
		b.AllowsAnyOffset = logcheck.LacksRecords(header)
	case header.Codec() == recordbatch.CodecNone: // a single message with one offset
	case p.WrapperFirst != nil:
		b.FirstOffset, b.AllowsAnyOffset = p.WrapperFirst(header), true
	default: // the header of a compressed message has only its last offset
		b.FirstOffset, b.AllowsAnyOffset = math.MinInt64, true
	}
	return b
}

// batchFits walks the log from a position to the first batch that doesn't end before offset. It
// asks fits about that batch, with the largest timestamp on the way to it.
func (p *Probe) batchFits(from, offset int64, fits func(header *recordbatch.Batch, largestBefore int64) bool) bool {
	largest := int64(math.MinInt64)
	for header, err := range recordbatch.Headers(p.Log, p.Size, from) {
		if err != nil {
			return false
		}
		if p.Visit != nil {
			p.Visit(header)
		}
		if header.LastOffset() >= offset {
			return fits(header, largest)
		}
		if p.Reach > 0 && header.Position-from > p.Reach {
			return true
		}
		largest = max(largest, header.MaxTimestamp)
	}
	return false
}
