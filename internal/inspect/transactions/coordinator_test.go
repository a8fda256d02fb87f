package transactions

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

func TestWhetherTheCoordinatorEndsATransaction(t *testing.T) {
	here := []txnstate.TopicPartitions{{Topic: "t", Partitions: []int32{0, 1}}}
	elsewhere := []txnstate.TopicPartitions{{Topic: "t", Partitions: []int32{0}}, {Topic: "u", Partitions: []int32{1}}}
	for name, c := range map[string]struct {
		state txnstate.State
		want  bool
	}{
		"ongoing":                {txnstate.State{State: "Ongoing", ProducerEpoch: 5, Partitions: here}, true},
		"about to commit":        {txnstate.State{State: "PrepareCommit", ProducerEpoch: 6, Partitions: here}, true},
		"a later one is ongoing": {txnstate.State{State: "Ongoing", ProducerEpoch: 6, Partitions: here}, false},
		"a later one is ending":  {txnstate.State{State: "PrepareCommit", ProducerEpoch: 7, Partitions: here}, false},
		"in other partitions":    {txnstate.State{State: "Ongoing", ProducerEpoch: 5, Partitions: elsewhere}, false},
		"finished":               {txnstate.State{State: "CompleteAbort", ProducerEpoch: 5, Partitions: here, PendingMs: -1}, false},
	} {
		if got := willEnd(&c.state, &Transaction{ProducerEpoch: 5}, logdir.PartitionDir{Topic: "t", Partition: 1}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// The broker was stopped while a producer was in a transaction.
func TestATransactionThatCanCommitIsNotAborted(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1/open-0")
	for r, err := range Read(t.Context(), storetest.Open(t, dir), false) {
		if err != nil || r.Open != 1 || r.OpenList[0].Coordinator == nil {
			t.Fatalf("%+v, %v", r, err)
		}
		open := r.OpenList[0]
		step := r.NextStep(false)
		if open.Abort != nil || len(step.Commands)+len(step.Later) > 0 || !strings.Contains(step.Instruction, open.Coordinator.TransactionalID) {
			t.Errorf("%+v: %+v", open, step)
		}
		if younger := (Urgency{began: open.Began + 1}); !younger.Exceeds(r.Urgency()) {
			t.Error("it hides a transaction that may hang")
		}
	}
}
