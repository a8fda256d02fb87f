package status

import "github.com/kafsck/kafsck/internal/outage/facts"

// LockedOutObject is a transactional producer that a partition refuses, because its coordinator has an older epoch.
type LockedOutObject struct {
	TransactionalID  string `json:"transactionalId"`
	ProducerID       int64  `json:"producerId"`
	CoordinatorEpoch int16  `json:"epochInCoordinator"`
	Partition        string `json:"partition"`
	PartitionEpoch   int16  `json:"epochInPartition"`
	// Streams means that Kafka Streams has derived the transactional id from its process id.
	Streams bool `json:"streams,omitempty"`
}

// LockedOutObjectsOf returns the producers that a check has found to be locked out.
func LockedOutObjectsOf(found *facts.Report, names Names) (all []LockedOutObject) {
	for _, l := range found.LockedOut {
		object := LockedOutObject{
			TransactionalID:  l.Coordinator.ID,
			ProducerID:       l.Coordinator.ProducerID,
			CoordinatorEpoch: l.Coordinator.ProducerEpoch,
			Partition:        names.Partition(l.Replica.Name.String()),
			PartitionEpoch:   l.Epoch,
			Streams:          l.Coordinator.IsOfStreams(),
		}
		if names != Verbatim { // a bundle has nothing from the key of a record
			object.TransactionalID = "(withheld)"
		}
		all = append(all, object)
	}
	return all
}
