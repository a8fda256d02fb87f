package cluster

import "slices"

// Replica is one broker's copy of a partition.
type Replica struct {
	Topic           UUID
	Partition, Node int32
}

// Retired reports whether a record of the metadata log has deleted the replica's topic, or has reassigned the
// partition away from its broker. The image is built by replaying that log from a KRaft snapshot on, so it doesn't
// know of replicas that were removed before the snapshot.
func (im *Image) Retired(r Replica) bool { return im.retired[r] }

// retire records that the replicas of a partition are removed, except on the brokers in stay.
func (im *Image) retire(topic UUID, number int32, p *Partition, stay []int32) {
	for _, node := range p.Replicas {
		if slices.Contains(stay, node) {
			continue
		}
		if im.retired == nil {
			im.retired = map[Replica]bool{}
		}
		im.retired[Replica{topic, number, node}] = true
	}
}
