package logcheck

import "slices"

// A batch is moved if its offsets are right, and only its position is wrong, as when two batches were swapped. The
// cheapest explanation drops it like any misplaced batch. It only counts as moved if it has no room where it is, because
// a wrong offset may fit another place by chance.

// Earlier returns the index of the batch ahead that belongs before the window's batch because one of the two was moved,
// or −1. fault is the result of Order. For example, offset 10 is expected:
//
//	12 10 11 13   12 is dropped, and belongs after 11, so the result is 0
//	11 12 10 13   10 is dropped, and belongs before 11, so the result is 1
func (s *Segment) Earlier(fault Fault, w *Window) int {
	i := slices.IndexFunc(w.Ahead, func(b Batch) bool { return b.First == s.expected(w.Previous) })
	isMoved := false
	switch {
	case i < 0:
	case fault == Jumps:
		own := s.fitOf(w.Batch, w)
		isMoved = own.hasPredecessor && !own.overlaps && i == s.firstInPlace(w, w.Ahead)
	case fault == InOrder:
		isMoved = s.fitOf(&w.Ahead[i], w).isExact() && !s.hasRoomWhereItIs(w, i)
	}
	if !isMoved {
		return -1
	}
	return i
}

// fit says how the offsets of a batch relate to the other batches of a window, wherever these are stored.
type fit struct {
	hasPredecessor, hasSuccessor bool
	overlaps                     bool
	isRepeated                   bool
}

func (f fit) isExact() bool { return f.hasPredecessor && f.hasSuccessor && !f.overlaps }

func (s *Segment) fitOf(b *Batch, w *Window) fit {
	f := fit{hasPredecessor: b.First == s.expected(w.Previous), hasSuccessor: b.Last+1 == s.Next}
	compare := func(other *Batch) {
		if other == nil || other == b {
			return
		}
		f.hasPredecessor = f.hasPredecessor || b.continues(other)
		f.hasSuccessor = f.hasSuccessor || other.continues(b)
		f.overlaps = f.overlaps || other.Overlaps(b.Span)
		f.isRepeated = f.isRepeated || other.repeats(b)
	}
	compare(w.Batch)
	for i := range w.Ahead {
		compare(&w.Ahead[i])
	}
	return f
}

// hasRoomWhereItIs reports whether the batch ahead with an index would fit between the batches around it.
func (s *Segment) hasRoomWhereItIs(w *Window, i int) bool {
	before := w.Batch
	if i > 0 {
		before = &w.Ahead[i-1]
	}
	limit := s.Next
	if i+1 < len(w.inFile()) {
		limit = w.Ahead[i+1].First
	}
	return limit-before.Last > w.Ahead[i].Count()
}

// movedBack reports whether the batch of a window belongs in the latest gap, and not between its neighbours.
func movedBack(w *Window, room Affected) bool {
	b := w.Batch
	fitsGap := w.SawGaps && w.LastGap.Has(b.First) && w.LastGap.Has(b.Last)
	hasNoRoom := room.First < 0
	fillsGapExactly := room.Last < 0 && w.LastGap == b.Span // which decides if nothing limits the room
	return fitsGap && (hasNoRoom || fillsGapExactly)
}
