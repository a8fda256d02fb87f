package logs

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// errOtherBase means that the base of a target has been rejected, so the targets have changed and must be planned again.
var errOtherBase = errors.New("the check refuses the compacted part of a copy")

// rehearse checks the targets of the replicas whose logs would change, and reports whether they may be written. It can
// return true although a question is pending, if that only concerns the lost end of the log.
func (pl *planner) rehearse(ctx context.Context, changed []*rewrite.Log) (mayWrite bool, err error) {
	waiting, err := pl.firstWithUndecidedTxn(ctx, changed)
	if err != nil || pl.partition.Pending != nil || waiting == nil {
		return err == nil && pl.partition.Pending == nil, err
	}
	questions := pl.ask.Transactions(ctx, waiting, pl.in.Coordinators)
	pl.work.Await(pl.partition, questions[0])
	pl.work.Ask(questions[1:]...)
	nothingElseToRepair := questions[0].IsAtLostEnd() && !slices.ContainsFunc(changed, (*rewrite.Log).NeedsRecords)
	if nothingElseToRepair || !waiting.OnlyEndIsUndecided() {
		return false, nil
	}
	// Only the lost end of the log is in question, so all else can be repaired. For example, a transaction begins at
	// offset 80, and all copies have lost everything from 90 on. The new targets end at 89 and leave the transaction
	// open. The question stays in the plan.
	asked := pl.partition.Pending
	pl.terms.EndUndecided = true
	pl.terms.OpenTransactions = waiting.Undecided
	pl.partition.Pending = nil
	for _, l := range changed {
		l.Target = pl.goal.target(l.Replica)
	}
	waiting, err = pl.firstWithUndecidedTxn(ctx, changed)
	mayWrite = err == nil && waiting == nil && pl.partition.Pending == nil
	pl.partition.Pending = cmp.Or(pl.partition.Pending, asked)
	return mayWrite, err
}

// askAhead finds the questions about transactions that would follow if the operator accepted a loss, so that one command can
// answer both. The plan only lists them if the loss is certain.
func (pl *planner) askAhead(ctx context.Context, loss *decision.Decision, changed []*rewrite.Log) error {
	isCertain := loss.Kind == decision.Lost && loss.AnswerFlags != nil
	offersLoss := isCertain || loss.IfOnlyBroker != nil
	if !offersLoss || !pl.seen.InDepth() || ask.Fetch(changed...) != nil {
		return nil
	}
	i := slices.IndexFunc(changed, func(l *rewrite.Log) bool { return l.Replica.Transactional })
	if i < 0 {
		return nil
	}
	trial := *changed[i]
	err := trial.FindMarkers(ctx, pl.in.Cluster.Store, pl.outcome)
	if _, refused := errors.AsType[*rewrite.Refusal](err); refused {
		return nil // the real rehearsal turns that into a decision
	}
	if err != nil || !trial.AwaitsOutcome() {
		return err
	}
	loss.FollowUps = pl.ask.AfterAcceptedLoss().Transactions(ctx, &trial, pl.in.Coordinators)
	if isCertain {
		pl.work.Ask(loss.FollowUps...)
	}
	return nil
}

// firstWithUndecidedTxn rehearses the logs in turn, and returns the first that waits for the outcome of a transaction,
// or nil. A refusal gives errOtherBase if another base can be tried. Otherwise it becomes the pending decision, without
// an error.
func (pl *planner) firstWithUndecidedTxn(ctx context.Context, changed []*rewrite.Log) (*rewrite.Log, error) {
	for _, l := range changed {
		waits, err := pl.rehearseOne(ctx, l)
		if why, refused := errors.AsType[*rewrite.Refusal](err); refused {
			if why.Replayed != nil && pl.goal.distrustSource(l, why.Replayed, changed) {
				return nil, errOtherBase
			}
			pl.work.Await(pl.partition, pl.ask.Refused(l.Replica, why))
			if why.Replayed == nil {
				return nil, nil
			}
			return nil, pl.offerOtherBase(ctx, pl.partition.Pending)
		}
		if waits || err != nil {
			return l, err
		}
	}
	return nil, nil
}

// rehearseOne reports whether a log waits for the outcome of a transaction. The error may be a *rewrite.Refusal.
func (pl *planner) rehearseOne(ctx context.Context, l *rewrite.Log) (waits bool, err error) {
	if err := l.Check(ctx); err != nil {
		return false, err
	}
	if err := l.FindMarkers(ctx, pl.in.Cluster.Store, pl.outcome); err != nil {
		return false, err
	}
	if l.AwaitsOutcome() {
		return true, nil
	}
	return false, l.Rehearse(ctx)
}

// outcome returns how a transaction ended according to the operator, or "".
func (pl *planner) outcome(t salvage.Transaction) (chosen salvage.Outcome) {
	id := decision.TransactionID{Partition: pl.seen.Name.String(), FirstOffset: t.FirstOffset}
	switch {
	case slices.Contains(pl.in.Answers.Abort, id):
		chosen = salvage.Abort
	case slices.Contains(pl.in.Answers.Commit, id):
		chosen = salvage.Commit
	default:
		return ""
	}
	pl.partition.UsedAnswers = append(pl.partition.UsedAnswers, id)
	return chosen
}

// offerOtherBase adds a choice to the decision about a failed check, if the check passes with another base.
func (pl *planner) offerOtherBase(ctx context.Context, d *decision.Decision) error {
	if pl.seen.Preferred != nil || len(pl.seen.Replicas) == 1 {
		return nil
	}
	base, _, err := firstToPass(ctx, pl.seen, pl.ask.RankedBases(), pl.in)
	if base != nil {
		pl.ask.OfferBase(d, base)
	}
	return err
}

// firstToPass returns the first base whose result passes the check, or nil, and the refused bases before it. The
// check needs a full read of the logs, so without one it returns the first base untried.
func firstToPass(ctx context.Context, p *survey.Partition, bases []*survey.Replica, in Inputs) (passes *survey.Replica, refused []*survey.Replica, err error) {
	for i, base := range bases {
		if !p.InDepth() {
			return base, nil, nil
		}
		// Plan the repair as if the operator had chosen this base with --prefer.
		seen, err := p.Preferring(ctx, base)
		if err != nil {
			return nil, nil, err
		}
		trial, _, err := Plan(ctx, seen, in)
		if err != nil {
			return nil, nil, err
		}
		// Only a failed check counts against the base.
		if trial.Pending == nil || trial.Pending.Kind != decision.CheckFailed {
			return base, bases[:i], nil
		}
	}
	return nil, bases, nil
}

// distrustSource marks the copy whose compacted part the replay has refused for l, and plans the targets again
// without that part. It reports false if that can't help.
func (g goal) distrustSource(l *rewrite.Log, why *replay.Refusal, changed []*rewrite.Log) bool {
	source := l.Target.BaseCopy
	// If the operator has chosen a copy with --prefer, the compacted part may be joined from several copies, so blame
	// the one that supplied the refused offset.
	if g.seen.Preferred != nil {
		source = l.Target.SourceOf(why.Offset)
	}
	base := refusedBase{
		own: g.seen.Preferred == nil && source == &l.Replica.Copy, preferred: source == g.seen.Verdict.Preferred,
		distrusted: source.Distrusted(), cleanedEnd: source.CleanedEnd(),
	}
	if !base.shouldTryOtherCopy(why) {
		return false
	}
	// New targets avoid this copy's compacted part. If a deleted key would have a value again (KeyBack), the copy has
	// missed tombstones. After any other refusal, it is assumed to lack records.
	source.Refused = true
	source.KeepsDeleted = why.Kind == replay.KeyBack
	for _, o := range changed {
		o.Target = g.target(o.Replica)
	}
	return true
}

// refusedBase is the copy that supplied the part of a compacted log which the replay has refused.
type refusedBase struct {
	own        bool  // it is the replica that is repaired
	preferred  bool  // the operator has chosen it
	distrusted bool  // it was refused before, or is known to keep deleted keys
	cleanedEnd int64 // the offset at which its compacted part ends
}

// shouldTryOtherCopy reports whether the planner should drop this copy's compacted part, and try another copy's instead.
func (b refusedBase) shouldTryOtherCopy(why *replay.Refusal) bool {
	inCompactedPart := why.Offset < b.cleanedEnd
	switch {
	case b.preferred, b.distrusted:
		return false
	case b.own:
		// A replica only gives up its own compacted part if a key lacks its latest value there (KeyLost). For example,
		// its cleaner removed the value at offset 10 because the key had a newer one at 90, and every copy has lost
		// offset 90 since. A copy that is less compacted still has the value at 10.
		return why.Kind == replay.KeyLost && inCompactedPart
	}
	// Another copy's compacted part is dropped for any fault inside it, and for a deleted key that has a value
	// again at any offset.
	return why.Kind == replay.KeyBack || inCompactedPart
}
