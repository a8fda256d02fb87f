package evidence

import (
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Proving that records are lost takes the cluster's metadata and the end of every log. The
// functions in this file are much cheaper, and tell a command that reads single segments whether
// there is any reason to ask for that proof. They don't know whether compaction or retention
// explains a gap.

// GapBefore returns the offsets before the log with a base offset, if that is the first one, and something suggests that
// there were others.
func GapBefore(p *logdir.Partition, base int64) (gap offsets.Span, exists bool) {
	isFirstLog := base == p.NextBaseOffset(-1)
	return offsets.Span{First: 0, Last: base - 1}, isFirstLog && beganBefore(p, base)
}

// GapAfter returns the offsets that may be missing after the log with a base offset. end is the offset after its last batch.
func GapAfter(p *logdir.Partition, base, end int64) (gap offsets.Span, exists bool) {
	if next := p.NextBaseOffset(base); next >= 0 {
		return offsets.Span{First: end, Last: next - 1}, next > end
	}
	return offsets.Span{First: end, Last: offsets.All.Last}, HasReached(p, end)
}

// IsLeftByCleaner reports whether the gap after a segment can't be a proved loss, because the cleaner has passed it, and no
// file of a segment reaches into it.
func IsLeftByCleaner(p *logdir.Partition, s *logdir.Segment, gap offsets.Span, c Compaction) bool {
	i, _ := p.FindSegment(s.BaseOffset)
	isBeforeLog := i+1 < len(p.Segments) && p.Segments[i+1].Log != nil // and not before the indexes of a missing one
	wasCleaned := c.Policy != PolicyDelete && !p.ParsedName.IsMetadata() && gap.Last < c.Reach()
	return wasCleaned && isBeforeLog && s.Log.Size > 0 && s.Manifest == nil && !indexReaches(s, gap.First)
}

// beganBefore reports whether an index file or a leader epoch begins before the first .log. That suggests a
// loss, because retention removes both together with a log. p.Segments includes segments that have only indexes.
// The metadata log begins at 0, unless a snapshot has replaced its first records.
func beganBefore(p *logdir.Partition, firstBase int64) bool {
	if firstBase <= 0 {
		return false
	}
	if p.ParsedName.IsMetadata() {
		return coveredBySnapshots(p) < firstBase
	}
	epochs := p.ValidEpochs()
	hasOlderEpoch := len(epochs) > 0 && epochs[0].StartOffset < firstBase
	return hasOlderEpoch || p.Segments[0].BaseOffset < firstBase
}

// HasReached reports whether any file suggests that a record was once written at an offset.
func HasReached(p *logdir.Partition, offset int64) bool {
	// A .log begins after the offset.
	if p.NextBaseOffset(offset) >= 0 {
		return true
	}
	// Beside a running broker, the other files may be newer than the log that the caller has read.
	if p.Locked() {
		return p.Newest() != nil && p.Newest().LacksIndexedBatch()
	}
	votes := logcheck.VotesOf(p, logdir.KindHighWatermarks, logdir.KindRecoveryPoints, logdir.KindProducerSnapshot, logdir.KindLeaderEpochCheckpoint)
	return offset < votes.Reach() || newestIndexReaches(p, offset)
}

// newestIndexReaches reports whether the newest segment may have an index entry at or after an offset.
func newestIndexReaches(p *logdir.Partition, offset int64) bool {
	if len(p.Segments) == 0 {
		return false
	}
	s := &p.Segments[len(p.Segments)-1]
	// Indexes without their .log are reason enough to suspect a loss.
	return s.Log == nil || indexReaches(s, offset)
}

// indexReaches reports whether a segment has an index entry at or after an offset.
func indexReaches(s *logdir.Segment, offset int64) bool {
	// Read only the last slot of each index. In a trimmed index it has the highest offset. In a preallocated index it
	// is zero and is ignored, because such an index doesn't count as proof.
	last := logdir.Parse(s.Index, func(r io.ReaderAt, size int64) (indexfile.OffsetEntry, error) {
		entries := indexfile.NewOffsetReader(r, size, s.BaseOffset)
		return entries.Entry(entries.Slots() - 1)
	}).Value
	if last.Position > 0 && last.Offset >= offset {
		return true
	}
	lastTimed := logdir.Parse(s.TimeIndex, func(r io.ReaderAt, size int64) (indexfile.TimeEntry, error) {
		entries := indexfile.NewTimeReader(r, size, s.BaseOffset)
		return entries.Entry(entries.Slots() - 1)
	}).Value
	return lastTimed.Timestamp > 0 && lastTimed.Offset >= offset
}

// ListedWithoutDirectory returns the chosen partitions that have no directory in a log dir, although one of its
// checkpoints has an offset above 0 for them.
func ListedWithoutDirectory(d *logdir.Dir, filter logdir.Filter) (names []logdir.PartitionDir) {
	seen := map[logdir.PartitionDir]bool{}
	for _, kind := range []logdir.Kind{logdir.KindHighWatermarks, logdir.KindRecoveryPoints} {
		for _, e := range d.Checkpoint(kind).Value.Sorted() {
			name := logdir.PartitionDir{Topic: e.Topic, Partition: e.Partition, Canonical: true}
			isValid := e.Partition >= 0 && logdir.CheckTopic(e.Topic) == nil
			if isValid && e.Offset > 0 && !seen[name] && filter.Match(name) && !hosts(d, name) {
				seen[name] = true
				names = append(names, name)
			}
		}
	}
	return names
}
