package evidence

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file finds out whether a broker has ever run on a log dir. Some files don't prove that: the
// output of kafka-storage.sh format, the empty checkpoints of a failed startup, and restored
// partitions.

// HasRun reports whether this is the metadata of a cluster that has run. Since Kafka 3.9, a format
// may write a checkpoint with nothing but features and voters. c may be nil.
func (c *Cluster) HasRun() bool {
	return c != nil && (c.LastOffset >= 0 || len(c.Topics) > 0)
}

// HasHistory reports whether a broker has run on the log dir. The evidence is a clean-shutdown marker, or a
// checkpoint of recovery points or high watermarks, which lists the broker's partitions.
func (d *Dir) HasHistory() bool {
	if d.Listing.Clean() {
		return true
	}
	// Empty checkpoints normally prove nothing, because a failed startup leaves them. But a full disk can empty
	// them too, and without KRaft metadata there is no other evidence. So there they count, if the log dir has
	// topics.
	emptyOnesCount := d.Broker.Mode != KRaft && hasTopics(d.Listing)
	counts := func(checkpoint *logdir.Entry) bool {
		return checkpoint != nil && (checkpoint.Size > 0 || emptyOnesCount)
	}
	return counts(d.Listing.RecoveryPoints) || counts(d.Listing.HighWatermarks)
}

// HasOwnPast reports whether anything shows that a node has run on the log dir. It is wider than HasHistory: it
// also accepts the registration of the directory id, and records in the log dir's own metadata log.
func (d *Dir) HasOwnPast() bool {
	return d.HasHistory() || d.Registered() || d.ownMetadataLog().HasRun()
}

// BootstrapsTopics reports whether the node begins its metadata with the topics that kafsck rebuild-metadata
// has written for it.
func (d *Dir) BootstrapsTopics() bool { return bootstrapsTopics(d.Listing) }

func hasTopics(d *logdir.Dir) bool {
	return slices.ContainsFunc(d.Partitions, func(ref logdir.PartitionRef) bool { return !ref.ParsedName.IsMetadata() })
}

// newlyFormatted reports whether a log dir has an id that no broker has registered, and no history.
func (d *Dir) newlyFormatted() bool {
	hasID := d.MetaProperties != nil && d.MetaProperties.DirectoryID != nil
	return hasID && !d.HasHistory() && !d.Registered()
}

// PastMetadata returns the metadata of the log dir's cluster, if that has run. For a new disk it
// comes from the other log dirs with its cluster id. It returns nil if there is none.
func (d *Dir) PastMetadata() *Cluster {
	if d.Cluster.HasRun() {
		return d.Cluster
	}
	for _, o := range d.logDirsOfCluster() {
		if c := d.setup.Clusters.Of(o, new(o.Meta().Value)); c.HasRun() {
			return c
		}
	}
	return nil
}

// HasBlankMetadataLog reports whether a possible controller has a metadata log without any record, as kafka-storage.sh
// format leaves it, although another copy shows that the cluster has topics. That is no better than a missing log.
func (d *Dir) HasBlankMetadataLog() bool {
	own := d.ownMetadataLog()
	isBlank := own != nil && own.Current() && !own.HasRun()
	return isBlank && d.Broker.Role != RoleBroker && d.Cluster.hasTopics() && !d.BootstrapsTopics()
}

// hasTopics reports whether the metadata has a topic. c may be nil.
func (c *Cluster) hasTopics() bool { return c != nil && len(c.Topics) > 0 }

// AnswersForMissingDisks reports whether this is the log dir for which the disks are reported that the broker's
// configuration lacks. That is the first new disk, which presumably replaces them, or else the one with the metadata log.
func (d *Dir) AnswersForMissingDisks() bool {
	b := &d.Broker
	if !b.HasAllDirsFromConfig {
		return false
	}
	for _, path := range b.Config.LogDirs {
		disk := d.setup.dirAt(d.Listing, path)
		id := disk.Meta().Value.DirectoryID
		isNew := id != nil && !wasUsedByBroker(disk) && d.Cluster.ownerOf(id) < 0
		if isNew && slices.Contains(d.setup.Dirs, disk) {
			return disk == d.Listing
		}
	}
	return isAt(d.Listing, b.Config.MetadataLogDir)
}
