package txnstate

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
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

// ReadEndings replays the coordinators' logs. It ignores errors: the outcome of a transaction whose records can't be
// read is simply unknown.
func ReadEndings(ctx context.Context, targets []*logdir.Target) Endings {
	logs, _ := topiclog.Logs(ctx, targets, topics.TransactionState)
	all, ongoing := Endings{}, map[int64]int16{}
	_, _ = topiclog.Replay(ctx, logs, topiclog.All, topiclog.Visitor{Record: func(r *topiclog.Record) {
		if r.Value == nil || r.Damaged() {
			return
		}
		producer, epoch := r.Value.Get("producerId").Int, int16(r.Value.Get("producerEpoch").Int)
		switch state := topics.TransactionStates[r.Value.Get("transactionStatus").Int]; state {
		case "Ongoing":
			delete(ongoing, producer)
			if r.Value.Get("clientTransactionVersion").Int >= 2 {
				ongoing[producer] = epoch
			}
		case "CompleteCommit", "CompleteAbort":
			if begun, ok := ongoing[producer]; ok && epoch == begun+1 {
				all[producer] = append(all[producer], ending{begun, state == "CompleteCommit"})
				delete(ongoing, producer)
			}
		}
	}})
	return all
}

// Of returns how a producer's transaction of one epoch ended.
func (all Endings) Of(producer int64, epoch int16) (committed, known bool) {
	i := slices.IndexFunc(all[producer], func(e ending) bool { return e.epoch == epoch })
	return i >= 0 && all[producer][i].committed, i >= 0
}
