package replay

import (
	"context"
	"errors"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Most repairs change little of a log, and where the result is the same as before, they can't have done harm. This file
// limits the check to the windows with changes (see package window). Within a window, the other copies are only read
// from the last batch that the result shares with the replica:
//
//	before   0.log  |  100 101 102  ?   104  |  105.log
//	result   same   |  100 101 102 103  104  |  same
//	other                      102 103  104     105        the batch after the window confirms its last offsets
//
// A window can only accept a result. After a refusal or any doubt, the whole logs decide.

var errNeedsWholeLogs = errors.New("the window can't be checked by itself")

// checkWindows returns nil if the result passes in each window, and is untouched elsewhere.
func checkWindows(ctx context.Context, r Repair) error {
	isPreferred := func(c Copy) bool { return c.Standing == Preferred }
	if r.Changes == nil || r.Changes.Covers(offsets.All) || slices.ContainsFunc(r.inputCopies(), isPreferred) {
		return errNeedsWholeLogs
	}
	changes := r.Changes.Plus(r.GivenUp).Plus(r.Before.Missing).Plus(r.Before.Healed)
	if r.Result.Planned == nil {
		if window.HasNewSnapshot(r.Before.Snapshots, r.Result.Snapshots) {
			return errNeedsWholeLogs
		}
		changes = changes.Plus(window.Changed(r.Before.Segments, r.Result.Segments, logdir.KindLog, logdir.KindTxnIndex))
	}
	for _, span := range window.Around(r.Before.Segments, changes) {
		if err := checkWindow(ctx, r, span); err != nil {
			return err
		}
	}
	return nil
}

func checkWindow(ctx context.Context, r Repair, span offsets.Span) error {
	mayBeCompacted := r.Compacted
	r.Compacted = false // compaction excuses nothing within a window
	shared, err := readShared(ctx, r, span)
	if err != nil {
		return err
	}
	r.Result.part = shared.restOfResult
	r.Before.part = shared.restOfBefore
	rest := shared.restOfResult.Span
	r.Others = slices.Clone(r.Others)
	for i := range r.Others {
		r.Others[i].part = &part{Span: rest}
	}
	t, err := newChecker(ctx, r)
	if err != nil {
		return err
	}
	if err := t.surveyInputs(ctx); err != nil {
		return err
	}
	if slices.ContainsFunc(t.logs(), func(l *log) bool { return !t.partSuffices(l, rest) }) {
		return errNeedsWholeLogs
	}
	if mayBeCompacted {
		if err := t.checkUncompacted(ctx, rest); err != nil {
			return err
		}
	}
	return t.compare(ctx, shared.open)
}

// partSuffices reports whether the rules give the same answer for a part of a log as for all of it.
func (t *checker) partSuffices(l *log, read offsets.Span) bool {
	// The batches outside the part may show which offset or epoch is the damaged one.
	if len(l.misplaced) > 0 || len(l.replaced) > 0 || l.hasStrayEpochs {
		return false
	}
	if l == t.result {
		return true
	}
	// The rule for replicas that are out of sync compares the real ends of the logs.
	if l.Standing == Behind && read.Last != offsets.All.Last {
		return false
	}
	if len(l.Segments) == 0 || l.Segments[0].BaseOffset >= read.First {
		return true // it has nothing before the part
	}
	// Logs with the same leader epoch at an offset have the same history up to there.
	border := min(read.First, l.end-1)
	own, known := l.checkpointedEpochAt(border)
	ofReplica, knownOfReplica := t.beforeRepair.checkpointedEpochAt(border)
	return known && knownOfReplica && own == ofReplica
}

func (l *log) checkpointedEpochAt(offset int64) (epoch int32, known bool) {
	later := sort.Search(len(l.Epochs), func(i int) bool { return l.Epochs[i].StartOffset > offset })
	if later == 0 {
		return 0, false
	}
	return l.Epochs[later-1].Epoch, true
}

// checkUncompacted returns nil if the keys of a compacted log needn't be compared. That is so if the result only changes
// at its end, where no cleaner has been, and has a record for each offset there that isn't given up. It then can't lack
// a tombstone or a latest value, and its cleaner will apply all that it has gained.
func (t *checker) checkUncompacted(ctx context.Context, changed offsets.Span) error {
	wasCleaned := func(l *log) bool { return l.CleanedTo > changed.First }
	raisesCleanerOffset := t.result.CleanedTo > t.beforeRepair.CleanedTo
	if changed.Last != offsets.All.Last || raisesCleanerOffset || slices.ContainsFunc(t.inputs, wasCleaned) {
		return errNeedsWholeLogs
	}
	next := changed.First
	for b, err := range t.result.batches(ctx) {
		if err != nil {
			return err
		}
		if wasRewritten(b) || offsets.Between(next, b.first).Minus(t.GivenUp) != nil {
			return errNeedsWholeLogs
		}
		next = b.last + 1
	}
	if offsets.Between(next, t.result.end).Minus(t.GivenUp) != nil {
		return errNeedsWholeLogs
	}
	return nil
}

// openAt returns the transactions that were open before one of the replica's segments, by producer.
func openAt(before Copy, base int64) (map[int64]transaction, error) {
	open := map[int64]transaction{}
	if base == offsets.All.First {
		return open, nil
	}
	producers, ok := window.ProducersAt(before.Segments, base)
	if !ok {
		return nil, errNeedsWholeLogs
	}
	for _, p := range producers {
		if p.InTransaction() {
			open[p.ProducerID] = transaction{first: p.CurrentTxnFirstOffset, last: max(p.CurrentTxnFirstOffset, p.LastOffset)}
		}
	}
	return open, nil
}

// checkStillOpenAt returns nil if each transaction that the result leaves open at the end of a window was open there
// before the damage too. The untouched segments then end it as they always did.
func (t *checker) checkStillOpenAt(end int64) error {
	if len(t.result.ledger.open) == 0 {
		return nil
	}
	original, err := openAt(t.Before, end)
	if err != nil {
		return err
	}
	for producer, now := range t.result.ledger.open {
		_, isDecided := t.Decided[now.first]
		if then, wasOpen := original[producer]; isDecided || !wasOpen || then.first != now.first {
			return errNeedsWholeLogs
		}
	}
	return nil
}
