package replay

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file checks that the repaired log (the result) gains no records that a former leader wrote and the
// partition later discarded. The result is compared with the inputs: the replica before the repair, the
// other replicas, and any backups. If the check fails, it returns a Refusal, whose Witness is the copy that
// contradicts the result.
//
// A log describes one of these copies, from the base offset of its first segment (start) to the offset after its last
// batch (end). Its divergedFrom starts at math.MaxInt64, and is lowered here to the offset from which all later checks
// ignore its batches.

// run is a series of batches of one leader epoch.
type run struct {
	epoch       int32
	first, last int64
	batches     int64
}

// addToRuns adds the next batch of the log. Old message formats have no leader epoch, and are skipped.
func (l *log) addToRuns(b extent) {
	if b.epoch < 0 {
		return
	}
	if n := len(l.runs); n > 0 && l.runs[n-1].epoch == b.epoch {
		l.runs[n-1].last = b.last
		l.runs[n-1].batches++
		return
	}
	l.runs = append(l.runs, run{b.epoch, b.first, b.last, 1})
}

// dropStrayEpochs discards leader epochs that are probably damaged, since no checksum covers them:
// the epoch of a single batch, or a checkpoint entry, that the rest of the copy contradicts. l.runs has the epochs
// of the batches, and l.Epochs the entries of leader-epoch-checkpoint.
func (l *log) dropStrayEpochs() {
	checkpointed := make(map[int32]bool, len(l.Epochs))
	for _, e := range l.Epochs {
		checkpointed[e.Epoch] = true
	}
	var runs []run
	for i, r := range l.runs {
		falls := len(runs) > 0 && r.epoch < runs[len(runs)-1].epoch
		if !falls && !l.hasStrayEpoch(i, checkpointed) {
			runs = append(runs, r)
		}
	}
	entries := len(l.runs) + len(l.Epochs)
	l.runs = runs
	// Drop each checkpoint entry that begins where the log still has batches of an earlier epoch.
	l.Epochs = slices.DeleteFunc(slices.Clone(l.Epochs), func(e statefile.EpochEntry) bool {
		earlier, found := l.runBelow(e.Epoch)
		return found && earlier.last >= e.StartOffset
	})
	l.hasStrayEpochs = len(l.runs)+len(l.Epochs) < entries
}

// runBelow returns the last run with a lower epoch. Without the stray ones, the runs rise in
// both epoch and offset.
func (l *log) runBelow(epoch int32) (r run, found bool) {
	i := sort.Search(len(l.runs), func(i int) bool { return l.runs[i].epoch >= epoch })
	if i == 0 {
		return run{}, false
	}
	return l.runs[i-1], true
}

// runAbove returns the first run with a higher epoch.
func (l *log) runAbove(epoch int32) (r run, found bool) {
	i := sort.Search(len(l.runs), func(i int) bool { return l.runs[i].epoch > epoch })
	if i == len(l.runs) {
		return run{}, false
	}
	return l.runs[i], true
}

// checkpointAbove returns the first entry of the checkpoint with a higher epoch.
func (l *log) checkpointAbove(epoch int32) (e statefile.EpochEntry, found bool) {
	i := sort.Search(len(l.Epochs), func(i int) bool { return l.Epochs[i].Epoch > epoch })
	if i == len(l.Epochs) {
		return e, false
	}
	return l.Epochs[i], true
}

// hasStrayEpoch reports whether a run is a single batch with too high an epoch: the next run
// has a lower one, or it is the last and the checkpoint doesn't know it.
func (l *log) hasStrayEpoch(i int, checkpointed map[int32]bool) bool {
	r := l.runs[i]
	if r.batches > 1 {
		return false
	}
	if i == len(l.runs)-1 {
		return len(l.Epochs) > 0 && !checkpointed[r.epoch]
	}
	next := l.runs[i+1]
	// If the epochs fall after r, the damaged epoch may belong to the next run instead. In runs with the epochs
	// 3, 9, 4 the stray one is 9, but in 3, 4, 1 it is 1.
	nextIsBelowPrevious := i > 0 && next.epoch < l.runs[i-1].epoch
	nextContradictsCheckpoint := next.batches == 1 && checkpointed[r.epoch] && !checkpointed[next.epoch]
	return next.epoch < r.epoch && !nextIsBelowPrevious && !nextContradictsCheckpoint
}

// latestEpoch returns the latest epoch that the copy knows of, or −1.
func (l *log) latestEpoch() int32 {
	latest := int32(-1)
	if n := len(l.runs); n > 0 {
		latest = l.runs[n-1].epoch
	}
	if n := len(l.Epochs); n > 0 {
		latest = max(latest, l.Epochs[n-1].Epoch)
	}
	return latest
}

// divergesAt returns the offset at which l diverges from the history of leader, or math.MaxInt64. It
// only compares offsets that have batches, because a follower of a compacted log records an epoch
// as starting at its first remaining batch. The leader itself only counts up to where it diverges
// from a more authoritative copy. It can be any input, not just the partition's current leader.
//
//	offset    0 1 2 3 4
//	leader    1 1 1 3 3    the digits are epochs
//	copy      1 1 1 1 .    diverges at 3, where a later epoch has begun
//	copy      1 1 2 . .    diverges at 2, where an earlier epoch went on
func (l *log) divergesAt(leader *log, logStart int64) int64 {
	at := int64(math.MaxInt64)
	for _, mine := range l.runsToCompare(leader, logStart) {
		// laterEpochAt notes that the leader begins a later epoch at start, unless it has diverged by then itself.
		laterEpochAt := func(start int64) {
			if start <= mine.last && start < leader.divergedFrom {
				at = min(at, max(start, mine.first))
			}
		}
		if later, found := leader.runAbove(mine.epoch); found {
			laterEpochAt(later.first)
		}
		// The leader's checkpoint can have an epoch in which nothing was written. That doesn't count against a replica
		// that may itself be elected, or that the operator has chosen with --prefer.
		mayBeElected := l.Standing == InSync || l.Standing == Preferred
		if later, found := leader.checkpointAbove(mine.epoch); found && !mayBeElected {
			laterEpochAt(later.StartOffset)
		}
		earlier, found := leader.runBelow(mine.epoch)
		if found && mine.first <= earlier.last && mine.first < leader.divergedFrom {
			at = min(at, mine.first)
		}
	}
	return at
}

// runsToCompare returns the runs that can show a divergence from leader. A leader forgets the epochs below the log start
// offset, so a follower never truncates there. If both have the same epoch at that offset, what precedes it doesn't count:
//
//	leader    1 1 3 3|3 3    | is the log start offset
//	copy      1 1 1 1|3 3    follows the leader
func (l *log) runsToCompare(leader *log, logStart int64) []run {
	if epoch := l.epochAt(logStart); epoch < 0 || epoch != leader.epochAt(logStart) {
		return l.runs
	}
	var runs []run
	for _, r := range l.runs {
		if r.last >= logStart {
			r.first = max(r.first, logStart)
			runs = append(runs, r)
		}
	}
	return runs
}

// epochAt returns the leader epoch of an offset according to the batches, or else to the checkpoint, or −1.
func (l *log) epochAt(offset int64) int32 {
	for _, r := range l.runs {
		if r.first <= offset && offset <= r.last {
			return r.epoch
		}
	}
	for _, e := range slices.Backward(l.Epochs) {
		if e.StartOffset <= offset {
			return e.Epoch
		}
	}
	return -1
}

// checkHistory finds the offset at which each copy diverges from the more authoritative copies. It
// refuses a result that gains diverged batches. Diverged batches that the replica already had may stay, because the
// broker truncates them as a follower.
func (t *checker) checkHistory(ctx context.Context) error {
	// Rank the copies by their Standing, from the highest value to the lowest:
	//
	//	Preferred  the operator's choice
	//	InSync     a replica that may be elected
	//	Behind     a replica that can't be elected
	//	Unknown    a backup, or any copy if there is no metadata; max makes it rank like Behind
	//
	// The later epoch wins a tie.
	ranked := slices.SortedStableFunc(slices.Values(t.inputs), func(a, b *log) int {
		return cmp.Or(cmp.Compare(max(b.Standing, Behind), max(a.Standing, Behind)), cmp.Compare(b.latestEpoch(), a.latestEpoch()))
	})
	for i, l := range ranked {
		for _, leader := range ranked[:i] {
			l.divergedFrom = min(l.divergedFrom, l.divergesAt(leader, t.LogStart))
		}
	}
	limit := int64(math.MaxInt64)
	divergesFrom := ranked[0]
	for _, leader := range ranked {
		if at := t.result.divergesAt(leader, t.LogStart); at < limit {
			limit = at
			divergesFrom = leader
		}
	}
	if err := t.checkTail(ctx, limit, divergesFrom); err != nil {
		return err
	}
	t.result.divergedFrom = limit
	if err := t.checkOutOfSyncRecords(ranked); err != nil {
		return err
	}
	if preferred := ranked[0]; preferred.Standing == Preferred {
		// Wherever the operator's preferred copy is intact, the other inputs prove nothing. The preference applies from
		// the offset PreferredFrom on. mayHideBatches are the offsets at which a copy is damaged.
		intact := offsets.Between(max(preferred.start, t.PreferredFrom), preferred.end).Minus(preferred.mayHideBatches)
		for _, l := range ranked[1:] {
			l.overruled = intact         // the offsets at which the preferred copy counts instead of l
			l.markMayHideBatches(intact) // as with damage, a record that l lacks there is no evidence of compaction
		}
	}
	return nil
}

// checkTail refuses a result that gains records in its diverged tail, which begins at the offset from. leader is
// the copy that it diverges from.
func (t *checker) checkTail(ctx context.Context, from int64, leader *log) error {
	if from >= t.result.end {
		return nil
	}
	// Compare with all batches that the replica had, even diverged ones. walk reads both logs side by side, and
	// each row has their batches that end at the same offset.
	before := *t.beforeRepair
	before.divergedFrom = math.MaxInt64
	return walk(ctx, []*log{t.result, &before}, func(s *row) error {
		b := s.batch(t.result)
		inTail := b != nil && b.first >= from
		// Empty batches add no records. Nor do the markers that a repair writes in place of lost ones.
		if !inTail || b.records == 0 || isSubstituteMarker(b) {
			return nil
		}
		if old := s.batch(&before); old != nil && old.CRC == b.CRC {
			return nil
		}
		return &Refusal{Kind: Superseded, Offset: b.first, Witness: leader.Path}
	})
}

// checkOutOfSyncRecords handles records that only out-of-sync replicas have, past the ends of all electable
// ones. These may never have been committed, so the result doesn't need them. It may only gain them
// if the electable replicas show that they have lost something there.
//
// For example, the in-sync replicas end intact at offset 100, and an out-of-sync one goes on to 120 in the same epoch.
// A result that gains the offsets 100 to 119 is refused, because an election may have discarded them.
func (t *checker) checkOutOfSyncRecords(ranked []*log) error {
	leader := ranked[0]
	// The rule needs in-sync replicas to compare with, and the operator's preferred copy overrules those.
	if leader.Standing != InSync {
		return nil
	}
	var provenEnd int64 // how far the log went, according to the copies that aren't out of sync
	inSyncEpoch := int32(-1)
	allInSyncEndDamaged := true
	anyInSyncHasBatches := false
	for _, l := range ranked {
		if l.Standing == InSync { // its checkpoint entry remains even if the directory is gone
			provenEnd = max(provenEnd, l.HighWatermark)
		}
		isEmpty := l.end == l.start
		if l.Standing == Behind || isEmpty {
			continue
		}
		provenEnd = max(provenEnd, l.endOrDivergence())
		if l.Standing == InSync {
			provenEnd = max(provenEnd, l.Missing.End()) // it once had the offsets that it is known to have lost
			inSyncEpoch = max(inSyncEpoch, l.latestEpoch())
			allInSyncEndDamaged = allInSyncEndDamaged && l.endsDamaged
			anyInSyncHasBatches = true
		}
	}
	for _, l := range ranked {
		if l.Standing != Behind {
			continue
		}
		// The replica's old records are no gain, and those below the log start are never served.
		firstUnproven := max(provenEnd, t.beforeRepair.end, t.LogStart)
		gainsUnproven := min(l.endOrDivergence(), t.result.endOrDivergence()) > firstUnproven
		// Every in-sync replica gets a committed record, so damage only explains the shorter logs if all of them end in
		// it. And if l has a later epoch than they do, they are the outdated ones, not l. An empty replica, as on a new
		// disk, lacks every epoch, and so shows nothing about these records.
		showsLoss := allInSyncEndDamaged || l.latestEpoch() > inSyncEpoch
		inSyncMayHaveLostThem := anyInSyncHasBatches && showsLoss
		// If the plan reports offsets from provenEnd on as lost, it already tells the operator that the log went
		// further than the in-sync replicas show. For example, the only one is gone, and the plan takes the offsets
		// 0-99 from l, and gives up everything from 100 on.
		planReportsLoss := t.planGivesUpAny(provenEnd, math.MaxInt64)
		if gainsUnproven && !inSyncMayHaveLostThem && !planReportsLoss {
			return &Refusal{Kind: Unproven, Offset: firstUnproven, Witness: leader.Path}
		}
		// Later checks must not require the result to have the rest of this copy.
		l.divergedFrom = min(l.divergedFrom, max(provenEnd, t.result.endOrDivergence()))
	}
	return nil
}
