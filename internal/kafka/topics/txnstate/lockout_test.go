package txnstate_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// TestLockedOutProducers in internal/dev/incidents confirms the rule with a real broker.
func TestLocksOut(t *testing.T) {
	for _, c := range []struct {
		state     string
		version   int16
		topic     string
		partition int32
		// The lowest epochs that lock the producer out if the coordinator has epoch 7.
		afterMarker, inTransaction int16
	}{
		{"CompleteCommit", 2, "t", 0, 9, 8},
		{"Ongoing", 2, "t", 0, 9, 8},
		{"Ongoing", 2, "t", 1, 10, 9},
		{"Ongoing", 2, "other", 0, 10, 9},
		{"PrepareCommit", 2, "t", 0, 8, 7},
		{"PrepareCommit", 0, "t", 0, 8, 8},
		{"Ongoing", 0, "t", 0, 9, 9},
	} {
		s := txnstate.State{State: c.state, ProducerID: 1, ProducerEpoch: 7, ClientVersion: c.version}
		s.Partitions = []txnstate.TopicPartitions{{Topic: "t", Partitions: []int32{0}}}
		if c.state == "CompleteCommit" {
			s.PendingMs = -1
		}
		for epoch := range int16(12) {
			for open, from := range map[bool]int16{false: c.afterMarker, true: c.inTransaction} {
				seen := txnstate.Seen{ProducerID: 1, Epoch: epoch, InTransaction: open}
				if got := s.LocksOut(c.topic, c.partition, seen); got != (epoch >= from) {
					t.Errorf("%+v: epoch %d, open %v: locked out is %v", c, epoch, open, got)
				}
				other := seen
				other.ProducerID = 2
				if s.LocksOut(c.topic, c.partition, other) || s.MarkerIsRefused(other) {
					t.Errorf("%+v: the epoch of another producer counts", c)
				}
			}
		}
	}
}

func TestWhetherThePendingTransactionIsALaterOne(t *testing.T) {
	for _, c := range []struct {
		state   string
		version int16
		// firstLater is the lowest epoch of the coordinator that can't belong to a transaction with batches of epoch 5.
		firstLater int16
	}{
		{"Ongoing", 0, 6},
		{"Ongoing", 2, 6},
		{"PrepareCommit", 0, 6},
		{"PrepareCommit", 2, 7},
		{"PrepareAbort", 0, 7},
		{"PrepareAbort", 2, 7},
	} {
		for epoch := range int16(9) {
			s := txnstate.State{State: c.state, ProducerID: 1, ProducerEpoch: epoch, ClientVersion: c.version}
			if got := s.IsAfter(txnstate.Seen{ProducerID: 1, Epoch: 5}); got != (epoch >= c.firstLater) {
				t.Errorf("%+v: with epoch %d, got %t", c, epoch, got)
			}
			if s.IsAfter(txnstate.Seen{ProducerID: 2}) {
				t.Errorf("%+v: the epoch of another producer counts", c)
			}
		}
	}
}

// A transaction of epoch 5 is open in t-1.
func TestWhetherTheCoordinatorEndsATransaction(t *testing.T) {
	here := []txnstate.TopicPartitions{{Topic: "t", Partitions: []int32{0, 1}}}
	elsewhere := []txnstate.TopicPartitions{{Topic: "t", Partitions: []int32{0}}, {Topic: "u", Partitions: []int32{1}}}
	for name, c := range map[string]struct {
		state txnstate.State
		want  bool
	}{
		"it is ongoing":              {state: txnstate.State{State: "Ongoing", ProducerEpoch: 5, Partitions: here}, want: true},
		"it is about to commit":      {state: txnstate.State{State: "PrepareCommit", ProducerEpoch: 6, Partitions: here}, want: true},
		"a later marker ends it too": {state: txnstate.State{State: "Ongoing", ProducerEpoch: 6, Partitions: here}, want: true},
		"the marker is too old":      {state: txnstate.State{State: "PrepareCommit", ProducerEpoch: 4, Partitions: here}},
		"the markers go elsewhere":   {state: txnstate.State{State: "Ongoing", ProducerEpoch: 5, Partitions: elsewhere}},
		"nothing is pending":         {state: txnstate.State{State: "CompleteAbort", ProducerEpoch: 5, Partitions: here, PendingMs: -1}},
	} {
		if got := c.state.WillEnd("t", 1, txnstate.Seen{Epoch: 5, InTransaction: true}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
