package draft

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/sanity"
)

// toCheck returns the offsets that the sanity check of the draft must read. It compares the files with those of the
// replica, instead of believing that only the planned ones have changed.
func (d *draft) toCheck(ctx context.Context, s *store.Store, result *logdir.Partition) offsets.Spans {
	before := d.r.Seen.Listing
	if d.checksWholeLog || window.HasNewSnapshot(before.Snapshots, result.Snapshots) || d.givesUpRecordsOf(result.Snapshots) {
		return window.Whole()
	}
	wanted := d.r.InQuestion().
		Plus(window.Changed(before.Segments, result.Segments, logdir.SegmentKinds...)).
		Plus(changedEpochs(before.ValidEpochs(), result.ValidEpochs()))
	// The first check couldn't follow the transactions past the damage, so it hasn't verified the later .txnindex files.
	if d.r.Rewritten && d.r.Seen.Transactional && wanted != nil {
		wanted = window.From(d.firstUnverified(window.Around(result.Segments, wanted)[0].First))
	}
	_, untouched := window.Split(result.Segments, wanted)
	var suspects []offsets.Span
	for _, segment := range sanity.In(s).Suspects(ctx, result, untouched) {
		suspects = append(suspects, window.At(segment.BaseOffset))
	}
	return wanted.Plus(suspects)
}

// firstUnverified returns the offset from which to check a transactional log whose first window begins at a snapshot.
// Damage can hide that this snapshot is stale, which only the segment before it shows. A lost end only hides whether
// the oldest open transaction is really open.
func (d *draft) firstUnverified(windowStart int64) int64 {
	if !d.r.Seen.LostEnd() {
		return max(1, windowStart) - 1
	}
	if first, isOpen := d.r.Seen.CheckResult.FirstOpenOffset(); isOpen {
		return min(windowStart, first)
	}
	return windowStart
}

// givesUpRecordsOf reports whether a producer snapshot may name records that the new log lacks.
func (d *draft) givesUpRecordsOf(snapshots []logdir.Entry) bool {
	if !d.r.Rewritten {
		return false
	}
	lost := rewrite.Losses(d.r.Log)
	return lost != nil && slices.ContainsFunc(snapshots, func(e logdir.Entry) bool { return e.ParsedName.BaseOffset > lost[0].First })
}

// changedEpochs returns the offsets to which two versions of leader-epoch-checkpoint may give different epochs.
func changedEpochs(before, after []statefile.EpochEntry) (changed offsets.Spans) {
	for len(before) > 0 && len(after) > 0 && before[0] == after[0] {
		before = before[1:]
		after = after[1:]
	}
	if len(before) > 0 {
		changed = window.From(before[0].StartOffset)
	}
	if len(after) > 0 {
		changed = changed.Plus(window.From(after[0].StartOffset))
	}
	return changed
}
