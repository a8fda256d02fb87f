package usage

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/recordbatch"
)

// log is a partition in use, with everything that decides how long its segments are
// kept.
type log struct {
	policy
	segments      []segment
	cleanedTo     int64 // offset up to which the log was compacted
	firstUnstable int64 // first offset of the oldest open transaction, endOfLog without one
	now           time.Time
}

// countDue returns how many segments a retention pass deletes if the log has only the first n.
func (l *log) countDue(n int, limits retention.Limits, at time.Time) int {
	segments := make([]retention.Segment, n)
	for i, g := range l.segments[:n] {
		segments[i] = retention.Segment{End: g.end, Size: g.size, Largest: g.largest}
	}
	return retention.Due(segments, limits, at)
}

// reasons returns the reason why each segment is still there, and marks the segments that have only
// expired by settings that the topic inherits from the broker. Deleting those is only safe if the broker really uses
// the settings that kafsck has found.
func (l *log) reasons() []Reason {
	due := l.countDue(len(l.segments), l.limits, l.now)
	dueByTopicSettings := l.countDue(len(l.segments), l.ownLimits(), l.now)
	for i := dueByTopicSettings; i < due; i++ {
		l.segments[i].inherited = true
	}
	// One record with a time in the future keeps its segment and all later ones.
	blockedByFuture := due < len(l.segments) && l.limits.Ms >= 0 && l.segments[due].largest > l.now.UnixMilli()
	reasons := make([]Reason, len(l.segments))
	for i := range l.segments {
		switch {
		case i < due:
			reasons[i] = Due
		case i == len(l.segments)-1:
			reasons[i] = ActiveSegment
		case l.compact:
			reasons[i] = l.compactionReason(i)
		case !l.delete && !l.policyUnknown: // cleanup.policy is empty
			reasons[i] = Forever
		case l.config.RemoteStorage.Value || l.policyUnknown:
			reasons[i] = RetentionUnknown
		// This is the segment with the future time, or a later one that would otherwise have been deleted.
		case blockedByFuture && (i == due || l.limits.Expired(l.segments[i].largest, l.now)):
			reasons[i] = FutureTimestamp
		case !l.config.RetentionMs.Known:
			reasons[i] = RetentionUnknown
		case l.limits.Ms < 0 && l.limits.Bytes < 0:
			reasons[i] = Forever
		default:
			reasons[i] = Retention
		}
	}
	return reasons
}

// compactionReason returns why segment i of a compacted topic is still on the disk.
func (l *log) compactionReason(i int) Reason {
	s := &l.segments[i]
	switch {
	case s.end <= l.cleanedTo:
		return Compacted
	case s.end > l.firstUnstable:
		return OpenTransaction // LogCleanerManager.cleanableOffsets
	case l.now.Sub(s.Log.ModTime) > 24*time.Hour:
		return CleanerBehind
	}
	return NotCleanedYet
}

// firstUnstable returns the first offset of the oldest open transaction, endOfLog
// if there is none. The newest producer snapshot lists the transactions that were open at the
// last segment roll or shutdown. The batch headers after that snapshot show which of them have ended since.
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
		endsAfterSnapshot := i+1 == len(logs) || logs[i+1].ParsedName.BaseOffset > newest.ParsedName.BaseOffset
		if len(open) > 0 && endsAfterSnapshot {
			// Visit all batch headers of the log, up to any damage. A marker after the snapshot ends a
			// transaction.
			err := headers(&logs[i], endOfLog, func(b *recordbatch.Batch) {
				if b.IsControl() && b.BaseOffset() >= newest.ParsedName.BaseOffset {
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
