package indexcheck

import (
	"fmt"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/finding"
)

// An entry of a .timeindex says that the segment's largest timestamp so far is at a certain offset.
// So the entry is right if the batch with that offset has that maximum timestamp, and no earlier
// batch has reached it (the old message formats allow a tie). Entries that point into a damaged
// part of the log stay unchecked, so that the index isn't blamed for the log's damage.
//
// For example, if the batches at offsets 0, 1 and 2 have the timestamps 50, 70 and 60, then (70, 1) is a right
// entry, and (60, 2) and (70, 2) are wrong.

// Times compares the entries of a .timeindex with the log. Call Batch or Damage for each part of
// the log in order, and then End, which returns the findings.
type Times struct {
	// slots has the result for each entry in x.states, by its number in the file (its slot). A result is right,
	// unchecked, or one of the faults for which the method why has a message.
	slots
	base    int64
	entries []timeEntry

	last          int64 // last offset so far, −1 if there is none
	largest       int64 // largest timestamp so far
	v2            bool  // the last batch has the format v2
	gap           bool  // something after the last batch can't be trusted
	disordered    bool  // some batch was Suspect or Unreliable
	end           int64 // position after the last batch
	largestBatch  int64 // size of the largest batch so far, in bytes
	lastRightTime int64 // timestamp of the last right entry
	// due is the position from which on another entry is expected. The first batch with a timestamp above
	// lastRightTime begins there. It is −1 if there is no such batch.
	due int64
}

// timeEntry is an entry, with the batch that has its offset. Offsets are relative to the segment's base offset.
type timeEntry struct {
	timestamp   int64
	before      int64 // largest timestamp before that batch
	largest     int64 // of that batch
	offset      int32
	first, last int32 // of that batch; 0, −1 if there is none
}

// NewTimes reads the entries of a .timeindex, so that they can be compared with the log.
func NewTimes(r *indexfile.TimeReader) (*Times, error) {
	x := &Times{base: r.BaseOffset(), last: -1, largest: math.MinInt64, due: -1, lastRightTime: -1}
	// load creates a state for each entry, and calls the function with each one. The entries are later compared in the
	// order of the offsets that it returns, even if the file has them in another order.
	err := load(&x.slots, &r.Reader, func(slot int, e indexfile.TimeEntry) int64 {
		if x.entries == nil {
			x.entries = make([]timeEntry, len(x.states))
		}
		x.entries[slot] = timeEntry{timestamp: e.Timestamp, before: math.MinInt64, offset: e.RelativeOffset, last: -1}
		return e.Offset
	})
	return x, err
}

// Batch handles the next intact batch.
func (x *Times) Batch(b *Batch) {
	x.gap = x.gap || b.AfterGap // the bytes before b couldn't be read or trusted
	x.disordered = x.disordered || b.Suspect || b.Unreliable
	if b.Position == 0 && b.MaxTimestamp == 0 && b.FirstOffset == x.base {
		x.acceptZeroEntry()
	}
	if b.Suspect { // its offsets contradict its neighbours, so no entry can be compared with it
		x.gap = true
		return
	}
	for slot, ok := x.nextSlot(); ok && x.base+int64(x.entries[slot].offset) <= b.LastOffset; slot, ok = x.nextSlot() {
		x.next++
		x.states[slot] = x.checkEntry(slot, b)
		if x.states[slot] == right {
			x.lastRightTime, x.due = x.entries[slot].timestamp, -1
		}
	}
	if x.due < 0 && b.MaxTimestamp > x.lastRightTime {
		x.due = b.Position
	}
	x.Pass(runOf(b))
	x.gap = b.Unreliable // its content is wrong despite a valid checksum, so its header may be wrong too
	x.v2 = b.Magic == 2
}

// acceptZeroEntry treats a file of twelve zeros as an entry, and not as preallocated space. A
// broker writes such a file if the segment begins with its largest timestamp, and that is 0.
func (x *Times) acceptZeroEntry() {
	// The Layout says that the file has room for one entry, and counts it as unused. Change it to one used entry
	// with no preallocated slots (Tail) after it.
	if l := &x.Layout; l.Slots == 1 && l.Entries == 0 {
		l.Entries, l.Used, l.Tail = 1, 1, indexfile.Run{First: 1}
		x.states, x.entries = []state{unchecked}, []timeEntry{{before: math.MinInt64, last: -1}}
	}
}

// checkEntry checks the entry in a slot against b, the first trusted batch that doesn't end before the
// entry's offset.
func (x *Times) checkEntry(slot int, b *Batch) state {
	e := &x.entries[slot]
	offset := x.base + int64(e.offset)
	e.first, e.last, e.before, e.largest = clamp(b.FirstOffset-x.base), clamp(b.LastOffset-x.base), x.largest, b.MaxTimestamp
	switch {
	// An entry of only zero bytes is a fault, unless it is the first one and its batch really has timestamp 0.
	case e.timestamp == 0 && e.offset == 0 && (slot > 0 || b.MaxTimestamp != 0):
		return zero
	case e.offset < 0:
		return offsetRange
	case x.gap && offset < b.FirstOffset: // its batch may have been in the untrusted bytes before b
		return x.besideDamage(e)
	// The entry can't be judged if b has format v0 and so no timestamp, or if b's own timestamp may be the wrong one.
	case b.Magic < 1, b.Unreliable && e.timestamp != b.MaxTimestamp:
		return unchecked
	// The offset is in an earlier batch, or b breaks the rule at the top of this file.
	case offset <= x.last, !b.confirmsTime(offset, e.timestamp, x.largest):
		return mismatch
	}
	return right
}

// Damage handles a range of the log without an intact batch.
func (x *Times) Damage(int64, int64) { x.gap = true }

// End checks the remaining entries, compares the entries with each other, and returns the findings. end describes the
// whole log: its Size is negative if there is no .log, and Damaged means that its last offset is unknown.
func (x *Times) End(end *End) []finding.Finding {
	x.logEnd = *end
	withoutLog := end.Size < 0
	if withoutLog {
		x.acceptZeroEntry()
	}
	// The remaining entries point past the last trusted batch. That is a fault, unless damage may hide their batch.
	for slot, ok := x.nextSlot(); ok; slot, ok = x.nextSlot() {
		x.next++
		e := &x.entries[slot]
		switch {
		// Only the first entry can rightly be all zeros, and here only if there is no log to disprove it.
		case e.timestamp == 0 && e.offset == 0 && (slot > 0 || !withoutLog):
			x.states[slot] = zero
		case e.offset < 0:
			x.states[slot] = offsetRange
		case end.Damaged || x.gap:
			x.states[slot] = x.besideDamage(e)
		default:
			x.states[slot], e.before = offsetRange, x.largest
		}
	}
	// Batches that are out of order have their own finding, which excuses the entries for them.
	for i := range x.states {
		if x.states[i].wrong() && end.Holes.Doubt(x.base+int64(x.entries[i].offset)) {
			x.states[i] = unchecked
		}
	}
	outOfOrder := func(a, b int) bool {
		return x.entries[b].timestamp <= x.entries[a].timestamp || x.entries[b].offset < x.entries[a].offset
	}
	// Mark the entries that match the log, but are out of order, as notRising.
	x.compareNeighbours(withoutLog, outOfOrder)
	// A wrong entry that is also out of order is reported as that, because it misleads the binary search.
	lastRight := -1
	for i, s := range x.states {
		switch {
		case s == right:
			lastRight = i
		case s == mismatch && lastRight >= 0 && outOfOrder(lastRight, i):
			x.states[i] = notRising
		}
	}
	// Wrong entries at the end of the newest segment's preallocated index are reported as harmless leftovers of a
	// truncation, unless the broker should have overwritten them by now.
	x.markStaleTail(end, x.overdue())
	if end.Copied && x.zerosReplaceEntries() {
		x.logEnd.Growing = false
	}
	x.withheld = mustWithhold(end, x.base, x.entries, func(extent *foreign.Extent, e timeEntry) bool {
		return extent.ExcludesTimeEntry(indexfile.TimeEntry{RelativeOffset: e.offset, Timestamp: e.timestamp})
	})
	all := x.report(&x.logEnd, x.describe)
	x.zeroTail(all)
	return all
}

// zeroTail raises the severity of zeros at the end of a .timeindex that nobody
// trims: retention deletes the segment because of them (KAFKA-10207). Kafka
// 0.10.1 left files of only zeros beside the older segments that it found. So the severity stays as it is if the
// file has no entry and the segment's last batch is older than format v2.
func (x *Times) zeroTail(all []finding.Finding) {
	leftByUpgrade := !x.v2 && len(x.states) == 0
	for i := range all {
		// The broker takes a zero for the largest timestamp, although the segment has later ones.
		misdated := all[i].Code == finding.TimeIndexPreallocated && x.searched() > len(x.states) && x.largest > 0
		if misdated && !leftByUpgrade {
			all[i].Severity = finding.Error
		}
	}
}

// overdue reports whether a broker would have written another entry after the last right one: the
// timestamps rose again at position x.due, and the log continues for too long after that. A broker
// adds entries to both indexes together, so none is expected if the .index has no entries for that
// part of the log either.
func (x *Times) overdue() bool {
	// The .index has no entries from the log position Unindexed on. That is one past the position of its last entry, 1
	// if it has no entries, and 0 if it is unknown. The max makes an empty .index count even if x.due is 0.
	neitherIndexed := x.logEnd.Unindexed > 0 && x.logEnd.Unindexed <= max(x.due, 1)
	return x.due >= 0 && !neitherIndexed && EntryRequired(x.end-x.due, x.logEnd.Interval, x.largestBatch)
}

// Last returns the timestamp of the last right entry, −1 if there is none.
func (x *Times) Last() int64 {
	if i := x.lastRight(); i >= 0 {
		return x.entries[i].timestamp
	}
	return -1
}

// batchOf returns the offsets of the batch that an entry was compared with, if there is one.
func (x *Times) batchOf(slot int) (first, last int64, ok bool) {
	if x.entries[slot].last < x.entries[slot].first {
		return 0, 0, false
	}
	e := &x.entries[slot]
	return x.base + int64(e.first), x.base + int64(e.last), true
}

func (x *Times) describe(f *finding.Finding, slot int) {
	if x.withheld {
		describeWithheld(f)
		return
	}
	e := &x.entries[slot]
	if spelled.Int32(e.offset) || spelled.Int64(e.timestamp) {
		describeText(f, x.base+int64(e.offset))
		return
	}
	offset := x.base + int64(e.offset)
	f.Offset, f.LastOffset = max(-1, offset), max(-1, offset)
	f.Detail.EntryOffset, f.Detail.EntryTimestamp = &offset, new(e.timestamp)
	f.Message = x.why(slot)
}

// why returns the message for a wrong entry.
func (x *Times) why(slot int) string {
	end := &x.logEnd
	e := &x.entries[slot]
	offset := x.base + int64(e.offset)
	hasBatch := e.last >= e.first
	switch s := x.states[slot]; {
	case s == zero:
		return "the entry is all zeros, but more entries follow it"
	case s == offsetRange && e.offset < 0:
		return fmt.Sprintf("the relative offset is %d, below the segment's base offset", e.offset)
	case s == offsetRange:
		return end.describeOffsetPast(offset)
	case s == notRising:
		if before := x.slots.lastValidBefore(slot); before >= 0 {
			b := &x.entries[before]
			return fmt.Sprintf("timestamp %d of offset %d follows timestamp %d of offset %d", e.timestamp, offset, b.timestamp, x.base+int64(b.offset))
		}
		return fmt.Sprintf("timestamp %d of offset %d is out of order", e.timestamp, offset)
	case hasBatch && e.timestamp != e.largest:
		return fmt.Sprintf("the entry has timestamp %d for offset %d, but its batch has %d", e.timestamp, offset, e.largest)
	case hasBatch && e.before == e.timestamp:
		return fmt.Sprintf("the entry has timestamp %d for offset %d, but should point to an earlier batch, which is the first with that timestamp", e.timestamp, offset)
	case e.before >= e.timestamp:
		return fmt.Sprintf("the entry has timestamp %d for offset %d, but an earlier batch has %d", e.timestamp, offset, e.before)
	}
	return fmt.Sprintf("no batch holds offset %d", offset)
}
