package txnstate

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Endings are the outcomes of transactions that __transaction_state still shows, by producer id. With them, kafsck
// finds out how a transaction ended if a partition lacks its marker.
//
// This requires transaction version 2 (KIP-890), in which the producer epoch identifies a transaction, because every
// commit or abort raises it. For example, Ongoing with epoch 5 and then CompleteCommit with epoch 6 mean that the
// batches of epoch 5 were committed.
type Endings map[int64][]ending

type ending struct {
	epoch     int16 // the producer epoch of the transaction's batches
	committed bool
}

// ReadEndings replays the coordinators' logs.
func ReadEndings(ctx context.Context, targets []*logdir.Target) Endings {
	all := Endings{}
	readDecisions(ctx, targets, func(int64) bool { return true }, func(d decision) {
		if producer := d.prepared.ProducerID; d.ByEpoch && !d.OnlyPrepared {
			all[producer] = append(all[producer], ending{d.prepared.ProducerEpoch - 1, d.Committed})
		}
	})
	return all
}

// Of returns how a producer's transaction of one epoch ended.
func (all Endings) Of(producer int64, epoch int16) (committed, known bool) {
	i := slices.IndexFunc(all[producer], func(e ending) bool { return e.epoch == epoch })
	return i >= 0 && all[producer][i].committed, i >= 0
}
