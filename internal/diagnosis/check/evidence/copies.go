package evidence

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/election"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// Copies are the other replicas of a partition, according to the cluster's
// metadata.
type Copies struct {
	// Known is false if no metadata log has the partition.
	Known bool
	// Leader is −1 if there is none, as after a clean shutdown of all brokers.
	Leader int32
	// InSync are the last in-sync replicas, including the one in this log dir
	// if it was in sync. If the ISR is empty, they are the eligible leader replicas (KIP-966).
	InSync []int32
	// Others are all other replicas.
	Others []int32
}

// Copies returns the replicas of a partition other than the one in this log
// dir.
func (d *Dir) Copies(topic string, id statefile.UUID, partition int32) Copies {
	none := Copies{Leader: -1}
	// Without this broker's id, it can't be told from the others, and its own replica would be taken for another copy.
	if !d.knowsAssignment() {
		return none
	}
	t := d.Cluster.Topic(topic, id)
	if t == nil || t.Partitions[partition] == nil {
		return none
	}
	p := t.Partitions[partition]
	c := Copies{Known: true, Leader: p.Leader, InSync: Election(p).LastInSync()}
	c.Others = slices.DeleteFunc(slices.Clone(p.Replicas), func(node int32) bool { return node == d.NodeID() })
	return c
}

// Election returns the part of a partition's metadata that decides leader elections, without the
// topic's settings.
func Election(p *cluster.Partition) *election.State {
	return &election.State{Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR, LastKnownELR: p.LastKnownELR}
}

// NodeID returns the id of the broker that the log dir belongs to, −1 if it is unknown.
func (d *Dir) NodeID() int32 {
	switch {
	case d.MetaProperties != nil:
		return d.MetaProperties.ID()
	case d.Broker.Mode == ZooKeeper && d.Broker.HasAllDirsFromConfig && d.Listing.Meta().Absent():
		return d.Broker.configuredID()
	}
	return -1
}

// configuredID returns the id that a ZooKeeper broker writes into a log dir without
// meta.properties. If its configuration has none, it takes the id from its other log dirs
// (KafkaServer.getOrGenerateBrokerId).
func (b *Broker) configuredID() int32 {
	id := b.Config.NodeID
	for _, d := range b.Dirs {
		if id < 0 {
			id = d.Node()
		}
	}
	return id
}
