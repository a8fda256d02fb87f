package facts

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

// If __transaction_state has lost its end, a coordinator may send no marker for an open transaction, or the wrong one. The
// next commit of the restarted application would then commit these records too. This file finds such abandoned transactions
// in a partition's only replica, so that a repair ends them.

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
	abandoned, _ := s.findAbandoned(ctx, r, func(*coordinatorLog) bool { return true })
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

// reportAbandonedByCoordinator sets Replica.Abandoned, if a coordinator's log has lost its end without a proven power cut.
func (s *Report) reportAbandonedByCoordinator(ctx context.Context, r *Replica) {
	if s.BrokerRunning || r.hasProvedLoss() || !r.HasOpenTransaction() {
		return
	}
	hasLostEnd := func(log *coordinatorLog) bool { return log.hasLostEnd(ctx) }
	if !slices.ContainsFunc(s.coordinatorsOf(r).logs, hasLostEnd) {
		return
	}
	abandoned, pending := s.findAbandoned(ctx, r, hasLostEnd)
	// A repair would also end a transaction that the search hasn't reached, although its coordinator may know it.
	if len(abandoned) == 0 || !abandoned[0].tail.hasAllOpen() {
		return
	}
	end := s.usableEndOf(ctx, r)
	end.openTransactions = int64(len(abandoned))
	r.Abandoned = &Abandoned{Room: end.roomForMarkers([]*Replica{r}), Pending: pending}

	f := finding.At(finding.TransactionAbandoned, r.Path)
	f.Message = fmt.Sprintf("%s has lost its end, so no coordinator will correctly end %s", transactionTopic, text.Count(len(abandoned), "open transaction"))
	s.Add(r.NewProblem(&f))
}

// findAbandoned divides the open transactions of a replica, and sets its Hanging. A transaction only counts as abandoned if
// its producer is unknown, or has its state in a log that mayHaveForgotten it.
func (s *Report) findAbandoned(ctx context.Context, r *Replica, mayHaveForgotten func(*coordinatorLog) bool) (abandoned, others []*Unfinished) {
	for _, t := range s.Unfinished(ctx, r) {
		stored, isLatest := s.coordinatorsOf(r).atStartup(ctx, t.ProducerID)
		getsMarker := t.getsMarkerFrom(stored.State)
		endsCorrectly := getsMarker && t.hasOutcomeOf(stored.State)
		if !isLatest || endsCorrectly || stored.log != nil && !mayHaveForgotten(stored.log) {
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
	seen := txnstate.Seen{ProducerID: t.ProducerID, Epoch: t.part.epoch, InTransaction: true}
	return state != nil && state.WillEnd(t.lookup.Topic, t.lookup.Partition, seen)
}

// hasOutcomeOf reports whether that marker is the right one, as far as the logs show.
func (t *Unfinished) hasOutcomeOf(state *txnstate.State) bool {
	commits := state.State == "PrepareCommit"
	switch {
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
