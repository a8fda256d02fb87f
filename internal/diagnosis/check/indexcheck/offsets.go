package indexcheck

import (
	"fmt"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file checks that each entry of an .index points at the batch with its offset. For example, if the batch with the
// offsets 10-14 is at position 500, and the batch 15-19 follows it:
//
//	offset  position  state
//	10, 14  500       right
//	19      500       rightLater: valid too, because Kafka 2.0 to 4.0.0 index an append of several batches this way
//	9, 12   500       mismatch
//	14      510       insideBatch

// leastDistance is the smallest distance between entries that EntryRequired assumes. It doesn't use the
// topic's index.interval.bytes, which may have changed since the entries were written.
const leastDistance = 4096

// Offsets compares the entries of an .index with the log. Call Batch or Damage for each part of
// the log in order, and then End, which returns the findings.
type Offsets struct {
	slots   // holds the states, and turns the wrong ones into findings
	base    int64
	entries []offsetEntry

	waiting      []int32 // slots whose offset belongs to a later batch
	nextByOffset int     // the first slot whose offset the log has not reached, in the order of the file

	last      int32 // last offset so far, relative; −1 before the first batch
	size      int32 // of the last batch, bytes
	end       int64 // of the last batch
	damageEnd int64 // end of the last damaged range
	largest   int64 // largest timestamp so far; −1 if there is none

	damages          int32       // how many damaged ranges the log has had so far
	lastBeforeDamage int32       // last offset before the first of them, relative; −1 if there is none
	disordered       bool        // some batch was Suspect or Unreliable
	firstBatch       offsetEntry // an entry of zeros, with the batch at position 0

	Batches      int        // intact ones
	Displaced    int64      // entries whose batches were shifted by damage of the log; they are left unchecked
	LargestBatch int64      // bytes
	Convention   Convention // tracks whether the entries have the first or the last offset of their batches
}

// offsetEntry is an entry, with what the log has at its position. Offsets are relative to the segment's base offset,
// and clamped to the range of an int32.
type offsetEntry struct {
	offset, position int32
	first, last      int32 // of the batch that begins at position; 0, −1 if none does
	before           int32 // last offset before position
	sizeBefore       int32 // of the batch before it, bytes
	truePosition     int32 // position of the batch that the offset belongs to, −1 unknown
	damagesBefore    int32 // how many damaged ranges precede that batch
	largestBefore    int64 // largest timestamp before position, if a batch begins there
}

func (e *offsetEntry) atBatch() bool { return e.last >= e.first }

// mostWaiting is how many entries may have the offset of a later batch at the
// same time. In a healthy index it is one. Beyond the limit, the oldest stays a mismatch.
const mostWaiting = 16

// NewOffsets reads the entries. If a broker may be appending, the index must be
// opened before the size of the log is determined.
func NewOffsets(r *indexfile.OffsetReader) (*Offsets, error) {
	x := &Offsets{base: r.BaseOffset(), last: -1, largest: -1, lastBeforeDamage: -1}
	// load allocates x.states, calls the function for each entry, and orders the slots by the returned position.
	err := load(&x.slots, &r.Reader, func(slot int, e indexfile.OffsetEntry) int64 {
		if x.entries == nil {
			x.entries = make([]offsetEntry, len(x.states))
		}
		x.entries[slot] = offsetEntry{offset: e.RelativeOffset, position: e.Position, last: -1, before: -1, truePosition: -1}
		return int64(e.Position)
	})
	return x, err
}

// intrinsicFault returns the fault of an entry that Kafka writes for no log. Otherwise it returns unchecked, which
// here only means that the entry must still be compared with the log.
func (e *offsetEntry) intrinsicFault() state {
	switch {
	case e.offset == 0 && e.position == 0:
		return zero
	case e.position <= 0: // see checkEntryOfFirstBatch for the exception
		return outsideLog
	case e.offset < 0:
		return offsetRange
	}
	return unchecked
}

// Batch handles the next intact batch, which has the bytes from Position to End. It is Suspect if its offsets
// contradict its neighbours, and Unreliable if its content is wrong despite a valid checksum, so that its header may be
// wrong too.
func (x *Offsets) Batch(b *Batch) {
	x.disordered = x.disordered || b.Suspect || b.Unreliable
	if b.Position == 0 {
		x.firstBatch = offsetEntry{first: clamp(b.FirstOffset - x.base), last: clamp(b.LastOffset - x.base), before: -1, largestBefore: -1}
	}
	if len(x.waiting) > 0 {
		x.resolve(b)
	}
	for slot, ok := x.nextSlot(); ok && int64(x.entries[slot].position) <= b.Position; slot, ok = x.nextSlot() {
		x.next++
		x.states[slot] = x.checkEntry(&x.entries[slot], int32(slot), b)
	}
	// Note where the batch of each entry really is, so that End can recognise shifted positions. The loop stops
	// at an entry whose offset is still to come, or is inside b without identifying it reliably.
	for ; x.nextByOffset < len(x.states); x.nextByOffset++ {
		e := &x.entries[x.nextByOffset]
		offset := x.base + int64(e.offset)
		if offset > b.LastOffset {
			break
		}
		if offset < b.FirstOffset {
			continue
		}
		if b.Suspect || !b.mayBeIndexedAs(offset) {
			break
		}
		e.truePosition = clamp(b.Position)
		e.damagesBefore = x.damages
	}
	x.Pass(runOf(b))
}

// checkEntry checks an entry that points at b, or before it.
func (x *Offsets) checkEntry(e *offsetEntry, slot int32, b *Batch) state {
	offset := x.base + int64(e.offset)
	if int64(e.position) == b.Position {
		e.first, e.last, e.before, e.sizeBefore = clamp(b.FirstOffset-x.base), clamp(b.LastOffset-x.base), x.last, x.size
		e.largestBefore = x.largest
	}
	switch fault := e.intrinsicFault(); {
	case fault != unchecked:
		return fault
	case int64(e.position) < x.damageEnd:
		return unchecked
	case int64(e.position) < b.Position:
		return insideBatch
	}
	// The entry points at b.
	switch {
	// The fault may be in b's header, so the entry isn't blamed.
	case b.Suspect, b.Unreliable && !b.mayBeIndexedAs(offset):
		return unchecked
	case offset < b.FirstOffset:
		return mismatch
	case b.mayBeIndexedAs(offset):
		x.Convention.observe(b, offset)
		return right
	case offset <= b.LastOffset:
		return mismatch
	}
	// The offset is past b, so the entry waits for a later batch.
	if len(x.waiting) == mostWaiting {
		x.waiting = append(x.waiting[:0], x.waiting[1:]...)
	}
	x.waiting = append(x.waiting, slot)
	return mismatch // resolve changes this if a later batch has the offset
}

// resolve checks the waiting entries against b. An entry whose offset can be the last one of an append that ends with b
// becomes rightLater, and any other whose offset the log has now reached stays a mismatch. All become unchecked if b's
// header can't be trusted, or if the bytes directly before b couldn't be read or trusted (AfterGap).
func (x *Offsets) resolve(b *Batch) {
	if b.Suspect || b.Unreliable || b.AfterGap {
		x.giveUp()
		return
	}
	kept := x.waiting[:0]
	for _, slot := range x.waiting {
		switch offset := x.base + int64(x.entries[slot].offset); {
		case offset > b.LastOffset:
			kept = append(kept, slot)
		case b.endsAppend(offset):
			x.states[slot] = rightLater
		}
	}
	x.waiting = kept
}

// giveUp leaves the waiting entries unchecked.
func (x *Offsets) giveUp() {
	for _, slot := range x.waiting {
		x.states[slot] = unchecked
	}
	x.waiting = x.waiting[:0]
}

// Damage handles a range of the log without an intact batch. An entry that points into it is only checked if an earlier
// batch has its offset.
func (x *Offsets) Damage(from, to int64) {
	if x.damages == 0 {
		x.lastBeforeDamage = x.last
	}
	x.damages++
	x.giveUp()
	for slot, ok := x.nextSlot(); ok && int64(x.entries[slot].position) < from; slot, ok = x.nextSlot() {
		x.next++
		e := &x.entries[slot]
		x.states[slot] = e.intrinsicFault()
		if x.states[slot] == unchecked && int64(e.position) >= x.damageEnd {
			x.states[slot] = insideBatch
		}
	}
	x.damageEnd = max(x.damageEnd, to)
	x.size = 0 // the size of a damaged batch is unknown
}

// End checks the remaining entries, and compares the entries with each other. end describes the whole log.
func (x *Offsets) End(end *End) []finding.Finding {
	x.logEnd = *end
	for _, slot := range x.waiting {
		switch offset := x.base + int64(x.entries[slot].offset); {
		case end.Damaged:
			x.states[slot] = unchecked
		case offset > end.LastOffset:
			x.states[slot] = offsetRange
		}
	}
	for slot, ok := x.nextSlot(); ok; slot, ok = x.nextSlot() {
		x.next++
		x.states[slot] = x.pastBatches(&x.entries[slot], end)
	}
	x.checkEntryOfFirstBatch(end)
	x.checkEntriesIntoDamage(end)
	for i := range x.states {
		// Don't blame an entry for a batch that is already reported as out of order.
		if x.states[i].wrong() && end.Holes.Doubt(x.base+int64(x.entries[i].offset)) {
			x.states[i] = unchecked
		}
	}
	// Entries that each match the log may still be out of order. The function says whether entry b can't follow entry
	// a, and one of two such entries becomes notRising. Without a .log, the unchecked entries are compared too.
	noLog := end.Size < 0
	x.compareNeighbours(noLog, func(a, b int) bool {
		ea, eb := &x.entries[a], &x.entries[b]
		// For example, a has offset 19, so its append includes the batch 15-19, but b says that one began there.
		appendsOverlap := x.states[a] == rightLater && eb.atBatch() && ea.offset > eb.before
		return eb.offset <= ea.offset || eb.position <= ea.position || appendsOverlap
	})
	// Wrong entries at the end of the newest segment's preallocated index are harmless leftovers of a truncation. They
	// become stale instead of wrong, unless the broker should have overwritten them by now.
	x.markStaleTail(end, x.overdue())
	x.markShiftedSeries(end)
	x.withheld = mustWithhold(end, x.base, x.entries, func(extent *foreign.Extent, e offsetEntry) bool {
		return extent.ExcludesOffsetEntry(indexfile.OffsetEntry{RelativeOffset: e.offset, Position: e.position})
	})
	all := x.report(end, x.describe)
	for i := range all {
		x.setFailingOffsets(&all[i])
	}
	return append(x.noteEntryOfFirstBatch(), all...)
}

// pastBatches checks an entry whose position is after the start of the last
// batch.
func (x *Offsets) pastBatches(e *offsetEntry, end *End) state {
	position := int64(e.position)
	switch fault := e.intrinsicFault(); {
	case fault != unchecked:
		return fault
	case end.Damaged && position >= x.end, position < x.damageEnd: // it points into damage
		return unchecked
	case position < end.Size:
		return insideBatch
	case x.base+int64(e.offset) <= end.LastOffset && x.Batches > 0:
		return outsideLog // the log has the offset, so only the position is past its end
	}
	return pastLog // both the offset and the position are past the end
}

// spacing returns the position of the last right entry, and the largest
// distance between two adjacent right ones.
func (x *Offsets) spacing() (last, distance int64) {
	for i, s := range x.states {
		if s == right || s == rightLater {
			at := int64(x.entries[i].position)
			last, distance = at, max(distance, at-last)
		}
	}
	return last, distance
}

// Distance returns the largest distance between right entries, in bytes.
func (x *Offsets) Distance() int64 {
	_, distance := x.spacing()
	return distance
}

// Describe adds what the check of the .timeindex needs to know about the .index to end. Call it after End.
func (x *Offsets) Describe(end *End) {
	end.Interval = x.Distance()
	end.Unindexed = x.Unindexed()
	end.OffsetIndex = &x.Layout
}

// Unindexed returns the log position from which on the index has no entry, which is the position of the last
// right entry plus 1. It returns 0 for "unknown" if the index has wrong entries.
func (x *Offsets) Unindexed() int64 {
	if x.Count().Wrong > 0 {
		return 0
	}
	last, _ := x.spacing()
	return last + 1
}

// overdue reports whether an appending broker must have added an entry between the
// last right one and the log's end, because it wrote enough there.
func (x *Offsets) overdue() bool {
	last, distance := x.spacing()
	return EntryRequired(x.end-last, distance, x.LargestBatch)
}

// EntryRequired reports whether an appending broker must have added an entry within this
// many bytes of the log. That is assumed above twice the sum of the largest distance between entries and the largest
// batch. For example, with entries 5000 bytes apart and batches of 1000 bytes, the limit is 12,000 bytes.
func EntryRequired(bytes, distance, largestBatch int64) bool {
	return bytes > 2*(max(distance, leastDistance)+largestBatch)
}

// Gap returns the longest stretch of the log without an entry, in bytes, and
// where it begins.
func (x *Offsets) Gap() (position, length int64) {
	last := int64(0)
	step := func(to int64) {
		if to-last > length {
			position, length = last, to-last
		}
		last = to
	}
	for i, s := range x.states {
		if s == right || s == rightLater {
			step(int64(x.entries[i].position))
		}
	}
	step(x.end)
	return position, length
}

// Interval returns the values of index.interval.bytes with which all right
// entries could have been written: from low to high. low is above high if the
// broker was restarted in between or the interval was changed; high is −1 with
// fewer than two entries.
func (x *Offsets) Interval() (low, high int64) {
	high = -1
	for step := range x.steps {
		low = max(low, step.Low)
		if high < 0 || step.High < high {
			high = step.High
		}
	}
	return low, high
}

// steps yields, for each two adjacent right entries, the values of index.interval.bytes that fit them. A broker
// adds an entry once more than that many bytes follow the previous one. So if two entries are 5000 bytes apart,
// and the batch before the second has 1000 bytes, the interval is from 4000 to 4999.
func (x *Offsets) steps(yield func(Spacing) bool) {
	before := -1
	for i, s := range x.states {
		if s != right && s != rightLater {
			before = -1 // a distance across this entry would span two intervals
			continue
		}
		if e := &x.entries[i]; before >= 0 {
			distance := int64(e.position) - int64(x.entries[before].position)
			step := Spacing{High: distance - 1}
			if e.sizeBefore > 0 {
				step.Low = distance - int64(e.sizeBefore)
			}
			if !yield(step) {
				return
			}
		}
		before = i
	}
}

// batchOf returns the offsets of the batch at an entry's position; false if none
// begins there.
func (x *Offsets) batchOf(slot int) (first, last int64, ok bool) {
	if !x.entries[slot].atBatch() {
		return 0, 0, false
	}
	e := &x.entries[slot]
	return x.base + int64(e.first), x.base + int64(e.last), true
}

func (x *Offsets) describe(f *finding.Finding, slot int) {
	if x.withheld {
		describeWithheld(f)
		return
	}
	e := &x.entries[slot]
	// In a large segment, a real position can look like text.
	if spelled.Int32(e.offset) || spelled.Int32(e.position) && int64(e.position) >= x.logEnd.Size {
		describeText(f, x.base+int64(e.offset))
		return
	}
	offset := x.base + int64(e.offset)
	f.Offset, f.LastOffset = max(-1, offset), max(-1, offset)
	f.Detail.EntryOffset, f.Detail.EntryPosition = &offset, new(e.position)
	f.Message = x.why(slot)
}

// shift returns by how many bytes the position of a wrong entry is too small, which is negative if it is too large. It
// returns 0 if the entry isn't wrong, or if its true position is unknown.
func (x *Offsets) shift(slot int) int64 {
	e := &x.entries[slot]
	if s := x.states[slot]; !s.wrong() || s == zero || s == notRising || e.truePosition < 0 {
		return 0
	}
	return int64(e.truePosition) - int64(e.position)
}

// markShiftedSeries looks for series of entries whose positions are wrong by the same
// number of bytes, as they are after bytes were inserted into the log or removed from it.
func (x *Offsets) markShiftedSeries(end *End) {
	mayBeDisplaced := x.displacementRule(end)
	// Each series has the slots from first to i, and its positions are too small by the number of bytes in by.
	for i := 0; i < len(x.states); i++ {
		by, first := x.shift(i), i
		if by == 0 {
			continue
		}
		for i+1 < len(x.states) && x.shift(i+1) == by {
			i++
		}
		isDisplaced := mayBeDisplaced(&x.entries[i])
		if i == first && !isDisplaced { // one entry shows no shift, unless the log is damaged or out of order
			continue
		}
		if first > 0 && x.states[first-1] == mismatch && x.entries[first-1].truePosition < 0 {
			// The entry before the series points at a batch that was removed, so it belongs to the series.
			first--
			x.entries[first].truePosition = clamp(int64(x.entries[first].position) + by)
		}
		// If damage of the log explains the shift, the entries are only counted, and not reported as faults.
		for slot := first; slot <= i; slot++ {
			x.states[slot] = insideBatch
			if isDisplaced {
				x.states[slot] = unchecked
				x.Displaced++
			}
		}
	}
}

// describeShift names no cause, because an index of a similar log looks the same as one whose log has changed.
func describeShift(position int32, by int64) string {
	amount := text.Count(by, "byte") + " too small"
	if by < 0 {
		amount = text.Count(-by, "byte") + " too large"
	}
	return fmt.Sprintf("position %d is %s, and so is the position of the next entry", position, amount)
}

// why describes what is wrong with an entry.
func (x *Offsets) why(slot int) string {
	end := &x.logEnd
	e := &x.entries[slot]
	offset := x.base + int64(e.offset)
	switch x.states[slot] {
	case zero:
		return "the entry is all zeros, but more entries follow it"
	case offsetRange:
		if e.offset < 0 {
			return fmt.Sprintf("the relative offset is %d, below the segment's base offset", e.offset)
		}
		return end.describeOffsetPast(offset)
	case outsideLog:
		if e.position < 0 {
			return fmt.Sprintf("the position is %d, which is negative", e.position)
		}
		if e.position == 0 {
			return "the position is 0, but no broker writes an entry for the first batch"
		}
		return fmt.Sprintf("the position is %d, but the log has only %d bytes", e.position, end.Size)
	case pastLog:
		if end.Size == 0 {
			return fmt.Sprintf("offset %d points to position %d, but the log is empty", offset, e.position)
		}
		return fmt.Sprintf("offset %d points to position %d, but the log ends at position %d", offset, e.position, end.Size)
	case insideBatch:
		if by := x.shift(slot); by != 0 && slot+1 < len(x.states) && x.shift(slot+1) == by {
			return describeShift(e.position, by)
		}
		return fmt.Sprintf("no batch starts at position %d of the log", e.position)
	case mismatch:
		if !e.atBatch() {
			return fmt.Sprintf("offset %d is in an intact batch, but the entry points past it, into the damage at position %d", offset, e.position)
		}
		return fmt.Sprintf("no broker would index offset %d here: the batch at position %d holds offsets %d to %d", offset, e.position, x.base+int64(e.first), x.base+int64(e.last))
	}
	// The remaining fault is notRising: the entry isn't above the previous one.
	if before := x.slots.lastValidBefore(slot); before >= 0 {
		b := &x.entries[before]
		return fmt.Sprintf("offset %d at position %d follows offset %d at position %d", offset, e.position, x.base+int64(b.offset), b.position)
	}
	return fmt.Sprintf("offset %d at position %d is out of order", offset, e.position)
}
