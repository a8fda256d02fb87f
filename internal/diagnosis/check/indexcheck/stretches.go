package indexcheck

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
)

// stretch is a part of a log without an .index entry. It begins at an entry, or at position 0.
type stretch struct {
	from, to   int64 // positions
	timeBefore int64 // the largest timestamp before it
	// times are the entries of the .timeindex in it. The last one isn't unpaired, because the broker has written it with
	// the next entry of the .index, or when it closed the segment.
	times []indexfile.TimeEntry
}

func (s *stretch) unpaired() int { return len(s.times) - 1 }

// stretches divides the entries of a .timeindex among the stretches of an .index, and keeps the stretches that have
// several unpaired entries. Most segments have none, so that nothing more has to be read.
type stretches struct {
	logSize int64
	index   []indexed

	next       int // the slot of the .index at which the current stretch ends
	times      []indexfile.TimeEntry
	timeBefore int64
	added      int
	lastTime   int64 // of the entry that was added last
	suspicious []stretch
}

// add takes the next entry of the .timeindex.
func (s *stretches) add(e indexfile.TimeEntry) {
	for s.next < len(s.index) && s.index[s.next].relativeOffset < e.RelativeOffset {
		s.endStretch()
	}
	s.added++
	s.lastTime = e.Timestamp
	if len(s.times) <= mostRestarts && s.added <= MostEntries {
		s.times = append(s.times, e)
	}
}

func (s *stretches) endStretch() {
	const fewestUnpaired = 2
	if len(s.times) > fewestUnpaired {
		current := stretch{to: s.logSize, timeBefore: s.timeBefore, times: slices.Clone(s.times)}
		if s.next > 0 {
			current.from = int64(s.index[s.next-1].position)
		}
		if s.next < len(s.index) {
			current.to = int64(s.index[s.next].position)
		}
		s.suspicious = append(s.suspicious, current)
	}
	s.times = s.times[:0]
	s.timeBefore = s.lastTime
	s.next++
}

// possibleIntervals returns the likely values of index.interval.bytes, which are a little below the shortest distance
// between the entries of the .index. Without entries, any value is possible.
func (s *stretches) possibleIntervals() Spacing {
	if len(s.index) == 0 {
		return Spacing{High: math.MaxInt32}
	}
	shortest := int64(math.MaxInt64)
	previous := int64(0)
	for _, e := range s.index {
		if e.position == 0 { // another program's entry for the first batch shows no distance
			continue
		}
		shortest = min(shortest, int64(e.position)-previous)
		previous = int64(e.position)
	}
	return Spacing{Low: shortest / 2, High: shortest - 1}
}
