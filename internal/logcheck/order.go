package logcheck

import (
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
)

// No checksum covers the base offset of a batch. This file finds wrong base offsets by comparing each batch with
// its neighbours and with the offset range of its segment.
//
// A Segment has the base offsets of itself (Base) and of the next segment (Next, −1 for the newest), and
// s.expected returns the offset at which a batch begins if there is no gap. A Batch has the byte range from
// Position to End. First and Last are the offsets that its header declares, and LastRecord is the offset of its
// last record, or −1 if that is unknown. A finding's Broker field says what Kafka does about the fault.

// Fault is what is wrong with the offsets of a batch.
type Fault uint8

// The faults.
const (
	InOrder       Fault = iota
	BelowBase           // it begins below the base offset of its segment
	GoesBack            // it begins at or below the last offset of the previous batch
	Jumps               // it is too high, and the next batch continues after the previous one
	LastTooHigh         // its header declares offsets that the next batch has
	Overflows           // an index of the segment can't store its last offset
	InNextSegment       // it has offsets of the next segment
)

// Window is a batch with its neighbours.
type Window struct {
	// Previous is the last offset of the batches before that are in order, or −1.
	Previous int64
	// Before and Next are nil at the ends of the file. Next is also nil if damage follows.
	Before, Batch, Next *Batch
}

// Continues reports whether a batch with these offsets begins directly after offset previous,
// and fits into the segment. Order finds no fault in such a batch unless the next one overlaps
// it, so callers can skip Order for nearly all batches.
func (s *Segment) Continues(previous, first, last int64) bool {
	return first == s.expected(previous) && !s.overflows(last) && !s.reachesNext(last)
}

// overflows reports whether an index of the segment can't store an offset, because it is too far above the base
// offset. A file name can have a negative base offset, so the difference is compared as unsigned.
func (s *Segment) overflows(offset int64) bool {
	return offset >= s.Base && uint64(offset-s.Base) > math.MaxInt32
}

func (s *Segment) reachesNext(offset int64) bool { return s.Next >= 0 && offset >= s.Next }

// Order returns the fault of the batch in a window, and the value of Previous for the next
// window. Offsets that are out of place don't count for that value, so that one wrong batch
// doesn't make the following ones look wrong.
func (s *Segment) Order(w Window) (fault Fault, previous int64) {
	b := w.Batch
	overlapsNext := w.Next != nil && w.Next.First <= b.Last
	switch {
	case b.First < s.Base:
		return BelowBase, w.Previous
	case w.Previous >= 0 && b.First <= w.Previous:
		// If the next batch overlaps this one too, this one's offsets don't count. Otherwise the log goes on
		// from them.
		if overlapsNext {
			return GoesBack, w.Previous
		}
		return GoesBack, max(w.Previous, b.Last)
	case overlapsNext && s.jumps(w):
		return Jumps, w.Previous
	// The records themselves end before the next batch, so only the header's last offset is wrong.
	case overlapsNext && b.First <= b.LastRecord && b.LastRecord < w.Next.First:
		return LastTooHigh, max(w.Previous, b.LastRecord)
	case s.overflows(b.Last):
		return Overflows, max(w.Previous, b.Last)
	case s.reachesNext(b.Last):
		return InNextSegment, max(w.Previous, s.Next-1)
	}
	return InOrder, max(w.Previous, b.Last)
}

// jumps reports whether the batch has the wrong offsets, and not the next one that overlaps it.
// For example, in the sequence 0–9, 74–83, 20–29 the second batch fits exactly between the
// other two, whereas in 0–9, 10–19, 4–13 the third one is wrong.
func (s *Segment) jumps(w Window) bool {
	b, next := w.Batch, w.Next
	expected := w.Previous + 1
	if w.Previous < 0 {
		expected = s.Base
	}
	if b.First <= expected || next.First <= expected {
		return false
	}
	fitsExactly := next.First-expected == b.Last-b.First+1
	return fitsExactly || b.First > next.Last
}

// What a broker does with offsets that are out of order.
const (
	brokerOverflow = "after an unclean shutdown, the broker splits the segment; the log cleaner fails on it"
	brokerGoesBack = "if recovery writes an index entry for this batch, it throws InvalidOffsetException and empties the whole segment; otherwise lookups find the wrong batch"
)

// Describe returns the finding for a fault that Order has returned. For LastTooHigh, the caller
// adds what the broker does, as for the other faults in the content of a batch.
func (s *Segment) Describe(fault Fault, w Window) finding.Finding {
	b := w.Batch
	var f finding.Finding
	switch fault {
	case BelowBase:
		f = s.about(b, finding.OffsetBelowBase, "base offset %d is below the segment's base offset %d", b.First, s.Base)
		f.Broker = "after an unclean shutdown, the broker does not start: LogSegmentOffsetOverflowException; lookups can't find the batch's records"
	case GoesBack:
		f = s.about(b, finding.OffsetNotIncreasing, "the batch has base offset %d, but the previous batch ends with offset %d", b.First, w.Previous)
		f.Broker = brokerGoesBack
		if b.repeats(w.Before) {
			f.Message += "; the same batch is there twice"
		}
	case Jumps:
		code, broker := finding.OffsetNotIncreasing, brokerGoesBack
		if s.overflows(b.Last) {
			code, broker = finding.OffsetOverflow, brokerOverflow
		}
		if w.Previous < 0 { // no earlier batch was read
			f = s.about(b, code, "base offset %d is too high, because the next batch begins at %d", b.First, w.Next.First)
		} else {
			f = s.about(b, code, "base offset %d doesn't fit between the previous batch, which ends at offset %d, and the next one, which begins at %d", b.First, w.Previous, w.Next.First)
		}
		f.Broker = broker
	case LastTooHigh:
		f = s.about(b, finding.BatchLastOffsetMismatch, "the header's last offset is %d, but the last record has %d and the next batch begins at %d", b.Last, b.LastRecord, w.Next.First)
	case Overflows:
		f = s.about(b, finding.OffsetOverflow, "last offset %d is %d above the segment's base offset; the limit is 2147483647", b.Last, uint64(b.Last-s.Base))
		f.Broker = brokerOverflow
	case InNextSegment:
		f = s.about(b, finding.OffsetOverlapsNextSegment, "the batch has last offset %d, but the next segment begins at %d", b.Last, s.Next)
		f.Broker = "lookups of the shared offsets use the next segment, so nobody reads them from this batch"
	}
	return f
}

func (b *Batch) repeats(before *Batch) bool {
	return before != nil && before.CRC == b.CRC && before.First == b.First && before.End == b.Position
}

// about returns a new finding about a batch.
func (s *Segment) about(b *Batch, code finding.Code, format string, args ...any) finding.Finding {
	f := finding.At(code, s.File)
	f.Position, f.EndPosition = b.Position, b.End
	f.Offset, f.LastOffset = b.First, b.Last
	f.Message = fmt.Sprintf(format, args...)
	return f
}

// MisplacedLast returns a finding if the batch in a window is the last one of the partition, and its base offset
// is too high. No later batch can show that, so TrueOffset goes by where producer snapshots and
// checkpoints say that the log ended, or by whether one flipped bit explains the gap. A jump in the producer's
// sequence numbers shows instead that the gap is real.
//
// The finding has the offsets at which the batch belongs. There must be no damage directly before the batch.
// mayBeCompacted is only called if a gap precedes it.
func (s *Segment) MisplacedLast(w Window, mayBeCompacted func() bool) *finding.Finding {
	b, expected := w.Batch, s.expected(w.Previous)
	// s.Partition is nil for a file to which no broker appends, such as a KRaft snapshot.
	endsPartition := w.Next == nil && s.Next < 0 && s.Partition != nil
	if !endsPartition || b.First <= expected || b.Magic < 2 || s.overflows(b.Last) {
		return nil
	}
	first, misplaced := TrueOffset(s.Partition, DeclaredOffsets{
		Span:           offsets.Span{First: b.First, Last: b.Last},
		Expected:       expected,
		SkipsSequence:  w.Before != nil && SkipsSequence(w.Before.sequences(), b.sequences()),
		MayBeCompacted: mayBeCompacted(),
	})
	if !misplaced {
		return nil
	}
	f := s.about(b, finding.OffsetNotIncreasing, "the last batch of the log has a damaged base offset: it says %d, but the batch belongs at offset %d", b.First, first)
	f.Offset, f.LastOffset = first, first+b.Last-b.First
	f.Broker = "the broker doesn't notice it, so consumers get the records with wrong offsets, and this replica's log ends later than the others"
	return &f
}
