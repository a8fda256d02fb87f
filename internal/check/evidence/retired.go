package evidence

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// A broker that was down while a topic was deleted or a partition was reassigned still has the
// directory. So does a broker whose cluster has lost its metadata, or has gone back to an old copy
// of it. Startup sets the directory aside in both cases, but only the second is a loss.

// retirement returns the severity for a directory that the metadata doesn't assign to its broker.
// It is a note if the cluster has retired the replica (deleted or reassigned it on purpose), an
// error if the metadata rules that out, and a warning if it is unknown.
func (a *stateBuilder) retirement() finding.Severity {
	d, newest := a.dir, a.dir.Cluster
	replica := cluster.Replica{Topic: a.ID, Partition: a.p.Dir.Partition, Node: d.Node()}
	own := d.brokersCopy()
	seenBeforeStop := own != nil && own.Retired(replica)
	if newest.Retired(replica) || seenBeforeStop {
		return finding.Info
	}
	// A snapshot keeps no trace of the record that retired the replica.
	switch {
	case !newest.hidesChangesSince(own), !d.knowsOtherPartitions():
		return finding.Error // no snapshot can hide a retirement, or the broker never ran with this metadata
	case own != nil && own.assigns(replica):
		return finding.Info // the broker had the replica when it stopped, so it was retired since
	case own != nil, !a.line(logdir.KindHighWatermarks, "").listed: // no entry in the high watermark checkpoint
		return finding.Error // the broker has never served it
	case a.Topic != nil:
		return finding.Info // the topic still exists, so other brokers have the partition
	}
	return finding.Warning
}

// brokersCopy returns the broker's own copy of the metadata log, nil if it isn't available.
func (d *Dir) brokersCopy() *Cluster {
	for _, c := range d.setup.Clusters {
		sameNode := c.NodeID != nil && *c.NodeID == d.Node()
		sameCluster := c.ClusterID != nil && *c.ClusterID == ClusterID(d.Listing)
		if sameNode && sameCluster {
			return c
		}
	}
	return nil
}

// hidesChangesSince reports whether c knows some changes since an older copy only from a snapshot
// or a summary, without their records. older may be nil.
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
	known := func(ref logdir.PartitionRef) bool {
		if d.Cluster.topicsByName[ref.Dir.Topic] == nil {
			return false
		}
		p, err := ref.Open()
		return err == nil && d.Cluster.Topics[p.TopicID().Value] != nil
	}
	return slices.ContainsFunc(d.Broker.Dirs, func(o *logdir.Dir) bool { return slices.ContainsFunc(o.Partitions, known) })
}
