package evidence

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// A broker that was down while a topic was deleted or a partition was reassigned still has the
// directory. So does a broker whose cluster has lost its metadata, or has gone back to an old copy
// of it. Startup sets the directory aside in both cases, but only the second is a loss.
//
// This file tells the two apart with the help of two replayed copies of the KRaft metadata log: the newest one
// available, and the broker's own, which shows what it knew when it stopped.

// retirement returns the severity for a directory that the metadata doesn't assign to its broker. It is a note if the
// cluster has retired the replica (deleted or reassigned it on purpose), an error if the metadata rules that out, and a
// warning if it is unknown. The receiver has what is known about that directory.
func (a *stateBuilder) retirement() finding.Severity {
	d, newest := a.logDir, a.logDir.Cluster
	replica := cluster.Replica{Topic: a.TopicID, Partition: a.partition.ParsedName.Partition, Node: d.NodeID()}
	own := d.brokersCopy()
	seenBeforeStop := own != nil && own.Retired(replica)
	if newest.Retired(replica) || seenBeforeStop {
		return finding.Info
	}
	// No record shows a retirement. But there may have been one before a metadata snapshot, which has only the
	// resulting state. So the other evidence decides.
	switch {
	case !newest.hidesChangesSince(own):
		return finding.Error // every change since the broker stopped has a record, so there was no retirement
	case !d.knowsOtherPartitions():
		return finding.Error // the broker never ran with this metadata
	case own != nil && own.assigns(replica):
		return finding.Info // the broker had the replica when it stopped, so it was retired since
	case own != nil:
		return finding.Error // the broker's own metadata doesn't assign the replica to it either
	case !hasWatermark(a.partition):
		return finding.Error // the high watermark checkpoint has no entry for it, so the broker has never served it
	case a.Topic != nil:
		return finding.Info // the metadata still has the topic, so other brokers have the partition
	}
	return finding.Warning
}

// brokersCopy returns the broker's own copy of the metadata log, nil if it isn't available.
func (d *Dir) brokersCopy() *Cluster {
	for _, c := range d.setup.Clusters {
		sameNode := c.NodeID != nil && *c.NodeID == d.NodeID()
		sameCluster := c.ClusterID != nil && *c.ClusterID == d.Listing.ClusterID()
		if sameNode && sameCluster {
			return c
		}
	}
	return nil
}

// hidesChangesSince reports whether c lacks the records of some changes since an older copy, which may be nil. For
// example, if the older copy ends at offset 100 and c's snapshot (c.Checkpoint) covers the offsets up to 150, c has
// only the result of the records 101 to 150. A summarised copy has no records at all, because it comes from a file in
// which another machine has written only the resulting state.
func (c *Cluster) hidesChangesSince(older *Cluster) bool {
	seen := int64(-1)
	if older != nil {
		seen = older.LastOffset
	}
	if c.summarised {
		return c.LastOffset > seen
	}
	return c.Checkpoint != nil && c.Checkpoint.EndOffset > seen+1
}

func (c *Cluster) assigns(r cluster.Replica) bool {
	t := c.Topics[r.Topic]
	return t != nil && t.Partitions[r.Partition] != nil && slices.Contains(t.Partitions[r.Partition].Replicas, r.Node)
}

// knowsOtherPartitions reports whether the metadata has the topic id of at least one of the
// broker's directories, which shows that the broker ran with this metadata.
func (d *Dir) knowsOtherPartitions() bool {
	return slices.ContainsFunc(d.Broker.Dirs, d.Cluster.hasTopicOf)
}
