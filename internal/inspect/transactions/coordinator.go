package transactions

import (
	"context"

	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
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

// coordinatorOf returns nil if the given log dirs don't show the producer.
func (s *source) coordinatorOf(ctx context.Context, t *Transaction) *Coordinator {
	state := s.coordinators.States(ctx, s.partition.LogDir().ClusterID())[t.ProducerID]
	if state == nil {
		return nil
	}
	name := s.partition.ParsedName
	return &Coordinator{
		TransactionalID: state.ID,
		State:           state.State,
		TimeoutMs:       state.TimeoutMs,
		WillEnd:         state.WillEnd(name.Topic, name.Partition, t.asSeen()),
		isBehind:        state.LocksOut(name.Topic, name.Partition, t.asSeen()),
	}
}

// asSeen returns what the partition remembers of the producer of an open transaction.
func (t *Transaction) asSeen() txnstate.Seen {
	return txnstate.Seen{ProducerID: t.ProducerID, Epoch: t.ProducerEpoch, InTransaction: true}
}
