package logcheck

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
)

// Fault is what is wrong with the offsets of a batch.
type Fault uint8

// The faults.
const (
	InOrder       Fault = iota
	BelowBase           // it begins below the base offset of its segment
	GoesBack            // it begins at or below the last offset of the previous batch
	Jumps               // it is too high, and the following batches continue after the previous one
	JumpsOut            // it is too high for its segment, and no batch continues it
	JumpsAtEnd          // it is the last batch of the log, and other files show that it is too high
	LastTooHigh         // its header declares offsets that the next batch has
	WrongHeader         // it is a v0 wrapper, whose messages show that its header has the wrong offset
	Overflows           // the segment has grown past the offsets that its indexes can store
	InNextSegment       // the segment really has offsets of the next one
)

// Misplaced reports whether the offsets in the batch's header can't be believed. With Overflows and InNextSegment
// they can, because the fault is the segment's.
func (f Fault) Misplaced() bool { return f != InOrder && f != Overflows && f != InNextSegment }

// Window is a place in a log with what surrounds it.
type Window struct {
	// Previous is the last offset of the earlier batches that are in place, or −1.
	Previous int64
	// Before is the previous batch with a right checksum, or nil. Batch is nil if the place is damage.
	Before, Batch *Batch
	// Ahead are the next batches with right checksums. Any that aren't in the place's File come last.
	Ahead []Batch
	File  int
	// Complete means that the file has no more such batches.
	Complete bool
	// AfterFault means that damage or a misplaced batch directly precedes the place in its file, and hides the offset
	// at which the place begins.
	AfterFault bool
	// BeforeDamage means that damage follows the last batch of the file.
	BeforeDamage bool
	// SawGaps means that earlier batches had gaps in their offsets, or signs of compaction.
	SawGaps bool
	// LastGap is the latest of those gaps.
	LastGap offsets.Span
	// MayBeCompacted reports whether the settings or the files of the partition allow for gaps. It is only called if
	// that matters, because it may have to read the cluster's metadata.
	MayBeCompacted func() bool
	// Index reads the .index of the file that the place is in. It may be nil.
	Index Index
}

// inFile returns the batches ahead that are in the same file.
func (w *Window) inFile() []Batch {
	n := len(w.Ahead)
	for n > 0 && w.Ahead[n-1].File != w.File {
		n--
	}
	return w.Ahead[:n]
}

func (w *Window) allowsGaps() bool {
	return w.SawGaps || w.Batch != nil && w.Batch.hasSpareOffsets() || w.MayBeCompacted()
}

// Continues reports whether a batch begins directly after the offset previous, has a record for each of its offsets,
// and fits into the segment. Such a batch is in place whatever follows it, and nearly all batches are like that.
func (s *Segment) Continues(previous int64, b *Batch) bool {
	return s.fitsAfter(previous, b) && !b.hasSpareOffsets() && !b.hidesFirst && !b.isDoubtfulWrapper()
}

// fitsAfter reports whether a batch begins directly after the offset previous, and ends within the segment.
func (s *Segment) fitsAfter(previous int64, b *Batch) bool {
	return b.First == s.expected(previous) && s.holds(b.Last)
}

// Order returns the fault of the batch in a window.
func (s *Segment) Order(w *Window) Fault {
	b := w.Batch
	expected := s.expected(w.Previous)
	switch {
	case b.First < s.Base || s.wasLoweredAcrossBase(w):
		return BelowBase
	case b.First < expected:
		return GoesBack
	case b.contradictsHeader:
		return WrongHeader
	}
	if fault := s.jump(w); fault != InOrder {
		return fault
	}
	switch {
	case s.endsTooLate(w):
		return LastTooHigh
	case s.overflows(b.Last):
		return Overflows
	case s.reachesNext(b.Last):
		return InNextSegment
	}
	if _, misplaced := s.trueFirstAtEnd(w); misplaced {
		return JumpsAtEnd
	}
	return InOrder
}

// nextFitsAfter reports whether the first batch ahead, which overlaps the batch of the window, may really belong
// after it.
func (s *Segment) nextFitsAfter(w *Window) bool {
	next := &w.Ahead[0]
	limit := s.Next
	if len(w.Ahead) > 1 {
		limit = w.Ahead[1].First
	}
	if limit < 0 {
		return !BatchEndsAt(s.Partition, next.Last+1)
	}
	return limit > w.Batch.Last && limit-w.Batch.Last > next.Count()
}

// endsTooLate reports whether only the last offset of the batch is wrong: its records fit before the next batch,
// which has no other place. The checksum covers that offset, so a faulty program has written it.
func (s *Segment) endsTooLate(w *Window) bool {
	b := w.Batch
	if !b.hasSpareOffsets() || len(w.Ahead) == 0 {
		return false
	}
	next := &w.Ahead[0]
	room := next.First - b.First
	if next.First > b.Last || next.First <= b.First || room < b.Records {
		return false
	}
	hasGaps := w.SawGaps || b.First > s.expected(w.Previous)
	endsGaplessLog := len(w.Ahead) == 1 && room == b.Records && !hasGaps
	return endsGaplessLog || !s.nextFitsAfter(w)
}
