package txnstate

import (
	"regexp"
	"slices"
)

// A coordinator stores each epoch of a producer before the producer can use it. But a power cut can take more seconds
// from __transaction_state than from another partition. The coordinator then hands out an epoch that the partition
// refuses as too old, and the producer is locked out.

// Seen is what a partition remembers of a producer.
type Seen struct {
	ProducerID    int64
	Epoch         int16
	InTransaction bool
}

// epochPerTransaction is the first transaction version in which every commit and abort raises the epoch.
const epochPerTransaction = 2

// LocksOut reports whether a restarted producer can't write to a partition that has seen it. Either the partition
// refuses the marker of the pending transaction, which then never ends, or it refuses the producer's next epoch.
//
// For example, a transaction is Ongoing in epoch 7. The coordinator aborts it with a marker of epoch 8, and then gives the
// producer epoch 9.
func (s *State) LocksOut(topic string, partition int32, seen Seen) bool {
	if seen.ProducerID != s.ProducerID {
		return false
	}
	if s.SendsMarkerTo(topic, partition) {
		return s.MarkerIsRefused(seen)
	}
	return seen.isPast(s.markerEpoch() + 1)
}

// MarkerIsRefused reports whether a partition refuses the marker that would end the pending transaction.
func (s *State) MarkerIsRefused(seen Seen) bool {
	switch {
	case seen.ProducerID != s.ProducerID:
		return false
	case s.ClientVersion < epochPerTransaction: // a marker may have the epoch of its transaction
		return int(seen.Epoch) > s.markerEpoch()
	}
	return seen.isPast(s.markerEpoch())
}

// WillEnd reports whether the coordinator is going to commit or abort the transaction that is open in a partition. A
// marker ends whatever its producer has open there, even if that began in an earlier epoch.
func (s *State) WillEnd(topic string, partition int32, seen Seen) bool {
	return s.SendsMarkerTo(topic, partition) && !s.MarkerIsRefused(seen)
}

// SendsMarkerTo reports whether a transaction is pending, and includes a partition.
func (s *State) SendsMarkerTo(topic string, partition int32) bool {
	return s.Pending() && s.includes(topic, partition)
}

// IsAfter reports whether the pending transaction began after the transaction that a partition has seen. A
// coordinator only begins it once all partitions have the markers of the previous one.
func (s *State) IsAfter(seen Seen) bool {
	epochOfBatches := int(s.ProducerEpoch)
	commitRaisesEpoch := s.State == "PrepareCommit" && s.ClientVersion >= epochPerTransaction
	if commitRaisesEpoch || s.State == "PrepareAbort" { // any abort may have fenced the producer
		epochOfBatches--
	}
	return s.Pending() && s.ProducerID == seen.ProducerID && epochOfBatches > int(seen.Epoch)
}

func (s *State) includes(topic string, partition int32) bool {
	return slices.ContainsFunc(s.Partitions, func(t TopicPartitions) bool {
		return t.Topic == topic && slices.Contains(t.Partitions, partition)
	})
}

// markerEpoch returns the epoch of the marker that ends the latest transaction if its producer restarts.
func (s *State) markerEpoch() int {
	if s.State == "Ongoing" {
		return int(s.ProducerEpoch) + 1
	}
	return int(s.ProducerEpoch)
}

// isPast reports whether the partition has a later epoch, or already has records of this one.
func (s Seen) isPast(epoch int) bool {
	return int(s.Epoch) > epoch || int(s.Epoch) == epoch && s.InTransaction
}

// streamsID matches APPLICATION-PROCESS-THREAD, where PROCESS is a UUID.
var streamsID = regexp.MustCompile(`.-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-[0-9]+$`)

// IsOfStreams reports whether the transactional id has the form that Kafka Streams gives it with exactly_once_v2.
func (s *State) IsOfStreams() bool { return streamsID.MatchString(s.ID) }
