package salvage

import (
	"cmp"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

// If a partition has lost the marker of a transaction, __transaction_state may still show the outcome. This file looks
// it up for a stretch. For example, if a producer has batches at 10 to 19 and its next one at 50, and 30 to 39 are
// lost, the marker may have been there.
//
// The lookup needs transaction version 2 (KIP-890), in which every commit or abort raises the producer epoch, so that
// the epoch identifies the transaction.

// coordinatorLookup returns the outcome that a transaction coordinator has recorded for a stretch, or "".
type coordinatorLookup func(*stretch) Outcome

// coordinatorsOf returns a lookup in the log dirs that the user gave, and in those of the replicas that haven't
// diverged from the salvaged log. Producer ids are only unique within a cluster, so only one cluster counts. If cluster
// is "", that is the first one that a replica's log dir names. The logs are read at the first lookup.
func coordinatorsOf(s *store.Store, cluster string, replicas []witness) coordinatorLookup {
	read := sync.OnceValue(func() txnstate.Endings {
		if len(replicas) == 0 && cluster == "" {
			return nil // batches from a disk image may belong to any cluster
		}
		var dirs []*logdir.Dir
		for _, r := range replicas {
			dir := r.LogDir()
			cluster = cmp.Or(cluster, dir.ClusterID())
			diverged := r.divergence != leaderepoch.NoLimit
			if dir != nil && !diverged {
				dirs = append(dirs, dir)
			}
		}
		return s.Endings(cluster, dirs...)
	})
	return func(t *stretch) Outcome {
		switch committed, known := read().Of(t.ProducerID, t.last.ProducerEpoch); {
		case !known:
			return ""
		case committed:
			return Commit
		}
		return Abort
	}
}

// consultCoordinators looks up the outcome of each stretch of the transactions in found. If that proves a marker to be
// lost, it reserves an unused offset in the stretch's holes, at which e later places the replacement marker. The
// stretches whose holes end first choose first, so that none takes the only offset that another one can use.
func (e *endings) consultCoordinators(found []*interrupted, lookup coordinatorLookup) {
	var ended []*stretch
	for _, t := range found {
		for i := range t.stretches {
			s := &t.stretches[i]
			// If a .txnindex lists the transaction as aborted, the outcome and the marker's offset are already known.
			if _, indexed := e.indexedAbort(s); indexed {
				continue
			}
			s.coordinatorOutcome = lookup(s)
			// If the producer's next batch continues the same transaction, its marker wasn't in these holes.
			if s.coordinatorOutcome != "" && !s.epochContinues {
				ended = append(ended, s)
			}
		}
	}
	slices.SortStableFunc(ended, func(a, b *stretch) int { return cmp.Compare(a.nextBatchOffset, b.nextBatchOffset) })
	for _, s := range ended {
		if offset, free := e.freeOffset(s, e.taken); free {
			e.taken[offset] = true
			s.reservedOffset = &offset
		}
	}
}
