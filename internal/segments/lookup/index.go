package lookup

import (
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file searches a segment's .index and .timeindex as a broker does, to find where the scan of the log begins.
// Unlike a broker, it checks the entry against the log, and scans from position 0 if the entry is wrong. In a
// preallocated file, the last slots may hold zeros, or stale entries from before a truncation.
//
// The full check of the segment's indexes is only run when an entry looks wrong.

// index is an open index, with the number of slots that are entries.
type index[E any] struct {
	kind    indexfile.Kind
	file    *logdir.Entry // nil if there is none
	source  *logdir.File
	size    int64
	reader  *indexfile.Reader[E]
	key     func(E) int64 // the value by which entries are ordered
	inRange func(E) bool  // whether an entry stays within the offsets and the bytes of its segment
	find    func(target int64, slots int, compared []int32) (indexfile.Search[E], error)
	noEntry E // what a broker uses if no entry is at or before the target
	state   IndexState
	entries int // slots with a current entry
	zeros   int // slots of zeros at the end
	stale   int // slots with an entry from before a truncation
}

type (
	offsetIndex = index[indexfile.OffsetEntry]
	timeIndex   = index[indexfile.TimeEntry]
)

// offsetIndex opens the .index of the open segment.
func (l *lookup) offsetIndex() *offsetIndex {
	f := l.open
	if f.index != nil {
		return f.index
	}
	x := new(offsetIndex)
	x.kind = indexfile.Offset
	x.file = f.segment.Index
	x.key = func(e indexfile.OffsetEntry) int64 { return e.Offset }
	x.inRange = func(e indexfile.OffsetEntry) bool {
		return l.mayHaveOffset(e.Offset) && e.Position >= 0 && int64(e.Position) < f.size
	}
	x.noEntry = indexfile.OffsetEntry{Offset: f.segment.BaseOffset}
	f.index = x
	if x.openFile(l) {
		r := indexfile.NewOffsetReader(x.source, x.size, f.segment.BaseOffset)
		x.find = r.Lookup
		if maybeStale := x.countEntries(l, &r.Reader); maybeStale {
			x.excludeStale(l, l.offsetFits)
		}
		if r.Remainder() != 0 { // only the check of the segment knows what that does
			l.reportIndexFaults()
		}
	}
	return x
}

// timeIndex opens the .timeindex of the open segment.
func (l *lookup) timeIndex() *timeIndex {
	f := l.open
	if f.times != nil {
		return f.times
	}
	x := new(timeIndex)
	x.kind = indexfile.Time
	x.file = f.segment.TimeIndex
	x.key = func(e indexfile.TimeEntry) int64 { return e.Timestamp }
	x.inRange = func(e indexfile.TimeEntry) bool { return l.mayHaveOffset(e.Offset) }
	x.noEntry = indexfile.TimeEntry{Timestamp: indexfile.NoTimestamp, Offset: f.segment.BaseOffset}
	f.times = x
	if x.openFile(l) {
		r := indexfile.NewTimeReader(x.source, x.size, f.segment.BaseOffset)
		x.find = r.Lookup
		if maybeStale := x.countEntries(l, &r.Reader); maybeStale {
			x.excludeStale(l, l.timeFits)
		}
	}
	return x
}

var sizeCodes = [...]finding.Code{indexfile.Offset: finding.IndexSize, indexfile.Time: finding.TimeIndexSize}

// openFile opens the file, or sets state to the reason why it can't be used.
func (x *index[E]) openFile(l *lookup) bool {
	switch {
	case l.options.NoIndex:
		x.state = IndexIgnored
		return false
	case x.file == nil:
		x.state = IndexMissing
		// A log without timestamps needs no .timeindex, so largestTimestamp reports that file once it
		// has seen a timestamp.
		if l.open.size > 0 && x.kind != indexfile.Time {
			l.reportMissing(x.kind)
		}
		return false
	}
	var err error
	if x.source, x.size, err = x.file.Open(); err != nil {
		x.reportUnreadable(l, err)
		return false
	}
	l.open.files = append(l.open.files, x.source)
	return true
}

// reportMissing reports a missing index.
func (l *lookup) reportMissing(kind indexfile.Kind) {
	if l.open.segment.Log.ParsedName.Suffix == logdir.Swap {
		return // the log cleaner renames the files of a segment one by one, so the index may still have its old name
	}
	neverExpires := kind == indexfile.Time && l.partition.store.NeverExpires(l.partition.listing)
	f := indexcheck.Missing(kind, l.open.segment.Log.Path, l.partition.useOf(l.open.segment), neverExpires)
	f.Message = fmt.Sprintf("the segment has no %s, so kafsck scans the log instead", kind.Suffix())
	if kind == indexfile.Offset { // a missing .timeindex can change a broker's answer
		f.Message += ", which is only slower"
	}
	l.report(f)
}

func (x *index[E]) reportUnreadable(l *lookup, err error) {
	x.state = IndexUnreadable
	code := finding.IOError
	if errors.Is(err, indexfile.ErrTooLarge) {
		code = sizeCodes[x.kind]
	}
	f := finding.About(code, x.file.Subject())
	f.Message = err.Error() + "; kafsck scans the log instead"
	l.report(f)
}

// countEntries determines how many slots are entries. It only reads the whole file if the last
// slot is zero, which means that the file is preallocated. Only such a file can have stale entries.
func (x *index[E]) countEntries(l *lookup, reader *indexfile.Reader[E]) (maybeStale bool) {
	reader.File = x.file.Path
	x.reader, x.entries = reader, reader.Slots()
	if x.reader.Remainder() != 0 {
		f := finding.About(sizeCodes[x.kind], x.file.Subject())
		f.Position, f.EndPosition = x.size-int64(x.reader.Remainder()), x.size
		f.Message = fmt.Sprintf("the file has %d bytes, which is not a multiple of the entry size (%d bytes)", x.size, x.kind.EntrySize())
		l.report(f)
	}
	if x.entries > 0 {
		zero, err := reader.IsZero(x.entries - 1)
		if err == nil && zero {
			var layout indexfile.Layout
			layout, err = x.reader.Layout()
			x.entries, x.zeros = layout.Entries, layout.Tail.Slots
		}
		if err != nil {
			x.reportUnreadable(l, err)
			return false
		}
	}
	if x.entries == 0 {
		x.state = IndexEmpty
	}
	return x.zeros > 0 && x.state == IndexUsed
}

// excludeStale excludes the entries that a truncation has left in a preallocated index. The
// broker knows how many entries count, but on disk only the check of the whole segment can show
// it. That check isn't needed if the last entry fits the log.
func (x *index[E]) excludeStale(l *lookup, fits func(E) bool) {
	last, err := x.reader.Entry(x.entries - 1)
	if err != nil {
		x.reportUnreadable(l, err)
		return
	}
	if l.partition.known.Running() { // the index may have entries for batches that were appended after the log was opened
		l.open.size = l.open.log.Grow()
	}
	if fits(last) {
		return
	}
	// Run the full check. If the index can't be checked, all its entries still count.
	check := l.checkOf(x.kind)
	if check == nil {
		return
	}
	count := check.Count()
	current := min(x.entries, count.Entries-count.Stale)
	x.entries, x.stale = current, x.entries-current
	if current == 0 {
		x.state = IndexEmpty
	}
}

// search runs Kafka's binary search over so many slots, and records the entries that it compared.
func (x *index[E]) search(l *lookup, target int64, slots int) Search[E] {
	const noSlot = -1
	t := Search[E]{State: x.state, Zeros: x.zeros, Stale: x.stale, Slot: noSlot, Entry: x.noEntry}
	if x.file != nil {
		t.File = x.file.Path
	}
	if x.state != IndexUsed {
		return t
	}
	const usualReads = 24
	s, err := x.find(target, slots, make([]int32, 0, usualReads))
	if err != nil {
		x.reportUnreadable(l, err)
		t.State = x.state
		return t
	}
	t.Entries = slots
	t.CountsUnused = slots > x.entries
	t.WarmFirstSlot = x.kind.WarmFirstSlot(slots)
	t.Read = make([]Read[E], 0, len(s.Compared))
	t.Warm, t.Slot, t.Entry = s.Warm, s.Slot, s.Entry
	for _, slot := range s.Compared {
		e, err := x.reader.Entry(int(slot))
		if err != nil {
			x.reportUnreadable(l, err)
			t.State = x.state
			return t
		}
		t.Read = append(t.Read, Read[E]{int(slot), e})
	}
	return t
}

// searchEntries searches the current entries, and reports the index if those that it compared are out of order or
// impossible.
func (x *index[E]) searchEntries(l *lookup, target int64) Search[E] {
	t := x.search(l, target, x.entries)
	if !x.inOrder(t.Read) || x.hasImpossible(l, t.Read) {
		l.reportIndexFaults() // reports the findings of the full check
	}
	return t
}

// hasImpossible reports whether a search has read a wrong entry that leads outside its segment. A right entry can do
// that too, if the log has lost its end.
func (x *index[E]) hasImpossible(l *lookup, read []Read[E]) bool {
	for _, r := range read {
		if x.inRange(r.Entry) {
			continue
		}
		if check := l.checkOf(x.kind); check != nil && !l.logWasCut() && check.Entry(r.Slot).Status == indexcheck.Wrong {
			return true
		}
	}
	return false
}

// mayHaveOffset reports whether an offset is between the base offsets of the open segment and the next one.
func (l *lookup) mayHaveOffset(offset int64) bool {
	base := l.open.segment.BaseOffset
	next := l.partition.listing.NextBaseOffset(base)
	return offset >= base && (next < 0 || offset < next)
}

// inOrder reports whether the entries that a binary search has read are in order. Each of them is between the last
// entry from which the search went up, and the last one from which it went down.
func (x *index[E]) inOrder(read []Read[E]) bool {
	rises := func(a, b *Read[E]) bool {
		return a == nil || b == nil || a.Slot == b.Slot || x.key(a.Entry) < x.key(b.Entry)
	}
	var below, above *Read[E]
	for i := 1; i < len(read); i++ {
		previous, current := &read[i-1], &read[i]
		if previous.Slot <= current.Slot {
			below = previous
		} else {
			above = previous
		}
		if !rises(below, current) || !rises(current, above) {
			return false
		}
	}
	return true
}

// searchOffset searches the .index for the entry to start from.
func (l *lookup) searchOffset(target int64) Search[indexfile.OffsetEntry] {
	return l.offsetIndex().searchEntries(l, target)
}

// searchTime searches the .timeindex.
func (l *lookup) searchTime(target int64) Search[indexfile.TimeEntry] {
	return l.timeIndex().searchEntries(l, target)
}

// startPosition returns the log position at which the scan begins after a search. That is 0 if the
// search found no entry, or a wrong one; a wrong entry is also reported.
func (l *lookup) startPosition(s *Search[indexfile.OffsetEntry], target int64) int64 {
	if !s.Used() {
		return 0
	}
	if s.Entry.Offset <= target && l.offsetFits(s.Entry) {
		return int64(s.Entry.Position)
	}
	// The new state says whether the entry is wrong, or the log is damaged or truncated where the entry leads.
	s.State = l.rejectEntry(indexfile.Offset, s.Slot)
	return 0
}

// offsetFits reports whether an entry of the .index fits the log, so that a lookup can start at it. The entry's offset
// must belong to the batch at its position, or end an append of several batches that begins there.
func (l *lookup) offsetFits(e indexfile.OffsetEntry) bool {
	if e.Position == 0 {
		return l.isEntryOfFirstBatch(e)
	}
	return l.probe().OffsetFits(e)
}

// isEntryOfFirstBatch reports whether an entry with position 0 is right. Only the check of the whole index can tell such an
// entry, which other programs than Kafka write, from zeros.
func (l *lookup) isEntryOfFirstBatch(e indexfile.OffsetEntry) bool {
	if first, err := l.offsetIndex().reader.Entry(0); err != nil || first != e {
		return false
	}
	check := l.checkOf(indexfile.Offset)
	return check != nil && check.Entry(0).Status == indexcheck.Right
}

// timeFits reports whether an entry of the .timeindex fits the log: the batch at its offset must have the entry's
// timestamp as its largest, and be the first to reach it.
func (l *lookup) timeFits(e indexfile.TimeEntry) bool {
	return l.probe().TimeFits(e, l.positionOf(e.Offset))
}

// positionOf returns a position of the open log from which a scan finds an offset.
func (l *lookup) positionOf(offset int64) int64 {
	s := l.searchOffset(offset)
	return l.startPosition(&s, offset)
}

// probe returns a Probe, which tests single index entries against the open log.
func (l *lookup) probe() *indexcheck.Probe {
	return &indexcheck.Probe{Log: l.open.log, Size: l.open.size, WrapperFirst: l.firstOffset}
}
