package facts

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// A coordinator may send no marker for an open transaction, or the wrong one. Either __transaction_state has lost its end, or
// the transaction is over, and only this log lacks its marker. The producer's next transaction would then decide the outcome of
// these records too. This file finds such abandoned transactions in a partition's only replica, so that a repair ends them.

// Abandoned describes the abandoned transactions of a log that isn't known to have lost anything itself.
type Abandoned struct {
	Transactions []*Unfinished
	// Room are the offsets after the end of the log that their markers need. No record had them.
	Room offsets.Spans
	// Pending are the other open transactions, which a repair leaves to their coordinators.
	Pending []*Unfinished
}

// IsPending reports whether the open transaction of a producer is left to its coordinator.
func (a *Abandoned) IsPending(producerID int64) bool {
	return slices.ContainsFunc(a.Pending, func(t *Unfinished) bool { return t.ProducerID == producerID })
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

// reportAbandonedByCoordinator sets Replica.Abandoned in a log dir without a proven power cut. If no file proves how a finished
// transaction has ended, it waits for the operator's answer, because kafsck could only guess.
func (s *Report) reportAbandonedByCoordinator(ctx context.Context, r *Replica) {
	if s.BrokerRunning || r.hasProvedLoss() || !r.HasOpenTransaction() {
		return
	}
	c := s.coordinatorsOf(r)
	if !c.anyHasLostEnd(ctx) && !s.mayLackMarker(ctx, r) {
		return
	}
	abandoned, pending := s.findAbandoned(ctx, r, func(t *Unfinished, stored storedState) bool {
		needsMarker := t.canGetMarker(stored.State) && (s.isAskedFor(r, t) || t.hasProvenOutcome())
		return needsMarker || c.mayHaveForgotten(ctx, stored)
	})
	// A repair would also end a transaction that the search hasn't reached, although its coordinator may know it.
	if len(r.unfinished) == 0 || !r.unfinished[0].tail.hasAllOpen() {
		return
	}
	r.endsBeforeMarker = situation.HasCrashed(r.Partition) && slices.ContainsFunc(r.unfinished, func(t *Unfinished) bool {
		stored, isKnown := c.stateFor(ctx, t)
		return isKnown && t.lacksMarker(stored.State) && !t.hasOutlastedRestart()
	})
	for _, t := range pending {
		stored, isKnown := c.stateFor(ctx, t)
		if !isKnown || !t.lacksMarker(stored.State) || t.endsCorrectly(stored.State) {
			continue
		}
		r.noteHanging(t, stored.State)
		if t.canGetMarker(stored.State) {
			r.EndedOnRequest = append(r.EndedOnRequest, t)
		}
	}
	if len(abandoned) > 0 {
		s.reportAbandoned(ctx, r, abandoned, pending)
	}
}

// reportAbandonedIfOnlyBroker is for a replica that no file proves to be the only one, as with ZooKeeper. A marker that only one of
// several replicas gets would make them diverge. So a transaction only counts as abandoned if the operator names its outcome.
func (s *Report) reportAbandonedIfOnlyBroker(ctx context.Context, r *Replica) {
	isAtRest := !s.BrokerRunning && r.LogDir.Place != situation.PackedRunning
	isRepairedAnyway := r.Abandoned != nil || r.hasProvedLoss()
	if r.Copies.Known || !s.options.NeedsOutcomes || !isAtRest || isRepairedAnyway || !r.HasOpenTransaction() {
		return
	}
	states := s.coordinatorsOf(r).states(ctx)
	isOver := func(t *Unfinished) bool { return t.isOverFor(states[t.ProducerID].State) }
	if !slices.ContainsFunc(s.unfinishedWithoutWitnesses(ctx, r), isOver) || !r.unfinished[0].tail.hasAllOpen() {
		return
	}
	var abandoned, pending []*Unfinished
	for _, t := range s.Unfinished(ctx, r) {
		state := states[t.ProducerID].State
		needsMarker := t.canGetMarker(state) && !t.endsCorrectly(state)
		if needsMarker && s.isAskedFor(r, t) {
			abandoned = append(abandoned, t)
			continue
		}
		pending = append(pending, t)
		if needsMarker {
			r.EndedIfOnlyBroker = append(r.EndedIfOnlyBroker, t)
		}
	}
	if len(abandoned) > 0 {
		s.reportAbandoned(ctx, r, abandoned, pending)
	}
}

func (s *Report) isAskedFor(r *Replica, t *Unfinished) bool {
	return s.options.HasOutcome != nil && s.options.HasOutcome(r.Name, t.FirstOffset)
}

func (s *Report) reportAbandoned(ctx context.Context, r *Replica, abandoned, pending []*Unfinished) {
	end := s.usableEndOf(ctx, r)
	end.openTransactions = int64(len(abandoned))
	r.Abandoned = &Abandoned{Transactions: abandoned, Room: end.roomForMarkers([]*Replica{r}), Pending: pending}

	isForgotten := func(t *Unfinished) bool {
		stored, _ := s.coordinatorsOf(r).stateFor(ctx, t)
		return !t.lacksMarker(stored.State)
	}
	f := finding.At(finding.TransactionAbandoned, r.Path)
	lacksMarkers := "the log lacks the marker of " + text.Count(len(abandoned), "finished transaction")
	switch {
	case slices.ContainsFunc(abandoned, isForgotten):
		f.Message = fmt.Sprintf("no coordinator will correctly end %s, because %s has lost its end", text.Count(len(abandoned), "open transaction"), transactionTopic)
	case r.endsBeforeMarker:
		f.Message = lacksMarkers + ", and may have lost more records at its end"
	default:
		f.Message = lacksMarkers + ", which no coordinator will send again"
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
		if !isKnown || t.endsCorrectly(stored.State) || !needsRepair(t, stored) {
			others = append(others, t)
			continue
		}
		abandoned = append(abandoned, t)
		if !t.getsMarkerFrom(stored.State) && r.Copies.Known {
			r.noteHanging(t, stored.State)
		}
	}
	return abandoned, others
}

// noteHanging sets Hanging, unless an older transaction hangs too.
func (r *Replica) noteHanging(t *Unfinished, state *txnstate.State) {
	if r.Hanging == nil || t.FirstOffset < r.Hanging.FirstOffset {
		r.Hanging = &Hanging{Replica: r, ProducerID: t.ProducerID, FirstOffset: t.FirstOffset, TakenOver: t.getsMarkerFrom(state)}
	}
}
