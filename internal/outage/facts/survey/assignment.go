package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// assignmentOf says whether a partition still belongs to a broker whose own files leave that open. A complete --leaders file
// decides. Without one, an operator who brings a backup of the partition, or accepts its loss, evidently misses it.
func (c *Cluster) assignmentOf(node int32, name logdir.PartitionDir) facts.Assignment {
	for listed := range c.linesOf(node) {
		if listed.String() == name.String() {
			return facts.Assigned
		}
	}
	leadersAreComplete := c.Leaders != nil && !c.Leaders.Cut && c.Leaders.Incomplete() == nil
	switch {
	case leadersAreComplete && node >= 0:
		return facts.NotAssigned
	case matchesAny(c.Missed, name.String()), c.hasBackupOf(name):
		return facts.Assigned
	}
	return facts.AssignmentUnknown
}

// mayBeLedElsewhere reports whether a broker other than some nodes may lead a partition. With ZooKeeper, the ISR in the
// --leaders file decides, which includes the leader. Without that, any broker with a digest may have a replica.
func (c *Cluster) mayBeLedElsewhere(name logdir.PartitionDir, nodes []int32) bool {
	if c.Leaders != nil {
		if line := c.Leaders.Partition(name.Topic, name.Partition); line != nil {
			return slices.ContainsFunc(line.ISR, func(node int32) bool { return !slices.Contains(nodes, node) })
		}
	}
	isReplica := func(r *inventory.Replica) bool { return r.Topic == name.Topic && r.Partition == name.Partition }
	return slices.ContainsFunc(c.Remote, func(b *inventory.Broker) bool { return slices.ContainsFunc(b.Replicas, isReplica) })
}

// hasBackupOf reports whether --from has a directory of a partition.
func (c *Cluster) hasBackupOf(name logdir.PartitionDir) bool {
	hasPartition := func(t *logdir.Target) bool {
		if t.LogDir != nil {
			return t.LogDir.Has(name.Topic, name.Partition)
		}
		return t.Partition != nil && t.Partition.ParsedName.String() == name.String()
	}
	return slices.ContainsFunc(c.openFrom(c.Store), hasPartition)
}
