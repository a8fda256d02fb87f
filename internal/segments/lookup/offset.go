package lookup

import (
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the log's search for an offset.

// byOffset finds the first record at or after the target offset, as a broker does for a fetch. It begins
// in the segment that should have the offset, and continues in later ones, because compaction may have
// removed the record. If there is no such record, the result says why.
func (l *lookup) byOffset() error {
	p, target := l.partition, l.result.Target.Offset
	i := p.floor(target) // the last segment whose base offset isn't above target
	if target < p.LogStart || i < 0 {
		l.result.Why = BeforeStart
		return nil
	}
	end := p.Segments[len(p.Segments)-1].BaseOffset
	for ; i < len(p.Segments); i++ {
		last, err := l.walkOffset(&p.Segments[i], target)
		if err != nil || l.result.Found != nil {
			return err
		}
		end = max(end, last+1)
	}
	l.result.LogEnd = end
	switch {
	case target == end:
		l.result.Why = AtEnd
	case target > end:
		l.result.Why = PastEnd
	default:
		// All records from the target to the log end were deleted.
		l.result.Why = NothingLeft
	}
	return nil
}

// walkOffset searches one segment and adds the walk to the result. It returns the
// last offset that it read.
func (l *lookup) walkOffset(s *logdir.Segment, target int64) (last int64, err error) {
	f, err := l.openSegment(s)
	if err != nil {
		return 0, err
	}
	w := Walk{Segment: s, LogSize: f.size, FromOffset: target}
	w.Offset = l.searchOffset(target)                    // the result of the search in the .index
	w.StartPosition = l.startPosition(&w.Offset, target) // 0 if the search found no entry, or a wrong one
	last = s.BaseOffset - 1
	reaches := func(step *logcheck.Step) bool {
		reached := lastOffsetOf(step)
		last = max(last, reached)
		return min(reached, step.Batch.LastOffset()) >= target
	}
	err = l.scan(&w, reaches, func(r *recordbatch.Record) bool { return r.Offset >= target })
	l.result.Walks = append(l.result.Walks, w)
	return last, err
}
