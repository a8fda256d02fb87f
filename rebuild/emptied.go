package rebuild

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A roll, a purge or compaction can leave a log of 0 bytes, whose indexes are empty too. But if such a log has lost records,
// empty indexes do harm. The broker then takes the file's date for its largest timestamp, so that lookups by time end there.
// In the newest segment, it also reuses the lost offsets, where the old indexes make it refuse writes.

// isEmptied reports whether a log is empty because it has lost records, and then sets plan.Lost. The end that a crash has
// taken doesn't count, because startup replaces those indexes anyway.
func (run *partitionRun) isEmptied(plan *Plan) bool {
	if plan.LogBytes > 0 || plan.LostEnd || run.options.skipsOldChecks() {
		return false
	}
	firstLive := max(plan.BaseOffset, run.known.LogStart.DeletedBelow())
	// The check of the old indexes has already looked for a loss if they have entries.
	if plan.Lost == nil && run.shouldHaveOffset(plan.BaseOffset, firstLive) {
		plan.Lost = run.lostIn(plan.BaseOffset)
	}
	return len(plan.Lost) > 0 && plan.Lost[0].Offset <= firstLive
}

// shouldHaveOffset reports whether the names of the files or the recovery point suggest that a segment had an offset. It
// saves an intact partition the search for losses, which reads the end of every log.
func (run *partitionRun) shouldHaveOffset(base, offset int64) bool {
	p := run.partition
	next := p.NextBaseOffset(base)
	if next < 0 {
		return offset < logcheck.VotesOf(p, logdir.KindProducerSnapshot, logdir.KindRecoveryPoints).Reach()
	}
	return offset < next && !run.store.Compaction(p).Possible()
}

// keepIndexesOfEmptiedLog takes all new indexes out of a plan. Options.Prefix changes nothing, because no part of the log is left.
func (run *partitionRun) keepIndexesOfEmptiedLog(plan *Plan) {
	const why = "it is empty but had records, so its indexes were left unchanged"
	needsNewIndex := plan.Err != nil || slices.ContainsFunc(plan.Files, plan.hasFaultOfItsOwn)
	plan.Files = nil
	if run.options.OnlyDamaged && !needsNewIndex {
		plan.Spared = true
		plan.Notes = append(plan.Notes, "the log is damaged: "+why)
		return
	}
	plan.Err = errors.Join(plan.Err, fmt.Errorf("%s: %w: %s", plan.Log, ErrDamaged, why))
}

// hasFaultOfItsOwn reports whether more is wrong with an old index than that its entries are past the end of the log.
func (plan *Plan) hasFaultOfItsOwn(x Index) bool {
	return x.Damaged && slices.ContainsFunc(plan.Findings, func(f finding.Finding) bool {
		isPastLog := f.Code == finding.IndexBeyondLog || f.Code == finding.TimeIndexOffsetOutOfRange
		return x.isDamagedBy(f) && !isPastLog
	})
}

// noteUndatedSegment names the risk of emptying the .timeindex of a closed, empty log. That damaged file may have been the only
// proof of a loss.
func (run *partitionRun) noteUndatedSegment(plan *Plan) {
	dropsTimes := func(x Index) bool {
		return x.Kind == indexfile.Time && run.options.mayWrite(&x) && x.Before != nil && x.Before.Entries > 0
	}
	if plan.LogBytes > 0 || !slices.ContainsFunc(plan.Files, dropsTimes) {
		return
	}
	if hasLiveOffsets := run.known.LogStart.DeletedBelow() < run.partition.NextBaseOffset(plan.BaseOffset); hasLiveOffsets {
		plan.Notes = append(plan.Notes, "the log is empty, so with the new .timeindex a broker goes by the date of the file. "+
			"If something other than compaction has emptied it, lookups by time can miss later segments")
	}
}
