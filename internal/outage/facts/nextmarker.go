package facts

import "github.com/kafsck/kafsck/internal/kafka/topics/txnstate"

// A marker ends whatever its producer has open in a partition. This file says what the coordinator's next marker, if it sends one,
// does to an Unfinished transaction. Each state is the one with which the coordinator starts, or nil if it doesn't know the producer.

// getsMarkerFrom reports whether the coordinator ends the transaction.
func (t *Unfinished) getsMarkerFrom(state *txnstate.State) bool {
	return state != nil && state.WillEnd(t.lookup.Topic, t.lookup.Partition, t.asSeen())
}

func (t *Unfinished) asSeen() txnstate.Seen {
	return txnstate.Seen{ProducerID: t.ProducerID, Epoch: t.part.epoch, InTransaction: true}
}

// isOverFor reports whether the coordinator is done with the transaction.
func (t *Unfinished) isOverFor(state *txnstate.State) bool {
	return t.isCompleted() || !t.getsMarkerFrom(state) || state.IsAfter(t.asSeen())
}

// lacksMarker reports whether other logs show that the transaction has ended, although perhaps not how.
func (t *Unfinished) lacksMarker(state *txnstate.State) bool {
	isCommittedElsewhere := t.Witness != nil && t.Witness.ByEpoch // even if the coordinator's log is behind
	return isCommittedElsewhere || (t.Completion != nil || t.Witness != nil) && t.isOverFor(state)
}

// canGetMarker reports whether the transaction lacksMarker, and one at the end of this log would end nothing else.
func (t *Unfinished) canGetMarker(state *txnstate.State) bool {
	return t.lacksMarker(state) && !t.part.spansEpochs
}

// lacksMarkerInAnyState is lacksMarker for a coordinator whose state is unknown. Its latest records may be missing, so a completion
// isn't enough where only they could refute it.
func (t *Unfinished) lacksMarkerInAnyState() bool {
	mayBeFollower := !t.tail.replica.Copies.Known
	if mayBeFollower || !t.isCompleted() || !t.canGetMarker(nil) {
		return false
	}
	return t.Completion.ByEpoch || t.lookup.OnCoordinatorClock && !t.part.spansRestart
}

// endsCorrectly reports whether the transaction gets a marker, and the right one as far as the logs show.
func (t *Unfinished) endsCorrectly(state *txnstate.State) bool {
	if !t.getsMarkerFrom(state) {
		return false
	}
	commits := state.State == "PrepareCommit"
	switch {
	case state.State == "Ongoing" && t.canGetMarker(state): // the producer may still commit or abort its next transaction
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
