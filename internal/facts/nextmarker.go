package facts

import (
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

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

// lacksMarker reports whether other logs show that the transaction has ended, and a marker at the end of this log would end
// nothing else.
func (t *Unfinished) lacksMarker(state *txnstate.State) bool {
	hasEnded := t.Completion != nil || t.Witness != nil
	return hasEnded && t.isOverFor(state) && !t.mayRunIntoNext(state)
}

// lacksMarkerInAnyState is lacksMarker for a coordinator whose state is unknown. A completion that rests on two clocks isn't enough.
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

// hasOutcomeOf reports whether the marker that the transaction gets is the right one, as far as the logs show.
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
