package evidence

import (
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
)

// Proving that records are lost takes the cluster's metadata and the end of every log. The
// functions in this file are much cheaper, and tell a command that reads single segments whether
// there is any reason to ask for that proof. They don't know whether compaction or retention
// explains a gap.

// GapsAround returns the offsets that may be lost next to one .log, which has the base offset base. end is the
// offset after its last batch. The gap between two logs is returned for the earlier one, so only the first log
// can have a gap before it. A gap after the last log has no known end, and reaches to offsets.All.Last.
func GapsAround(p *logdir.Partition, base, end int64) (gaps []offsets.Span) {
	if isFirstLog := base == p.NextBaseOffset(-1); isFirstLog && beganBefore(p, base) {
		gaps = append(gaps, offsets.Span{First: 0, Last: base - 1})
	}
	switch next := p.NextBaseOffset(base); {
	case next > end:
		gaps = append(gaps, offsets.Span{First: end, Last: next - 1})
	case next < 0 && HasReached(p, end):
		gaps = append(gaps, offsets.Span{First: end, Last: offsets.All.Last})
	}
	return gaps
}

// beganBefore reports whether an index file or a leader epoch begins before the first .log. That suggests a
// loss, because retention removes both together with a log. p.Segments includes segments that have only indexes.
func beganBefore(p *logdir.Partition, firstBase int64) bool {
	if firstBase <= 0 {
		return false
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
	if s.Log == nil {
		return true
	}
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
