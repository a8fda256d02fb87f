package sanity

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The .txnindex of a segment also describes transactions that began in earlier segments. A producer snapshot lists
// them, but brokers before 2.8 keep few snapshots, and the log cleaner may have removed their records since. The check
// of a single segment then reads the logs before it.

// Limits of that reading, so that a command which checks each segment of a partition by itself stays linear. The
// segment directly before is read whatever its size.
const (
	mostEarlierSegments = 16
	mostEarlierBytes    = 16 << 20
)

// earlierLogs returns the segments that lead up to one, without their indexes.
func earlierLogs(listing *logdir.Partition, segment *logdir.Segment) []logdir.Segment {
	if segment.Log == nil || segment.Log.ParsedName.Suffix != logdir.NoSuffix {
		return nil
	}
	end, found := listing.FindSegment(segment.BaseOffset)
	if !found {
		return nil
	}
	first := end
	var bytes int64
	for ; first > 0 && end-first < mostEarlierSegments; first-- {
		previous := listing.Segments[first-1].Log
		if previous == nil || listing.OverlapsPrevious(listing.Segments[first].BaseOffset) {
			break
		}
		bytes += previous.Size
		if first < end && bytes > mostEarlierBytes {
			break
		}
	}
	var logs []logdir.Segment
	for _, s := range listing.Segments[first:end] {
		logs = append(logs, logdir.Segment{BaseOffset: s.BaseOffset, Log: s.Log, Snapshot: s.Snapshot})
	}
	return logs
}

// newCheckAfterEarlierLogs returns a check that has followed the producers through the logs before a segment, and
// has no findings about those logs. It returns nil if there are none, or if they are damaged.
func (s checkSetup) newCheckAfterEarlierLogs(segment *logdir.Segment) *partitionCheck {
	logs := earlierLogs(s.listing, segment)
	if len(logs) == 0 {
		return nil
	}
	p := s.newCheck()
	p.begin(&logs[0])
	for i := range logs {
		p.segment(&logs[i], p.listing.NextBaseOffset(logs[i].BaseOffset))
	}
	if sawEveryBatch := p.distrust.partition&^(compacted|startUnread) == 0; !sawEveryBatch {
		return nil
	}
	p.report = &report{}
	p.epochs.last = -1 // without the checkpoint, a wrong epoch in those logs would be blamed on the segment
	return p
}
