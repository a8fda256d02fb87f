package logcheck

import (
	"cmp"
	"iter"
	"math"
	"slices"
)

// If the offsets of two batches contradict each other, either may be the wrong one. This file decides that. An
// explanation keeps some batches of a window, whose offsets must rise, and drops the others as misplaced. The one with the
// fewest faults wins. For example, in 0-9, 50-59, 14-23, 70-79:
//
//	drop 14-23   one fault, because its ten records fit between 59 and 70
//	drop 50-59   two faults, because its ten records don't fit between 9 and 14

// WindowBatches is how many of the following batches decide whether a batch is in place. A damaged base offset differs
// from all of its neighbours, so with this many of them the majority is clear.
const WindowBatches = 64

// cost rates an explanation. Each field only counts if those before it are equal.
type cost struct {
	// faults counts the dropped batches, the places that have no room for them, the other files that they contradict, and
	// the gaps that no broker can have left.
	faults int
	// outside counts the kept batches with offsets that their segment can't have.
	outside int
	// votes counts the kept batches that the .index contradicts.
	votes int
	// gaps counts the places with offsets that no batch has, kept or dropped.
	gaps int
}

func (c cost) plus(other cost) cost {
	return cost{c.faults + other.faults, c.outside + other.outside, c.votes + other.votes, c.gaps + other.gaps}
}

func (c cost) less(other cost) bool {
	return cmp.Or(c.faults-other.faults, c.outside-other.outside, c.votes-other.votes, c.gaps-other.gaps) < 0
}

func (c cost) withoutGaps() cost {
	c.gaps = 0
	return c
}

// explanation is the cheapest way to go on from some place in a window.
type explanation struct {
	cost
	// next is the index of the first batch ahead that is kept, or −1.
	next int
}

// dropped are consecutive batches that an explanation drops.
type dropped struct {
	batches int
	offsets int64 // how many they need
}

// costIn returns the cost of dropping the batches at a place that has room for some offsets.
func (d dropped) costIn(room int64) cost {
	c := cost{faults: d.batches}
	switch {
	case room > d.offsets:
		c.gaps++
	case room < d.offsets && d.offsets > 0:
		c.faults++
	}
	return c
}

// explainer finds the cheapest explanations of the batches ahead in a window.
type explainer struct {
	*Segment
	window *Window
	ahead  []Batch
	vote   *indexVote
	// needs has the number of offsets that each batch needs if it is dropped.
	needs [WindowBatches]int64
	// rest has the cost of what follows each batch if it is kept.
	rest [WindowBatches]cost
}

func (s *Segment) newExplainer(w *Window, ahead []Batch) *explainer {
	e := &explainer{Segment: s, window: w, ahead: ahead[:min(len(ahead), WindowBatches)]}
	e.vote = w.indexVote()
	// The cheapest explanation after a batch goes on with the cheapest one after a later batch, so work backwards.
	for i := len(e.ahead) - 1; i >= 0; i-- {
		e.needs[i] = e.offsetsNeeded(&e.ahead[i])
		e.rest[i] = e.cheapest(i+1, e.ahead[i].Last, dropped{}).cost
	}
	return e
}

// offsetsNeeded returns the number of offsets that a dropped batch needs where it is. That is 0 if its own offsets are
// right: it is there twice, or it was moved from a place that it fills exactly.
func (e *explainer) offsetsNeeded(b *Batch) int64 {
	hasPredecessor := b.First == e.expected(e.window.Previous)
	hasSuccessor := b.Last+1 == e.Next
	overlaps := false
	for other := range e.batches() {
		switch {
		case other == b:
		case other.repeats(b):
			return 0
		default:
			hasPredecessor = hasPredecessor || b.continues(other)
			hasSuccessor = hasSuccessor || other.continues(b)
			overlaps = overlaps || other.Overlaps(b.Span)
		}
	}
	if hasPredecessor && hasSuccessor && !overlaps {
		return 0
	}
	return b.Count()
}

// batches yields the batch of the window, if it has one, and those ahead.
func (e *explainer) batches() iter.Seq[*Batch] {
	return func(yield func(*Batch) bool) {
		more := e.window.Batch == nil || yield(e.window.Batch)
		for i := 0; more && i < len(e.ahead); i++ {
			more = yield(&e.ahead[i])
		}
	}
}

// cheapest explains the batches from an index on. previous is the last offset of the batch that was kept last, and d are
// those that were dropped since.
func (e *explainer) cheapest(from int, previous int64, d dropped) explanation {
	resumed, all := e.resume(from, previous, d)
	ended := explanation{e.costOfEnd(previous, all), -1}
	if resumed.next < 0 || ended.less(resumed.cost) {
		return ended
	}
	return resumed
}

// resume is cheapest among the explanations that keep some batch. It also returns what is dropped if none is kept.
func (e *explainer) resume(from int, previous int64, d dropped) (best explanation, all dropped) {
	best.next = -1
	for i := from; i < len(e.ahead); i++ {
		if b := &e.ahead[i]; b.First > previous {
			c := d.costIn(b.First - previous - 1).plus(e.costOfKeeping(b, previous)).plus(e.rest[i])
			if best.next < 0 || c.less(best.cost) {
				best = explanation{c, i}
			}
		}
		d.batches++
		d.offsets += e.needs[i]
	}
	return best, d
}

// costOfKeeping returns the cost of believing a batch that follows an offset. Leaving the segment is one fault, however
// many batches follow there, because an interrupted compaction writes such segments.
func (e *explainer) costOfKeeping(b *Batch, previous int64) (c cost) {
	if e.vote.contradicts(b) {
		c.votes++
	}
	if e.holds(b.Last) {
		return c
	}
	c.outside++
	entersNext := e.reachesNext(b.Last) && !e.reachesNext(previous)
	leaps := e.Next < 0 && b.First-previous > math.MaxInt32
	if entersNext || leaps && !BatchEndsAt(e.Partition, b.Last+1) {
		c.faults++
	}
	return c
}

// costOfEnd returns the cost of dropping the last batches of the window. The next segment limits their room. If there
// is none, a snapshot or a checkpoint may confirm the offsets of the last one.
func (e *explainer) costOfEnd(previous int64, d dropped) cost {
	if e.window.Complete && e.Next >= 0 {
		return d.costIn(e.Next - previous - 1)
	}
	c := cost{faults: d.batches}
	if n := len(e.ahead); e.window.Complete && n > 0 && d.batches > 0 && BatchEndsAt(e.Partition, e.ahead[n-1].Last+1) {
		c.faults++
	}
	return c
}

// blame has the cheapest explanation that keeps the batch of a window, and the cheapest one that drops it.
type blame struct {
	kept, dropped explanation
	// hasWrongOffsets means that neither the batch nor the next one is just moved or repeated.
	hasWrongOffsets bool
}

func (s *Segment) weigh(w *Window) blame {
	e := s.newExplainer(w, w.Ahead)
	b := w.Batch
	previous := s.expected(w.Previous) - 1
	kept := e.cheapest(0, b.Last, dropped{})
	kept.cost = kept.plus(dropped{}.costIn(b.First - previous - 1)).plus(e.costOfKeeping(b, previous))
	needed := e.offsetsNeeded(b)
	return blame{
		kept:            kept,
		dropped:         e.cheapest(0, previous, dropped{batches: 1, offsets: needed}),
		hasWrongOffsets: needed > 0 && e.needs[0] > 0,
	}
}

// jump returns Jumps or JumpsOut if the batch of a window is too high, and otherwise InOrder.
func (s *Segment) jump(w *Window) Fault {
	b := w.Batch
	isUndisputed := s.holds(b.Last) && rises(b.Last, w.Ahead)
	if isUndisputed || b.First == s.expected(w.Previous) {
		return InOrder
	}
	switch blame := s.weigh(w); {
	case !blame.dropped.less(blame.kept.cost):
		return InOrder
	case blame.dropped.next >= 0:
		return Jumps
	case s.holds(b.Last): // nothing is left to contradict it
		return InOrder
	}
	return JumpsOut
}

// isTie reports whether the batch of a window and the next one are equally likely to be misplaced. Gaps don't decide that,
// unless one explanation leaves a log without any sign of compaction.
func (s *Segment) isTie(w *Window) bool {
	blame := s.weigh(w)
	hasAsManyFaults := blame.kept.withoutGaps() == blame.dropped.withoutGaps()
	gapsDecide := min(blame.kept.gaps, blame.dropped.gaps) == 0 && !w.showsCompaction()
	return blame.hasWrongOffsets && hasAsManyFaults && !gapsDecide
}

// showsCompaction reports whether an earlier gap or a batch of the window shows that the log was compacted.
func (w *Window) showsCompaction() bool {
	lacksRecords := func(b Batch) bool { return b.hasSpareOffsets() }
	return w.SawGaps || w.Batch.hasSpareOffsets() || slices.ContainsFunc(w.inFile(), lacksRecords)
}

// rises reports whether each batch begins after the one before it, and the first one after the offset previous.
func rises(previous int64, batches []Batch) bool {
	for i := range batches {
		if batches[i].First <= previous {
			return false
		}
		previous = batches[i].Last
	}
	return true
}

// firstInPlace returns the index of the batch among some of those ahead with which the log goes on after the place of a
// window, or −1.
func (s *Segment) firstInPlace(w *Window, ahead []Batch) int {
	previous := s.expected(w.Previous) - 1
	if len(ahead) > 0 && rises(previous, ahead) {
		return 0
	}
	best, _ := s.newExplainer(w, ahead).resume(0, previous, dropped{})
	return best.next
}
