package facts

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// LockedOut is a transactional producer that can't write any more, because a partition has a higher epoch than its
// coordinator (see txnstate.State.LocksOut). No change to a file helps, so it is no reason to delay startup.
type LockedOut struct {
	Coordinator *txnstate.State
	// Replica is the first one that refuses the producer, and Epoch is the producer's epoch there.
	Replica *Replica
	Epoch   int16
}

// findLockedOutProducers sets LockedOut, and marks the open transactions of those producers as hanging.
func (s *Report) findLockedOutProducers(ctx context.Context) {
	for _, replicas := range s.Partitions() {
		r, _ := furthestLoaded(replicas)
		if r == nil || len(r.raisedEpochs) == 0 {
			continue
		}
		c := s.coordinatorsOf(r)
		if !slices.ContainsFunc(c.logs, s.hasLatestEpochs) || !s.mayReplay(c.size, SkippedLockedOut, s.mayHaveLostPower()) {
			continue
		}
		for _, seen := range r.raisedEpochs {
			state, known := c.states(ctx)[seen.ProducerID]
			if known && s.hasLatestEpochs(state.log) && state.LocksOut(r.Name.Topic, r.Name.Partition, seen) {
				s.LockedOut = append(s.LockedOut, LockedOut{state.State, r, seen.Epoch})
				r.markHangingIfOpen(seen.ProducerID)
			}
		}
	}
	slices.SortStableFunc(s.LockedOut, func(a, b LockedOut) int { return cmp.Compare(a.Coordinator.ID, b.Coordinator.ID) })
	s.LockedOut = slices.CompactFunc(s.LockedOut, func(a, b LockedOut) bool { return a.Coordinator == b.Coordinator })
}

// markHangingIfOpen notes that a producer's open transaction never ends, unless a repair may still end it.
func (r *Replica) markHangingIfOpen(producerID int64) {
	if open := r.openAfterStartup(); open != nil && open.ProducerID == producerID && !r.logNeedsRepair() {
		r.Hanging = &Hanging{Replica: r, ProducerID: producerID, FirstOffset: open.CurrentTxnFirstOffset}
	}
}

// hasLatestEpochs reports whether a coordinator's log can't be newer anywhere else.
func (s *Report) hasLatestEpochs(log *coordinatorLog) bool {
	mayBeOvertaken := s.BrokerRunning && len(log.Copies.Others) > 0
	mayOnlySeemBehind := log.LogDir.mayBeCopiedWhileRunning() && !slices.ContainsFunc(log.Findings, log.isLeftToStartup)
	return log.allReplicasGiven && !mayBeOvertaken && !mayOnlySeemBehind
}
