package dump

import (
	"sort"

	"github.com/kafsck/kafsck/indexfile"
)

// This file chooses the entry of a .timeindex from which a search by time begins.
//
// The index of a large segment has megabytes, so it is bisected. A bisection believes that the entries are in order, so
// the entries that it would skip are spot-checked. At any sign of damage, only the entries before the first fault count.
const (
	// spotChecks is how many evenly spread runs of entries are checked, and spotEntries is the length of each.
	spotChecks  = 8
	spotEntries = 128
	// nearEntries is how many entries directly before the time are checked.
	nearEntries = 1024
	// smallTimeIndex is the number of entries up to which all of them are checked.
	smallTimeIndex = 4096
)

// entryBefore returns one of the last entries with a timestamp below a time, or the zero entry.
func entryBefore(index *indexfile.TimeReader, time int64) indexfile.TimeEntry {
	firstLater := sort.Search(index.Slots(), func(slot int) bool {
		e, err := index.Entry(slot)
		isPreallocated := e.Timestamp == 0
		return err != nil || e.Timestamp >= time || isPreallocated
	})
	if firstLater > smallTimeIndex {
		if e, ok := spotChecked(index, firstLater, time); ok {
			return e
		}
	}
	all := risingEntries{index: index, below: time}
	all.read(0, index.Slots())
	return all.last
}

// spotChecked returns the last but one of the entries before a slot, and whether those that it has checked are in order
// and below a time. The last entry has no successor to show that its offset is too large, so it only serves as one.
func spotChecked(index *indexfile.TimeReader, end int, time int64) (e indexfile.TimeEntry, ok bool) {
	checked := risingEntries{index: index, below: time}
	near := end - nearEntries
	for i := range spotChecks {
		from := near / spotChecks * i
		if !checked.read(from, from+spotEntries) {
			return e, false
		}
	}
	if !checked.read(near, end-1) {
		return e, false
	}
	e = checked.last
	return e, checked.read(end-1, end)
}

// risingEntries follows the entries of a .timeindex while they are in order, and below a time.
type risingEntries struct {
	index *indexfile.TimeReader
	below int64
	last  indexfile.TimeEntry
}

// read goes on with the slots from to to-1, and reports whether it has reached their end.
func (r *risingEntries) read(from, to int) bool {
	for e, err := range r.index.EntriesBetween(from, to) {
		outOfOrder := e.Timestamp <= r.last.Timestamp || e.Offset < r.last.Offset // damage, or preallocated zeros
		if err != nil || e.Timestamp >= r.below || outOfOrder {
			return false
		}
		r.last = e
	}
	return true
}
