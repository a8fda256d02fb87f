package logcheck

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch"
)

// Batch is what the rules about offsets need to know about a batch.
type Batch struct {
	offsets.Span
	Position, End int64 // bytes
	Records       int64
	// File tells the batches of different files apart, if a window has them.
	File int

	// floor is the lowest offset at which the batch could have begun. It is set once the batch is in place.
	floor int64
	// stored is the offset in the header.
	stored int64
	// belowBase is how many offsets of a file's first wrapper are below the base offset. First leaves them out.
	belowBase     int64
	producerID    int64
	crc           uint32
	baseSequence  int32
	producerEpoch int16
	legacy        bool
	placeholder   bool
	// hidesFirst means that this is a wrapper that was not decoded, so that First is only its last offset.
	hidesFirst bool
	// contradictsHeader means that this is a v0 wrapper whose last message doesn't have the stored offset. First and
	// Last come from the messages.
	contradictsHeader bool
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
	b.stored = header.Offset
	b.belowBase = 0
	b.producerID = header.ProducerID
	b.crc = header.CRC
	b.baseSequence = header.BaseSequence
	b.producerEpoch = header.ProducerEpoch
	b.legacy = header.IsLegacy()
	b.placeholder = IsPlaceholder(header)
	b.hidesFirst = IsWrapper(header)
	b.contradictsHeader = false
	b.isRun = false
	if b.legacy {
		b.Records = 1
	}
}

// Place notes that the batch is in place, and that those before it end below an offset.
func (b *Batch) Place(floor int64) { b.floor = floor }

// width returns the number of offsets that the batch needs in another place.
func (b *Batch) width() int64 { return b.Count() + b.belowBase }

// HeaderIfAt returns the offset that the header would have if the batch began at another offset. That is the last one
// in the formats v0 and v1, and otherwise the first.
func (b *Batch) HeaderIfAt(first int64) int64 {
	if b.legacy {
		return first + b.width() - 1
	}
	return first
}

// IsOneBitFrom reports whether one flipped bit in the header explains that the batch doesn't begin at an offset.
func (b *Batch) IsOneBitFrom(first int64) bool { return OneBitApart(b.stored, b.HeaderIfAt(first)) }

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
