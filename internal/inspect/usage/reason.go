package usage

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/broker/retention"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// log is a partition in use, with everything that decides how long its segments are
// kept.
type log struct {
	policy
	segments []segment
	cleaned  int64 // offset up to which the log was cleaned
	unstable int64 // first offset of the oldest open transaction, endOfLog without one
	now      time.Time
}

// dueOf returns how many segments a retention pass deletes if the log has only the first n.
func (l *log) dueOf(n int, limits retention.Limits, at time.Time) int {
	segments := make([]retention.Segment, n)
	for i, g := range l.segments[:n] {
		segments[i] = retention.Segment{End: g.end, Size: g.size, Largest: g.largest}
	}
	return retention.Due(segments, limits, at)
}

// reasons returns the reason why each segment is still there, and marks those that are only
// due by the broker's settings.
func (l *log) reasons() []Reason {
	due := l.dueOf(len(l.segments), l.limits, l.now)
	for i := l.dueOf(len(l.segments), l.ownLimits(), l.now); i < due; i++ {
		l.segments[i].inherited = true
	}
	// One record with a time in the future keeps its segment and all later ones.
	ahead := due < len(l.segments) && l.limits.Ms >= 0 && l.segments[due].largest > l.now.UnixMilli()
	reasons := make([]Reason, len(l.segments))
	for i := range l.segments {
		switch {
		case i < due:
			reasons[i] = Due
		case i == len(l.segments)-1:
			reasons[i] = ActiveSegment
		case l.compact:
			reasons[i] = l.cleaning(i)
		case !l.delete && !l.unknown:
			reasons[i] = Forever
		case l.config.Remote.Value || l.unknown:
			reasons[i] = RetentionUnknown
		case ahead && (i == due || l.limits.Expired(l.segments[i].largest, l.now)):
			reasons[i] = FutureTimestamp
		case !l.config.RetentionMs.Known && !l.assumed:
			reasons[i] = RetentionUnknown
		case l.limits.Ms < 0 && l.limits.Bytes < 0:
			reasons[i] = Forever
		default:
			reasons[i] = Retention
		}
	}
	return reasons
}

// cleaning returns the reason for the state of a segment in a compacted topic.
func (l *log) cleaning(i int) Reason {
	s := &l.segments[i]
	switch {
	case s.end <= l.cleaned:
		return Compacted
	case s.end > l.unstable:
		return OpenTransaction // LogCleanerManager.cleanableOffsets
	case l.now.Sub(s.Log.ModTime) > 24*time.Hour:
		return CleanerBehind
	}
	return NotCleanedYet
}

// firstUnstable returns the first offset of the oldest open transaction, endOfLog
// if there is none. The newest producer snapshot contains those that were open at
// the last roll or stop. For markers after it, only headers are read.
func firstUnstable(p *logdir.Partition) (int64, error) {
	if len(p.Snapshots) == 0 {
		return endOfLog, nil
	}
	newest := p.Snapshots[len(p.Snapshots)-1]
	snapshot := logdir.Parse(&newest, statefile.ReadProducerSnapshot)
	if !snapshot.OK() {
		return endOfLog, snapshot.Unread()
	}
	open := slices.DeleteFunc(snapshot.Value.Entries, func(e statefile.ProducerEntry) bool { return !e.InTransaction() })
	logs := p.Logs()
	for i := range logs {
		if len(open) > 0 && (i+1 == len(logs) || logs[i+1].File.BaseOffset > newest.File.BaseOffset) {
			err := headers(&logs[i], endOfLog, func(b *recordbatch.Batch) {
				if b.IsControl() && b.BaseOffset() >= newest.File.BaseOffset {
					open = slices.DeleteFunc(open, func(e statefile.ProducerEntry) bool { return e.ProducerID == b.ProducerID })
				}
			})
			if err != nil {
				return endOfLog, err
			}
		}
	}
	first := int64(endOfLog)
	for i := range open {
		first = min(first, open[i].CurrentTxnFirstOffset)
	}
	return first, nil
}
