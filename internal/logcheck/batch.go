package logcheck

import (
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/recordbatch"
)

// Batch is what the rules about offsets need to know about a batch.
type Batch struct {
	offsets.Span
	Position, End int64 // bytes
	Records       int64
	// File tells the batches of different files apart, if a window has them.
	File int

	// floor is the lowest offset at which the batch could have begun. Only a Walk sets it, once the batch is in place.
	floor         int64
	producerID    int64
	crc           uint32
	baseSequence  int32
	producerEpoch int16
	legacy        bool
	placeholder   bool
	// hidesFirst means that this is a wrapper that was not decoded, so that First is only its last offset.
	hidesFirst bool
	// isRun means that this stands for several consecutive batches with the same fault.
	isRun bool
}

// Set takes the fields from a header.
func (b *Batch) Set(header *recordbatch.Batch) {
	b.Position = header.Position
	b.End = header.EndPosition()
	b.First = header.Offset
	b.Last = max(header.Offset, header.LastOffset())
	b.Records = int64(header.Count)
	b.floor = header.Offset
	b.producerID = header.ProducerID
	b.crc = header.CRC
	b.baseSequence = header.BaseSequence
	b.producerEpoch = header.ProducerEpoch
	b.legacy = header.IsLegacy()
	b.placeholder = IsPlaceholder(header)
	b.hidesFirst = false
	b.isRun = false
	if b.legacy {
		b.Records = 1
		b.hidesFirst = header.Codec() != recordbatch.CodecNone
	}
}

// SetContent adds what the records of a wrapper show. It changes nothing in any other batch. base is the base offset of
// the segment. A follower whose log starts inside a wrapper stores all of it, so a file's first wrapper may begin
// below that offset. Those records aren't part of the log.
func (b *Batch) SetContent(first, records, base int64) {
	if !b.hidesFirst || first > b.Last {
		return
	}
	b.First = first
	if b.Position == 0 && b.Last >= base {
		b.First = max(first, base)
	}
	b.Records = min(records, b.Count())
	b.hidesFirst = false
}

// hasSpareOffsets reports whether the batch has more offsets than records, so that its records don't confirm its
// last offset.
func (b *Batch) hasSpareOffsets() bool { return b.Records < b.Count() && !b.placeholder }

// repeats reports whether the batch is a second copy of another.
func (b *Batch) repeats(other *Batch) bool {
	return other != nil && other.crc == b.crc && other.Last == b.Last
}

// continues reports whether the batch begins directly after another, which may be nil.
func (b *Batch) continues(other *Batch) bool { return other != nil && b.First == other.Last+1 }

// skipsSequence reports whether the sequences of a producer show that the batch isn't the one after another, which
// may be nil. The sequence 0 proves nothing, because the coordinators of Kafka 4 give it to each of their batches.
func (b *Batch) skipsSequence(other *Batch) bool {
	if other == nil {
		return false
	}
	sameProducer := other.producerID == b.producerID && other.producerEpoch == b.producerEpoch
	numbered := other.baseSequence >= 0 && b.baseSequence > 0
	return sameProducer && numbered && b.baseSequence != recordbatch.AddSequence(other.baseSequence, int32(other.Count()))
}
