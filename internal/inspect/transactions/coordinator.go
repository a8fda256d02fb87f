package transactions

import (
	"context"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/text/typed"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

// Coordinator is what __transaction_state says about the producer of an open transaction.
type Coordinator struct {
	TransactionalID string `json:"transactionalId"`
	State           string `json:"state"`
	TimeoutMs       int32  `json:"timeoutMs"`
	// WillEnd means that the coordinator is still in charge of this transaction, and will commit or abort it.
	WillEnd bool `json:"willEnd"`
	// isBehind means that the producer is locked out, unless the coordinator's log is newer somewhere else.
	isBehind bool
}

// coordinators has the state of each producer, by cluster id and producer id. A cluster's __transaction_state is only
// replayed once a partition has an open transaction.
type coordinators map[string]map[int64]*txnstate.State

// coordinatorOf returns nil if the given log dirs don't show the producer.
func (s *source) coordinatorOf(ctx context.Context, t *Transaction) *Coordinator {
	cluster := evidence.ClusterID(s.partition.LogDir())
	if s.coordinators[cluster] == nil {
		s.coordinators[cluster] = readProducers(ctx, s.store, cluster)
	}
	state := s.coordinators[cluster][t.ProducerID]
	if state == nil {
		return nil
	}
	name := s.partition.ParsedName
	return &Coordinator{
		TransactionalID: state.ID,
		State:           state.State,
		TimeoutMs:       state.TimeoutMs,
		WillEnd:         willEnd(state, t, name),
		isBehind:        state.LocksOut(name.Topic, name.Partition, t.asSeen()),
	}
}

// asSeen returns what the partition remembers of the producer of an open transaction.
func (t *Transaction) asSeen() txnstate.Seen {
	return txnstate.Seen{ProducerID: t.ProducerID, Epoch: t.ProducerEpoch, InTransaction: true}
}

// readProducers ignores damage and errors. The advice for an unknown producer is to ask the running cluster.
func readProducers(ctx context.Context, s *store.Store, cluster string) map[int64]*txnstate.State {
	var targets []*logdir.Target
	for _, d := range s.Dirs() {
		if evidence.ClusterID(d) == cluster {
			targets = append(targets, &logdir.Target{Path: d.Path, LogDir: d})
		}
	}
	result, _ := txnstate.Load(ctx, targets, typed.Newest, func(finding.Finding) {})
	producers := map[int64]*txnstate.State{}
	for i := range result.States {
		producers[result.States[i].ProducerID] = &result.States[i]
	}
	return producers
}

// willEnd reports whether the producer's current transaction is the one that is open in a partition.
func willEnd(state *txnstate.State, t *Transaction, name logdir.PartitionDir) bool {
	getsMarker := state.Includes(name.Topic, name.Partition) && !state.MarkerIsRefused(t.asSeen())
	// The coordinator may raise the epoch when it prepares the end of a transaction.
	isEnding := state.State != "Ongoing" && state.ProducerEpoch == t.ProducerEpoch+1
	return state.Pending() && getsMarker && (state.ProducerEpoch == t.ProducerEpoch || isEnding)
}
