package logcheck

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// Segment is the place of a .log file in its partition: the range of offsets that its batches should have.
type Segment struct {
	File string
	Base int64 // base offset
	Next int64 // base offset of the next segment, −1 if this is the newest
	// Partition is nil if the broker never appends to the file, such as a KRaft snapshot or
	// a segment that waits for its deletion.
	Partition *logdir.Partition
}

// SegmentOf derives the Segment of a file with batches from its name and the names of the other segments in p.
func SegmentOf(log *logdir.Entry, p *logdir.Partition) Segment {
	s := Segment{File: log.Path, Next: -1}
	name := log.ParsedName
	if name.Kind != logdir.KindLog {
		return s
	}
	s.Base = name.BaseOffset
	// Canonical means that the name has 20 digits, as Kafka writes it. Renamed means that kafsck has already
	// inferred the base offset of a renamed file. Any other number, as in 2.log, was probably chosen by a person
	// and is not an offset, so the first batch gives the base offset.
	if !name.Canonical && !name.Renamed {
		if first, ok := log.FirstOffset(); ok {
			s.Base = first
		}
	}
	// A file with a suffix such as .deleted or .swap isn't in use as a segment.
	if name.Suffix != logdir.NoSuffix {
		return s
	}
	s.Partition = p
	if name.Canonical {
		s.Next = p.NextBaseOffset(name.BaseOffset)
	}
	return s
}

// Batch is what this package's checks of offsets and producer sequences need to know about a batch whose checksum
// is right.
type Batch struct {
	Position, End int64 // bytes
	First, Last   int64 // offsets
	// LastRecord is the offset of the last record if that was decoded and is not above Last;
	// otherwise it is −1.
	LastRecord int64
	CRC        uint32

	ProducerID    int64
	ProducerEpoch int16
	BaseSequence  int32
	Magic         int8
}

// sequences returns a header with the fields from which the producer's sequences follow.
func (b *Batch) sequences() *recordbatch.Batch {
	return &recordbatch.Batch{
		Magic: b.Magic, ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch,
		BaseSequence: b.BaseSequence, LastOffsetDelta: int32(b.Last - b.First),
	}
}

// WrapperFirst returns the first offset to assume for a compressed message of format v0 or v1
// that was not decoded. Its header only has the last offset, so the previous batch, which ends
// with offset previous, is the only limit.
func (s *Segment) WrapperFirst(previous, last int64) int64 { return min(last, s.expected(previous)) }

// expected returns the offset at which a batch begins if there is no gap after offset previous.
func (s *Segment) expected(previous int64) int64 { return max(s.Base, previous+1) }
