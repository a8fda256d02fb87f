package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// Rehearse has package replay check a target before it is written, so that a refusal already shows in the
// plan. That reads the copies again, so it skips the simple cases: a partition with a single copy, an empty
// target, and an uncompacted log whose new segments have no holes. Every target is checked from its files
// anyway, once they are written.
func (l *Log) Rehearse(ctx context.Context) error {
	if err := replay.CheckOthers(len(l.availableOthers())); err != nil {
		return fmt.Errorf("%s: %w", l.Replica.Path, err)
	}
	t := l.Target
	plainFill := !l.Partition.Compacted() && l.writtenHoles() == nil && t.Omitted == nil
	if plainFill || len(l.Partition.Replicas) == 1 || len(t.Pieces) == 0 {
		return nil
	}
	from := func(offset int64) iter.Seq2[*recordbatch.Batch, error] {
		return l.batchesOf(ctx, t.Between(offset, math.MaxInt64))
	}
	planned := &replay.Planned{Start: t.Start(), From: from}
	l.passed = replay.Passed{} // forget what an earlier replay has verified, because the plan may have changed
	err := l.Verify(ctx, replay.Copy{Path: l.Replica.Path, Planned: planned, CleanedTo: t.CleanerOffset()})
	// If the record keys don't fit into memory, the plan still passes, because --apply checks them with a scratch file.
	l.KeysUnchecked = errors.Is(err, replay.ErrTooManyKeys)
	if l.KeysUnchecked {
		return nil
	}
	return err
}

// Verify has package replay check result, which are the batches or the files of the new log. The error may be a
// *Refusal.
func (l *Log) Verify(ctx context.Context, result replay.Copy) error {
	err := replay.Check(ctx, l.Replay(result))
	if why, refused := errors.AsType[*replay.Refusal](err); refused {
		return &Refusal{Kind: decision.CheckFailed, Reason: why.Error(), Replayed: why}
	}
	return err
}

// Replay describes the repair for package replay. That package is told what the plan gives up and what the operator
// has decided, but nothing of how the result was made.
func (l *Log) Replay(result replay.Copy) replay.Repair {
	repair := replay.Repair{
		Result: result, Before: inputOf(l.Partition, l.Replica), Compacted: l.Partition.Compacted(),
		LogStart: max(l.Partition.Verdict.Start, l.Terms.Remote.Begin), Reach: l.reach(), Decided: make(map[int64]replay.Outcome),
		DeletedBelow: l.Partition.Verdict.LogStart,
		// The copy named by --prefer overrules the others from this offset on, which is normally 0. But if that copy is
		// compacted and has lost 400-499, everything below 500 may come from another copy, and the offset is 500.
		PreferredFrom: l.Target.BaseFrom,
		Scratch:       l.Terms.Scratch,
		// If the target has passed before it was written, the check of its files needn't compare the keys again.
		Passed: &l.passed,
	}
	for _, o := range l.availableOthers() {
		repair.Others = append(repair.Others, inputOf(l.Partition, o))
	}
	repair.Changes = l.InQuestion()
	repair.GivenUp = l.givenUp()
	// Pass on the planned outcome of each transaction whose marker may be lost: it stays open until the
	// operator decides, or it gets one of the new markers.
	for _, u := range l.Terms.OpenTransactions {
		repair.Decided[u.FirstOffset] = replay.Open
	}
	if abandoned := l.Replica.Abandoned(); abandoned != nil {
		for _, t := range abandoned.Pending {
			repair.Decided[t.FirstOffset] = replay.Open
		}
	}
	for _, m := range l.Markers {
		repair.Decided[m.FirstOffset] = replay.Aborted
		if m.Outcome == salvage.Commit {
			repair.Decided[m.FirstOffset] = replay.Committed
		}
	}
	return repair
}

// availableOthers returns the other copies whose files are on this machine.
func (l *Log) availableOthers() []*survey.Replica {
	return l.Partition.Where(func(o *survey.Replica) bool { return o != l.Replica && cmp.Or(o.Listing, o.FetchedFiles) != nil })
}

// givenUp returns the offsets that the new log of a replica lacks on purpose, so that package replay doesn't
// refuse it for them.
func (l *Log) givenUp() (givenUp offsets.Spans) {
	for _, span := range Losses(l) {
		// A negative Last stands for a lost end of unknown length. It isn't passed on as given up, because
		// nothing shows that it had records or a marker. A transaction before it must stay open if every copy
		// has it open.
		if unknownEnd := span.Last < 0; !unknownEnd {
			givenUp = append(givenUp, span)
		}
	}
	// The operator may have accepted a hole in the replica that will lead, while this one is out of sync and still has records
	// there. For example, the hole is 3-6, and it has offsets 0-5, of which 3-5 may never have been committed. The
	// repair then drops 3-5, so that the replicas agree. Dropped records count as given up where the target has
	// nothing in their place: in the hole, and after its end.
	if l.Terms.RecordsInAcceptedHoles(l.Replica) != nil {
		unreplaced := l.Terms.AcceptedHoles.Plus(verdict.Onward(l.Target.End))
		givenUp = givenUp.Plus(l.Target.Dropped.Intersect(unreplaced))
	}
	// The lost end of the log may have had a transaction's marker. That end stays missing until the operator decides
	// whether the transaction was committed.
	if l.Terms.EndUndecided {
		givenUp = givenUp.Plus(verdict.Onward(l.Target.End))
	}
	return givenUp
}

// reach returns the offset that the new log must reach. A replica that may be elected needs all
// committed records, whereas a follower can fetch them.
func (l *Log) reach() int64 {
	if l.Replica.MayLead() {
		return l.Partition.Verdict.Committed
	}
	return 0
}

// inputOf describes a copy for package replay, which compares the result with it.
func inputOf(p *survey.Partition, r *survey.Replica) replay.Copy {
	input := replay.Copy{Path: r.Path}
	if files := cmp.Or(r.Listing, r.FetchedFiles); files != nil {
		input = replay.CopyOf(files)
	}
	// Lost offsets (Missing) may hide a tombstone or a transaction marker. Damaged batches that can be corrected to
	// match their checksums (Healed) can't.
	input.Missing, input.Healed = r.Missing, r.Healed()
	// The replay can't read segments that are only on another machine. They count as missing, so that it doesn't
	// take their absence as evidence that the copy has no records there.
	var remote []offsets.Span
	for _, s := range r.Segments {
		if r.RemoteSegments[s.Base] {
			remote = append(remote, offsets.Between(s.Base, s.End)...)
		}
	}
	input.Missing = input.Missing.Plus(remote)
	// --prefer also overrules the leader epochs of the other copies. For example, r lost the offsets 2-3, was elected,
	// and began a new epoch at 2. By that entry, the replay would refuse the preferred copy's 2-3 as diverged.
	if p.Preferred != nil && r != p.Preferred {
		input.Epochs = nil
	}
	mayHaveDiverged := func() bool { return min(r.DivergesAt, r.UnconfirmedFrom) < r.IntactEnd() }
	switch {
	case r == p.Preferred:
		input.Standing = replay.Preferred
	case r.Role == verdict.InSync:
		input.Standing = replay.InSync
	// The replay distrusts records that only a Behind copy has. A follower that merely lags must not count as one,
	// or it couldn't supply the records after the only in-sync replica has lost its disk.
	case r.Role == verdict.Follower && mayHaveDiverged():
		input.Standing = replay.Behind
	}
	return input
}
