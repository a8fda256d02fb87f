package crash

import (
	"sort"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// longestLostPeriod is the most that a crash is believed to take. The recovery point may be days old, but Linux writes
// a page back after about 30 seconds. The rest is a margin for slow disks, and for the clocks of producers.
const longestLostPeriod = 10 * time.Minute

// LostPeriod returns the least time over which some lost records were written, according to the .timeindex of the newest
// segment. The age of the last surviving record wouldn't show that, because it is high in any idle topic.
func LostPeriod(p *logdir.Partition, lost offsets.Span) time.Duration {
	s := p.Newest()
	if s == nil || s.TimeIndex == nil {
		return 0
	}
	file, size, err := s.TimeIndex.Open()
	if err != nil {
		return 0 // the check of the index reports that
	}
	defer file.Close()
	index := indexfile.NewTimeReader(file, size, s.BaseOffset)
	first, firstErr := index.Entry(slotsUpTo(index, lost.First-1))
	last, lastErr := index.Entry(max(0, slotsUpTo(index, lost.Last)-1))
	isOfLostRecord := func(e indexfile.TimeEntry) bool { return e.Timestamp > 0 && lost.Has(e.Offset) }
	if firstErr != nil || lastErr != nil || !isOfLostRecord(first) || !isOfLostRecord(last) {
		return 0
	}
	return time.UnixMilli(last.Timestamp).Sub(time.UnixMilli(first.Timestamp))
}

// slotsUpTo counts the entries at or below an offset. It bisects, because most of the file is preallocated zeros.
func slotsUpTo(index *indexfile.TimeReader, offset int64) int {
	return sort.Search(index.Slots(), func(slot int) bool {
		e, err := index.Entry(slot)
		return err != nil || e.Timestamp == 0 || e.Offset > offset
	})
}
