package evidence

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// At startup, a KRaft broker deletes the partitions that the metadata doesn't assign to it, or renames them to -stray.
// This file predicts that. It is harmless if the partition was deleted or moved on purpose ("retired"), but not if the
// metadata was lost.

// findStartupAction finds out what the next startup does with the directory (Kafka's LogManager.loadLog and
// isStrayReplica). The action remains Stays unless the broker will delete the directory or treat it as a new stray.
func (a *stateBuilder) findStartupAction() {
	if a.awaitsFinalName() {
		a.reportUnfinishedInstallation()
		return
	}
	if !a.partition.HasName || a.partition.ParsedName.Topic == logdir.MetadataTopic {
		return
	}
	if !a.hasBatches() && !a.isForgottenByOnlyController() {
		return
	}
	switch a.partition.ParsedName.Marker { // the suffix of the directory's name
	case logdir.Stray:
		a.reportStrayDir()
	case logdir.Delete:
		a.reportDeleteDir()
	default:
		if why := a.logDir.strayReason(a.partition); why != "" {
			a.reportBecomesStray(why)
		} else {
			a.reportMisnamed()
		}
	}
}

// isForgottenByOnlyController reports whether startup drops a partition that nobody has deleted, and no other node knows it. That
// matters even without records, because the topic's clients would fail, or create it again with default settings.
func (a *stateBuilder) isForgottenByOnlyController() bool {
	d := a.logDir
	isOnlyController := slices.Equal(d.Broker.Voters, []int32{d.NodeID()})
	if !isOnlyController || a.partition.ParsedName.Marker != logdir.NoMarker || a.TopicID == statefile.ZeroUUID {
		return false
	}
	return d.strayReason(a.partition) != "" && a.retirement() == finding.Error
}

// awaitsFinalName reports whether the directory is a copy whose installation has stopped, and left the broker without
// the partition.
func (a *stateBuilder) awaitsFinalName() bool {
	name := a.partition.ParsedName
	if !name.IsBeingInstalled() || a.logDir.BrokerRunning || a.partition.Newest() == nil {
		return false
	}
	return a.logDir.Listing.OfBroker() && !a.logDir.Broker.Has(name.Topic, name.Partition)
}

func (a *stateBuilder) reportUnfinishedInstallation() {
	a.StartupAction = Delete
	f := a.at(finding.PartitionDelete)
	f.Severity = finding.Error
	f.Message = fmt.Sprintf("the installation of %s has stopped before the new copy got its final name", a.partition.ParsedName)
	a.Findings = append(a.Findings, f)
}

// IsUnfinishedInstallation reports whether a finding is about a -delete directory that nobody has meant to delete. A real
// deletion is never an error. f may be nil.
func IsUnfinishedInstallation(f *finding.Finding) bool {
	return f != nil && f.Code == finding.PartitionDelete && f.Severity == finding.Error
}

// reportDeleteDir reports the records in a -delete directory, which the next startup removes.
func (a *stateBuilder) reportDeleteDir() {
	a.StartupAction = Delete
	f := a.at(finding.PartitionDelete)
	f.Message = fmt.Sprintf("the partition was deleted, but still holds the offsets %d to %d", a.StartOffset, a.EndOffset-1)
	// If the topic still exists and the partition is served elsewhere, this is only what a move has left behind.
	a.Retired = a.Topic != nil && a.TopicID != statefile.ZeroUUID && a.servedElsewhere()
	if a.Retired {
		f.Severity, f.Message = finding.Info, fmt.Sprintf("the partition was moved, but still holds the offsets %d to %d", a.StartOffset, a.EndOffset-1)
	}
	a.Findings = append(a.Findings, f)
}

// reportBecomesStray reports a directory that the next startup will treat as a stray, for the reason why.
func (a *stateBuilder) reportBecomesStray(why string) {
	a.StartupAction = Stray
	f := a.at(finding.PartitionStray)
	f.Message = fmt.Sprintf("%s; this directory holds the offsets %d to %d", why, a.StartOffset, a.EndOffset-1)
	if !a.hasBatches() {
		f.Message = why + "; this directory holds no records"
	}
	f.Broker = "the broker renames the directory to " + filepath.Base(a.partition.Path) +
		".ID-stray at the next startup; Kafka 3.3 to 3.6 delete it"
	if a.logDir.Broker.Release.Before(3, 7) {
		f.Broker = "the broker deletes the directory about a minute after the next startup"
	}
	if a.TopicID != statefile.ZeroUUID {
		f.Severity = a.retirement() // Info if it was retired, Error if it wasn't, Warning if that is unknown
	}
	switch f.Severity {
	case finding.Info:
		a.Retired = true
		f.Message = "it was deleted or moved while the broker was down: " + f.Message
	case finding.Warning:
		f.Message += "; the broker's own metadata log would show whether the topic was deleted"
	}
	// If KRaft mode is only a guess, the broker may have gone back to ZooKeeper, where none of this applies. So an
	// error is lowered to a warning.
	if a.logDir.Broker.ModeGuessed {
		f.Severity, f.Broker = min(f.Severity, finding.Warning), "unless the migration to KRaft was reverted (pass --config to check that), "+f.Broker
	}
	a.Findings = append(a.Findings, f)
}

// servedAfterStartup reports whether this is a partition of a topic that its stopped broker will serve.
func (a *stateBuilder) servedAfterStartup() bool {
	return !a.logDir.BrokerRunning && !a.partition.ParsedName.IsMetadata() &&
		a.StartupAction == Stays && a.partition.ParsedName.Marker == logdir.NoMarker
}

// servedElsewhere reports whether another directory of this broker, or another broker, has
// taken the partition over.
func (a *stateBuilder) servedElsewhere() bool {
	name := a.partition.ParsedName
	return a.logDir.Broker.Has(name.Topic, name.Partition) ||
		len(a.logDir.Copies(name.Topic, a.TopicID, name.Partition).Others) > 0
}

// reportMisnamed reports a directory that has the id of another topic, such as a copy under
// a wrong name (InconsistentTopicIdException in ReplicaManager.applyDelta).
func (a *stateBuilder) reportMisnamed() {
	hasOtherTopicsID := a.Topic != nil && a.Topic.Name != a.partition.ParsedName.Topic
	hasMetaProperties := a.logDir.MetaProperties != nil
	if !hasOtherTopicsID || a.logDir.BrokerRunning || !hasMetaProperties || a.partition.ParsedName.Marker != logdir.NoMarker {
		return
	}
	f := finding.About(finding.TopicIDMismatch, a.partition.Metadata.Subject())
	f.Message = fmt.Sprintf("the topic id %s belongs to the topic %s", a.TopicID, a.Topic.Name)
	f.Broker = "the broker can't apply the cluster's metadata: this partition and others stay offline"
	a.Findings = append(a.Findings, f)
}

// at returns a new finding about the whole directory, with its code's default severity: for example, Error for
// PartitionStray and Info for StrayRecords.
func (a *stateBuilder) at(code finding.Code) finding.Finding {
	f := finding.At(code, a.partition.Path)
	f.Offset, f.LastOffset = a.StartOffset, a.EndOffset-1
	return f
}

// strayReason returns why the broker will treat the partition as a stray. It returns "" if the broker
// keeps the partition, or if the metadata doesn't show that.
func (d *Dir) strayReason(dir *logdir.Partition) string {
	node := d.NodeID()
	id := dir.TopicID()
	switch {
	// node is the broker's id, or −1 if unknown.
	case d.Cluster == nil || d.BrokerRunning || node < 0:
		return ""
	case d.lacksTopicID(dir):
		return "partition.metadata is missing, so the broker doesn't know the topic id"
	case !d.knowsTopics() || id.Value == statefile.ZeroUUID:
		return ""
	}
	topic := d.Cluster.Topic(dir.ParsedName.Topic, id.Value)
	if topic == nil {
		return "the cluster has no topic with the id " + id.Value.String()
	}
	p := topic.Partitions[dir.ParsedName.Partition]
	switch {
	case p == nil:
		return "the topic has no partition of this number"
	case !slices.Contains(p.Replicas, node):
		return fmt.Sprintf("the partition isn't assigned to broker %d any more", node)
	}
	return ""
}

// knowsTopics reports whether the available metadata is reliable enough to say that a topic which it lacks
// doesn't exist.
func (d *Dir) knowsTopics() bool {
	c := d.Cluster
	if c == nil {
		return false
	}
	if !c.Undamaged {
		// A damaged copy of the metadata log only counts if it belongs to the only controller, and only its end is
		// damaged. That controller truncates the end and continues with what is before it, so this is the metadata that
		// the cluster will have.
		ofOnlyController := c.NodeID != nil && slices.Equal(d.Broker.Voters, []int32{*c.NodeID})
		return ofOnlyController && c.isOnlyDamagedAtEnd()
	}
	if d.emptiedVoter() {
		return false
	}
	// A broker's own copy may have been emptied. If no other node confirms it, it only counts if it still has
	// the broker's registration.
	return !d.onlyOwnCopy() || d.Broker.Role != RoleBroker || c.Brokers[d.NodeID()] != nil
}

// emptiedVoter reports whether the node may be one of several controllers, and the only available
// metadata is its own log, which has no record. The others may have the real one.
func (d *Dir) emptiedVoter() bool {
	c := d.Cluster
	if c == nil || d.Broker.Role == RoleBroker || len(d.Broker.Voters) == 1 {
		return false
	}
	// kafka-storage.sh format leaves no list of voters for a static quorum. So if no broker has run on this log dir, or
	// on the one with the metadata log, other controllers may exist even though none is known.
	isOnNewDisk := slices.ContainsFunc(d.Broker.Dirs, func(o *logdir.Dir) bool {
		return c.Path == filepath.Join(o.Path, MetadataDir) && !wasUsedByBroker(o)
	})
	mayHavePeers := len(d.Broker.Voters) > 1 || !d.HasHistory() || isOnNewDisk
	isEmpty := c.Undamaged && !c.HasRun() // it has no records or topics
	return mayHavePeers && isEmpty && d.onlyOwnCopy()
}

// onlyOwnCopy reports whether the newest metadata is the broker's own, and no other node has
// a copy that is as new. Which of two equal copies is d.Cluster depends on their order.
func (d *Dir) onlyOwnCopy() bool {
	own := func(c *Cluster) bool { return c.NodeID != nil && *c.NodeID == d.NodeID() }
	confirms := func(c *Cluster) bool {
		ofSameCluster := c.isClusterOf(d.Listing, d.MetaProperties)
		return !own(c) && c.Undamaged && ofSameCluster && !d.Cluster.NewerThan(c)
	}
	return own(d.Cluster) && !slices.ContainsFunc(d.setup.Clusters, confirms)
}

// reportStrayDir reports the records in a directory that an earlier startup has renamed to -stray, unless the
// metadata assigns the partition to other brokers. It is an error if this was the only replica, or if the
// cluster has lost its metadata. Otherwise somebody may have deleted the topic on purpose.
func (a *stateBuilder) reportStrayDir() {
	f := a.at(finding.StrayRecords)
	f.Message = fmt.Sprintf("the broker marked this directory as stray during an earlier startup; it holds the offsets %d to %d", a.StartOffset, a.EndOffset-1)
	var replicas []int32
	if a.Topic != nil && a.Topic.Partitions[a.partition.ParsedName.Partition] != nil {
		replicas = a.Topic.Partitions[a.partition.ParsedName.Partition].Replicas
	}
	switch {
	case slices.ContainsFunc(replicas, func(node int32) bool { return node != a.logDir.NodeID() }):
		return
	case len(replicas) > 0:
		f.Severity, f.Message = finding.Error, f.Message+"; this was the only replica"
	case a.logDir.knowsTopics() && a.logDir.lostTopics():
		f.Severity, f.Message = finding.Error, f.Message+"; the cluster has lost its metadata"
	}
	a.Findings = append(a.Findings, f)
}

// lostTopics reports whether the cluster has started again with empty metadata. Either it has no topics at all,
// or an internal topic such as __consumer_offsets has both a -stray directory and a new one. Nobody deletes
// such a topic on purpose, so it must have been created again after the loss.
func (d *Dir) lostTopics() bool {
	return len(d.Cluster.Topics) == 0 || slices.ContainsFunc(d.Listing.Partitions, func(ref logdir.PartitionRef) bool {
		return ref.ParsedName.Marker == logdir.Stray && topics.IsInternal(ref.ParsedName.Topic) && d.Listing.Has(ref.ParsedName.Topic, ref.ParsedName.Partition)
	})
}
