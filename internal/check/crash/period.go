package crash

import (
	"sort"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
)

// longestLostPeriod is the most that a crash is believed to take. The recovery point may be days old, but Linux writes
// a page back after about 30 seconds. The rest is a margin for slow disks, and for the clocks of producers.
const longestLostPeriod = 10 * time.Minute

// isLongLoss reports whether the .timeindex of a segment shows that its lost records were written over a longer period
// than a crash explains. The age of the last surviving record wouldn't show that, because it is high in any idle topic.
func isLongLoss(s *logdir.Segment, lost offsets.Span) bool {
	if s.TimeIndex == nil {
		return false
	}
	file, size, err := s.TimeIndex.Open()
	if err != nil {
		return false // the check of the index reports that
	}
	defer file.Close()
	index := indexfile.NewTimeReader(file, size, s.BaseOffset)
	first, firstErr := index.Entry(slotsBefore(index, lost.First))
	last, lastErr := index.Entry(max(0, slotsBefore(index, lost.Last+1)-1))
	isOfLostRecord := func(e indexfile.TimeEntry) bool { return e.Timestamp > 0 && lost.Has(e.Offset) }
	if firstErr != nil || lastErr != nil || !isOfLostRecord(first) || !isOfLostRecord(last) {
		return false
	}
	return last.Timestamp-first.Timestamp > longestLostPeriod.Milliseconds()
}

// slotsBefore counts the entries below an offset. It bisects, because most of the file is preallocated zeros.
func slotsBefore(index *indexfile.TimeReader, offset int64) int {
	return sort.Search(index.Slots(), func(slot int) bool {
		e, err := index.Entry(slot)
		return err != nil || e.Timestamp == 0 || e.Offset >= offset
	})
}
