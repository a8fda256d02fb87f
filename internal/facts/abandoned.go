package facts

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

// A coordinator may send no marker for an open transaction, or the wrong one. Either __transaction_state has lost its end, or
// the transaction is over, and only this log lacks its marker. The producer's next transaction would then decide the outcome of
// these records too. This file finds such abandoned transactions in a partition's only replica, so that a repair ends them.

// Abandoned describes the abandoned transactions of a log that isn't known to have lost anything itself.
type Abandoned struct {
	// Room are the offsets after the end of the log that their markers need. No record had them.
	Room offsets.Spans
	// Pending are the other open transactions, which a repair leaves to their coordinators.
	Pending []*Unfinished
}

// IsPending reports whether the open transaction of a producer is left to its coordinator. a may be nil.
func (a *Abandoned) IsPending(producerID int64) bool {
	return a != nil && slices.ContainsFunc(a.Pending, func(t *Unfinished) bool { return t.ProducerID == producerID })
}

// reportAbandonedByPowerCut takes one lost offset for each abandoned transaction, because the power cut may have taken the end
// of this log too.
func (s *Report) reportAbandonedByPowerCut(ctx context.Context, r *Replica) {
	if r.hasProvedLoss() { // the repair of that loss ends all transactions
		return
	}
	abandoned, _ := s.findAbandoned(ctx, r, func(*Unfinished, storedState) bool { return true })
	if len(abandoned) == 0 {
		return
	}
	claim := finding.Claim{
		File:       transactionTopic,
		Says:       "no coordinator will correctly end " + text.Count(len(abandoned), "open transaction"),
		LastOffset: r.State.EndOffset + int64(len(abandoned)) - 1,
	}
	for _, f := range s.reportHiddenLoss(r, claim) {
		f.Message = "the power cut may have taken the end of this log, and " + claim.Says
	}
}

// reportAbandonedByCoordinator sets Replica.Abandoned in a log dir without a proven power cut. It leaves out a transaction that
// merely hangs, because no file shows its outcome, and Kafka's own tool can abort it after startup.
func (s *Report) reportAbandonedByCoordinator(ctx context.Context, r *Replica) {
	if s.BrokerRunning || r.hasProvedLoss() || !r.HasOpenTransaction() {
		return
	}
	c := s.coordinatorsOf(r)
	if !c.anyHasLostEnd(ctx) && !s.mayLackMarker(ctx, r) {
		return
	}
	abandoned, pending := s.findAbandoned(ctx, r, func(t *Unfinished, stored storedState) bool {
		isAskedFor := s.options.HasOutcome != nil && s.options.HasOutcome(r.Name, t.FirstOffset)
		needsMarker := t.lacksMarker(stored.State) && (isAskedFor || !t.hungBeforeShutdown(stored.State))
		return needsMarker || c.mayHaveForgotten(ctx, stored)
	})
	// A repair would also end a transaction that the search hasn't reached, although its coordinator may know it.
	if len(r.unfinished) == 0 || !r.unfinished[0].tail.hasAllOpen() {
		return
	}
	for _, t := range pending {
		if stored, isKnown := c.stateFor(ctx, t); isKnown && t.isHangingCommit(stored.State) {
			r.HangingCommits = append(r.HangingCommits, t)
		}
	}
	if len(abandoned) > 0 {
		s.reportAbandoned(ctx, r, abandoned, pending)
	}
}

func (s *Report) reportAbandoned(ctx context.Context, r *Replica, abandoned, pending []*Unfinished) {
	end := s.usableEndOf(ctx, r)
	end.openTransactions = int64(len(abandoned))
	r.Abandoned = &Abandoned{Room: end.roomForMarkers([]*Replica{r}), Pending: pending}

	isForgotten := func(t *Unfinished) bool {
		stored, _ := s.coordinatorsOf(r).stateFor(ctx, t)
		return !t.lacksMarker(stored.State)
	}
	f := finding.At(finding.TransactionAbandoned, r.Path)
	if slices.ContainsFunc(abandoned, isForgotten) {
		f.Message = fmt.Sprintf("%s has lost its end, so no coordinator will correctly end %s", transactionTopic, text.Count(len(abandoned), "open transaction"))
	} else {
		f.Message = fmt.Sprintf("this log lacks the marker of %s, and no coordinator will send it again", text.Count(len(abandoned), "finished transaction"))
	}
	s.Add(r.NewProblem(&f))
}

// mayLackMarker reports whether a coordinator is done with one of a replica's open transactions. That is far cheaper to find out
// than an outcome, and false after an ordinary crash or shutdown.
func (s *Report) mayLackMarker(ctx context.Context, r *Replica) bool {
	c := s.coordinatorsOf(r)
	mayShowDifferentMoments := r.LogDir.Place == situation.PackedRunning
	if mayShowDifferentMoments || !r.Copies.Known {
		return false
	}
	if !s.options.NeedsOutcomes && !s.mayReplay(c.size, SkippedHanging, s.mayHaveLostPower()) {
		return false
	}
	return slices.ContainsFunc(s.unfinishedWithoutWitnesses(ctx, r), func(t *Unfinished) bool {
		stored, isKnown := c.stateFor(ctx, t)
		return isKnown && t.isOverFor(stored.State)
	})
}

// stateFor returns the state with which the coordinator of a transaction starts, and whether the rules know enough. They need no
// state if a completion proves that the marker is missing. For example, the coordinator's log may be damaged, or on other brokers too.
func (c *coordinators) stateFor(ctx context.Context, t *Unfinished) (stored storedState, isKnown bool) {
	stored, isLatest := c.atStartup(ctx, t.ProducerID)
	if !isLatest && t.lacksMarkerInAnyState() {
		return storedState{}, true
	}
	return stored, isLatest
}

// findAbandoned divides the open transactions of a replica, and sets its Hanging. A transaction that its coordinator won't end
// correctly only counts as abandoned if it needsRepair.
func (s *Report) findAbandoned(ctx context.Context, r *Replica, needsRepair func(*Unfinished, storedState) bool) (abandoned, others []*Unfinished) {
	for _, t := range s.Unfinished(ctx, r) {
		stored, isKnown := s.coordinatorsOf(r).stateFor(ctx, t)
		getsMarker := t.getsMarkerFrom(stored.State)
		endsCorrectly := getsMarker && t.hasOutcomeOf(stored.State)
		if !isKnown || endsCorrectly || !needsRepair(t, stored) {
			others = append(others, t)
			continue
		}
		abandoned = append(abandoned, t)
		isOldest := r.Hanging == nil || t.FirstOffset < r.Hanging.FirstOffset
		if !getsMarker && r.Copies.Known && isOldest {
			r.Hanging = &Hanging{Replica: r, ProducerID: t.ProducerID, FirstOffset: t.FirstOffset}
		}
	}
	return abandoned, others
}

// getsMarkerFrom reports whether a coordinator that starts with a state, which may be nil, ends the transaction.
func (t *Unfinished) getsMarkerFrom(state *txnstate.State) bool {
	return state != nil && state.WillEnd(t.lookup.Topic, t.lookup.Partition, t.asSeen())
}

func (t *Unfinished) asSeen() txnstate.Seen {
	return txnstate.Seen{ProducerID: t.ProducerID, Epoch: t.part.epoch, InTransaction: true}
}

// isOverFor reports whether a coordinator that starts with a state, which may be nil, is done with the transaction.
func (t *Unfinished) isOverFor(state *txnstate.State) bool {
	return t.isCompleted() || !t.getsMarkerFrom(state) || state.IsAfter(t.asSeen())
}

// lacksMarker reports whether other logs show that the transaction has ended, and a marker at the end of this log would end
// nothing else.
func (t *Unfinished) lacksMarker(state *txnstate.State) bool {
	hasEnded := t.Completion != nil || t.Witness != nil
	return hasEnded && t.isOverFor(state) && !t.mayRunIntoNext(state)
}

func (t *Unfinished) lacksMarkerInAnyState() bool {
	mayBeFollower := !t.tail.replica.Copies.Known
	if mayBeFollower || !t.isCompleted() || t.part.lastEpoch != t.part.epoch {
		return false
	}
	return t.Completion.ByEpoch || t.lookup.OnCoordinatorClock && t.part.lastLeaderEpoch == t.part.leaderEpoch
}

// hungBeforeShutdown reports whether the broker has already run without the marker, and startup makes nothing worse.
func (t *Unfinished) hungBeforeShutdown(state *txnstate.State) bool {
	return !situation.HasCrashed(t.tail.replica.Partition) && !t.getsMarkerFrom(state)
}

func (t *Unfinished) isHangingCommit(state *txnstate.State) bool {
	return t.wasCommitted() && t.lacksMarker(state) && t.hungBeforeShutdown(state)
}

// mayRunIntoNext reports whether some of the open batches may belong to the producer's next transaction. That takes a restart of
// the broker without the marker. Before Kafka 4, the two can have the same producer epoch, so only the leader epoch shows it.
func (t *Unfinished) mayRunIntoNext(state *txnstate.State) bool {
	nextMayShareEpoch := t.getsMarkerFrom(state) && !state.IsAfter(t.asSeen())
	return t.part.lastEpoch != t.part.epoch || nextMayShareEpoch && t.part.lastLeaderEpoch != t.part.leaderEpoch
}

// hasOutcomeOf reports whether that marker is the right one, as far as the logs show.
func (t *Unfinished) hasOutcomeOf(state *txnstate.State) bool {
	commits := state.State == "PrepareCommit"
	switch {
	case state.State == "Ongoing" && t.lacksMarker(state): // the producer may still commit or abort its next transaction
		return false
	case t.IsDecided():
		return commits == t.Completion.Committed
	case t.Witness != nil:
		return commits
	}
	// A coordinator that has lost its last records repeats the commit of an earlier transaction.
	previous := t.lookup.PreviousMarker
	isEarlier := t.lookup.OnCoordinatorClock && previous != txnstate.UnknownTime && state.LastUpdate <= previous
	return !commits || !isEarlier
}
