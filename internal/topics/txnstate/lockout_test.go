package txnstate_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/topics/txnstate"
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
