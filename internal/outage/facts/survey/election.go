package survey

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/broker/election"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file answers whether Kafka could elect a stopped broker before it has caught up. Package election has the
// controller's rules.
//
// "Epoch" here is the broker epoch in the marker file .kafka_cleanshutdown. A broker that registers with that
// epoch stays among the eligible leader replicas (ELR). Without it, the controller assumes a crash, and removes
// the broker from the ELR.

// MayLead reports whether the stopped broker of a log dir can be elected for the partition of a
// line of --leaders, before it has caught up. The line must be newer than the broker's shutdown.
func (c *Cluster) MayLead(d *facts.LogDir, line *described.Partition) bool {
	return c.electionIn(line, d).MayLead(d.Evidence.NodeID(), election.Registration(c.mayKnowBrokerEpoch(d)))
}

// electionIn returns the controller's state of a partition, from its line in --leaders and the settings in
// the files of a log dir.
func (c *Cluster) electionIn(line *described.Partition, d *facts.LogDir) *election.State {
	// ELRUnknown means that the line doesn't show the ELR. Only KRaft has one, so with ZooKeeper "Elr: N/A"
	// means that there is none. But a ZooKeeper controller never empties the ISR, so a line with an empty ISR
	// doesn't come from one, and its ELR stays unknown.
	withZooKeeper := d.Evidence.Broker.Mode == evidence.ZooKeeper && !d.Evidence.Broker.ModeGuessed
	hasNoELR := withZooKeeper && len(line.ISR) > 0
	return &election.State{
		Leader: line.Leader, Replicas: line.Replicas, ISR: line.ISR,
		ELR: line.ELR, LastKnownELR: line.LastKnownELR, ELRUnknown: line.ELRUnknown && !hasNoELR,
		MinISR:  c.Leaders.Topics[line.Topic].MinISR(),
		Unclean: c.uncleanSourcesOf(line, d).mayBeOn(),
	}
}

// nameOf returns the name of the directory of a line's partition, spelled as Kafka writes it (Canonical).
func nameOf(line *described.Partition) logdir.PartitionDir {
	return logdir.PartitionDir{Topic: line.Topic, Partition: line.Number, Canonical: true}
}

// hasIntactMetadataOf reports whether kafsck has all the metadata that a node has fetched. It does if that node's
// copy of the metadata log, for the cluster of p, was given and has lost nothing.
func (c *Cluster) hasIntactMetadataOf(p *Partition, node int32) bool {
	copies, _ := c.Store.Clusters() // the report names those that can't be read
	return slices.ContainsFunc(copies, func(copied *evidence.Cluster) bool { return isCurrentCopyOf(copied, p.ClusterID, node) })
}

// isCurrentCopyOf reports whether a copy of the metadata log belongs to a node, and has lost nothing. A log that
// has only been formatted may replace a lost one.
func isCurrentCopyOf(copied *evidence.Cluster, clusterID string, node int32) bool {
	ofCluster := copied.ClusterID != nil && *copied.ClusterID == clusterID
	ofNode := copied.NodeID != nil && *copied.NodeID == node
	return node >= 0 && ofCluster && ofNode && copied.Current() && copied.HasRun()
}

// LeadsOnlyByEpoch reports whether another broker leads, and a replica can only be elected next because its
// clean-shutdown marker has a broker epoch, which keeps it in the ELR.
//
// That is only known if --leaders lists the partition and is current, which means that it was saved after the given
// brokers stopped. stateSinceShutdownOf then returns the leader, ISR and ELR from that file. The result is false for a
// backup or a replica on another machine, which has no log dir with a marker to read.
func (p *Partition) LeadsOnlyByEpoch(r *Replica) bool {
	return p.InCurrentLeadersFile && r.LogDir != nil && r.MayLead() && leadsOnlyByEpoch(p.stateSinceShutdownOf(r), r.Node)
}

// leadsOnlyByEpoch reports whether making a broker register as after a crash is a safe way to keep it from being
// elected. That requires another broker to be the leader, because an offline partition may have to wait for this
// one.
func leadsOnlyByEpoch(state *election.State, node int32) bool {
	return !state.MayLead(node, election.WithoutEpoch) && state.Leader != election.NoLeader
}

// Reassigned reports whether a current --leaders file no longer gives the partition to a replica's broker. If that file
// lists the partition, p.electionState comes from it.
func (p *Partition) Reassigned(r *Replica) bool {
	return p.InCurrentLeadersFile && !slices.Contains(p.electionState.Replicas, r.Node)
}

// NeedingEpoch returns a partition that may need the broker of a log dir to stay in the ELR, or nil if --leaders shows
// that none does. Without the broker, such a partition might stay offline or elect a replica with fewer records. If the
// broker registers as after a crash, it leaves the ELR of all its partitions, including those on its other disks and
// those that this run doesn't read.
func (c *Cluster) NeedingEpoch(d *facts.LogDir) *logdir.PartitionDir {
	node := d.Evidence.NodeID()
	for _, name := range c.partitionsOf(d) {
		line := c.Leaders.Partition(name.Topic, name.Partition)
		// A partition that --leaders doesn't list may need the broker too.
		if line == nil || c.electionIn(line, d).Needs(node) {
			return &name
		}
	}
	return nil
}

// partitionsOf returns the partitions that any source gives to the broker of a log dir, in order.
func (c *Cluster) partitionsOf(d *facts.LogDir) []logdir.PartitionDir {
	node := d.Evidence.NodeID()
	names := make(map[logdir.PartitionDir]bool)
	add := func(topic string, number int32) {
		names[logdir.PartitionDir{Topic: topic, Partition: number, Canonical: true}] = true
	}
	for _, disk := range d.Evidence.Broker.Dirs {
		for _, ref := range disk.Partitions {
			if name := ref.ParsedName; !name.IsMetadata() && !name.Marker.IsDeleteOrStray() {
				add(name.Topic, name.Partition)
			}
		}
	}
	if metadata := d.Evidence.PastMetadata(); metadata != nil {
		for _, topic := range metadata.Topics {
			for number, state := range topic.Partitions {
				if slices.Contains(state.Replicas, node) {
					add(topic.Name, number)
				}
			}
		}
	}
	for _, topic := range c.Leaders.Topics {
		for number, line := range topic.Partitions {
			if slices.Contains(line.Replicas, node) {
				add(topic.Name, number)
			}
		}
	}
	return slices.SortedFunc(maps.Keys(names), func(a, b logdir.PartitionDir) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
}

// mayKnowBrokerEpoch reports whether the marker of a log dir may have the broker's last epoch. One log dir
// without it is enough for the broker to register as after a crash.
func (c *Cluster) mayKnowBrokerEpoch(d *facts.LogDir) bool {
	if known, ok := c.epochKnown[d]; ok {
		return known
	}
	if c.epochKnown == nil {
		c.epochKnown = make(map[*facts.LogDir]bool)
	}
	marker := logdir.Parse(d.Evidence.Listing.CleanShutdown, statefile.ReadCleanShutdown)
	c.epochKnown[d] = mayHaveBrokerEpoch(d.Evidence.Listing.Clean(), marker.Err == nil, marker.Value.BrokerEpoch != nil)
	return c.epochKnown[d]
}

// mayHaveBrokerEpoch reports whether Kafka may find an epoch in a log dir's clean-shutdown marker.
// It may be able to read a marker that kafsck can't.
func mayHaveBrokerEpoch(hasMarker, readable, hasEpoch bool) bool {
	return hasMarker && (!readable || hasEpoch)
}
