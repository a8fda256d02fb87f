package txnstate

import "testing"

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
		r := Result{States: []State{{State: c.state, ProducerID: 1, ProducerEpoch: 7, ClientVersion: c.version, Partitions: []TopicPartitions{{"t", []int32{0}}}}}}
		r.age(0)
		s := &r.States[0]
		for epoch := range int16(12) {
			for open, from := range map[bool]int16{false: c.afterMarker, true: c.inTransaction} {
				if got := s.LocksOut(c.topic, c.partition, Seen{1, epoch, open}); got != (epoch >= from) {
					t.Errorf("%+v: epoch %d, open %v: locked out is %v", c, epoch, open, got)
				}
				if other := (Seen{2, epoch, open}); s.LocksOut(c.topic, c.partition, other) || s.MarkerIsRefused(other) {
					t.Errorf("%+v: the epoch of another producer counts", c)
				}
			}
		}
	}
}
