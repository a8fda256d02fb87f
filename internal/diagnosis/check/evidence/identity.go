package evidence

import (
	"errors"
	"io/fs"
	"iter"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file checks that a log dir belongs to the broker that will use it, and that none of the broker's disks is
// missing. It compares the ids in meta.properties with the configuration, the other log dirs and the cluster's
// metadata.

func (d *Dir) metaPath() string { return filepath.Join(d.Path, logdir.KindMetaProperties.String()) }

// wasUsedByBroker reports whether a broker has run on a log dir: it isn't just a place with copies
// of partitions.
func wasUsedByBroker(d *logdir.Dir) bool {
	return d.RecoveryPoints != nil || d.HighWatermarks != nil || d.Clean()
}

// reportUnformatted reports a log dir without meta.properties. With ZooKeeper the broker writes the file, and treats
// any empty directory as a new disk.
//
// f.report adds an error if its first argument is true, and otherwise a warning that the problem is unverified.
// Its other arguments are the code, the file, what the broker does as a result, and the message.
func (f *startupCheck) reportUnformatted() {
	empty := len(f.Listing.Partitions) == 0 && !wasUsedByBroker(f.Listing)
	_, err := f.Listing.FS().Stat(f.Path)
	completes := func(other *logdir.Dir) bool { return f.setup.isUnformattedDiskOf(f.Listing, other) }
	switch b := &f.Broker; {
	case !f.Listing.Meta().Absent(): // the file exists
	case b.Mode == KRaft && errors.Is(err, fs.ErrNotExist):
		f.reportError(finding.LogDirUnformatted, f.Path, brokerDoesNotStart, "%s doesn't exist: its disk isn't mounted, or is mounted elsewhere", f.Path)
	case b.Mode == KRaft: // without a server.properties (Config) or signs of use, the directory may only hold copies
		certain := b.Config != nil || wasUsedByBroker(f.Listing)
		f.report(certain, finding.LogDirUnformatted, f.Path, brokerDoesNotStart, "%s has no meta.properties", f.Path)
	case b.Mode == "" && slices.ContainsFunc(f.setup.Dirs, completes):
		f.reportError(finding.LogDirUnformatted, f.Path, brokerDoesNotStart, "%s has no meta.properties", f.Path)
	case empty && b.Mode == "" && slices.ContainsFunc(f.setup.Dirs, formattedForKRaft): // another log dir suggests KRaft
		f.reportError(finding.LogDirUnformatted, f.Path, brokerDoesNotStart, "%s is empty, and a KRaft node needs a meta.properties: its disk may not be mounted", f.Path)
	case empty:
		f.reportUnverified(finding.LogDirMissing, f.Path, "the broker recreates the partitions of this disk without any records", "%s is empty: its disk may not be mounted", f.Path)
	case b.Mode != ZooKeeper:
		f.reportUnverified(finding.LogDirUnformatted, f.Path, brokerDoesNotStart,
			`the log dir "%s" has no meta.properties. If this broker uses KRaft, it will refuse to start`, f.Path)
	}
}

// isUnformattedDiskOf reports whether a log dir without meta.properties belongs to the KRaft broker of another one. That is so if
// the metadata assigns all of its partitions to that broker, whose other given log dirs have none of them.
func (s *Setup) isUnformattedDiskOf(d, other *logdir.Dir) bool {
	if !d.Meta().Absent() || !wasUsedByBroker(d) || !formattedForKRaft(other) {
		return false
	}
	assigned := make(map[string]bool)
	for _, c := range s.clustersFor(other) {
		for name := range c.disksOf(other.Node()) {
			assigned[name] = true
		}
	}
	known := Broker{Dirs: s.Grouping.DisksOf(other)}
	hasPartitions := false
	for _, ref := range d.Partitions {
		name := ref.ParsedName
		if name.Marker != logdir.NoMarker {
			continue
		}
		if !assigned[name.String()] || known.Has(name.Topic, name.Partition) {
			return false
		}
		hasPartitions = true
	}
	return hasPartitions
}

// checkNodeID compares the log dir's node id with the configuration (MetaPropertiesEnsemble.verify) and
// with the registrations (ClusterControlManager.registerBroker).
func (f *startupCheck) checkNodeID() {
	node := f.NodeID()
	// Without a node id from meta.properties, the only risk is that a broker with partitions gets a new id.
	// That is reported once per broker. It is certain only if all of the broker's log dirs are known, because any other
	// one might have the id.
	if b := &f.Broker; f.MetaProperties == nil || node < 0 {
		if b.generatesID() && f.isFirstLogDir() && len(b.partitionNames()) > 0 {
			f.report(b.HasAllDirsFromConfig, finding.NodeIDMismatch, f.metaPath(), "the broker generates a new id, and serves none of its partitions", "neither the configuration nor a meta.properties has the broker.id")
		}
		return
	}
	if c := f.Broker.Config; c != nil && c.NodeID >= 0 && c.NodeID != node {
		f.reportError(finding.NodeIDMismatch, f.metaPath(), brokerDoesNotStart, "the configuration is for node %d, but %s belongs to node %d", c.NodeID, f.Path, node)
	} else if owner := f.Cluster.ownerOf(f.MetaProperties.DirectoryID); owner >= 0 && owner != node {
		f.reportError(finding.NodeIDMismatch, f.metaPath(), brokerDoesNotStart, "%s belongs to node %d according to its meta.properties, but broker %d has registered its directory.id", f.Path, node, owner)
	}
}

// generatesID reports whether the broker will ask ZooKeeper for a new broker.id, since neither its
// configuration nor any of its log dirs has one.
func (b *Broker) generatesID() bool {
	if b.Mode != ZooKeeper || b.Config == nil {
		return false
	}
	// A log dir counts as written with ZooKeeper if its meta.properties has a broker.id.
	return !b.Config.NamesID() && !slices.ContainsFunc(b.Dirs, writtenWithZooKeeper)
}

// Registered reports whether a broker has registered the directory as one of its log.dirs.
func (d *Dir) Registered() bool { return d.Cluster.ownerOf(d.Listing.Meta().Value.DirectoryID) >= 0 }

// ownerOf returns the broker that has registered a directory id, or −1. c and id may be nil.
func (c *Cluster) ownerOf(id *statefile.UUID) int32 {
	if c != nil && id != nil {
		for _, b := range c.SortedBrokers() {
			if slices.Contains(b.LogDirs, *id) {
				return b.ID
			}
		}
	}
	return -1
}

// reportMetaPropertiesConflict checks meta.properties for conflicts with the log dirs that were given before this one.
func (f *startupCheck) reportMetaPropertiesConflict() {
	const notWithBoth = "a broker with both directories does not start"
	for _, o := range f.setup.Dirs[:slices.Index(f.setup.Dirs, f.Listing)] {
		if f.isTwinOf(o) && !f.setup.wouldStartTogether(f.Listing, o) {
			f.reportUnverified(finding.MetaPropertiesConflict, f.metaPath(), notWithBoth, "%s", describeTwins(o, f.Listing))
			return
		}
		why := conflict(f.Listing, o)
		otherNodeID := f.MetaProperties != nil && min(o.Node(), f.NodeID()) >= 0 && o.Node() != f.NodeID()
		// Two log dirs of one broker must also have the same node id. If the configuration has a node id, that is
		// skipped here, because checkNodeID already reports the log dir that differs from it. Config isn't nil then:
		// only a configuration can put log dirs with different node ids into f.Broker.Dirs.
		if why == "" && otherNodeID && slices.Contains(f.Broker.Dirs, o) && f.Broker.Config.NodeID < 0 {
			why = f.MetaProperties.String()
		}
		if haveOneNodeID(f.Listing, o) && f.setup.Grouping.areWholeNodes(f.Listing, o) {
			f.reportUnverified(finding.MetaPropertiesConflict, f.metaPath(), notWithBoth,
				"%s and %s each have a metadata log, so they aren't disks of one broker: check one at a time", o.Path, f.Path)
			return
		}
		if why != "" {
			f.report(f.setup.wouldStartTogether(f.Listing, o), finding.MetaPropertiesConflict, f.metaPath(), notWithBoth,
				"one broker can't use both %s (%s) and %s (%s)", f.Path, why, o.Path, new(o.Meta().Value))
			return
		}
	}
}

// reportIncompleteMetaProperties reports a meta.properties that lacks an id, as a power cut can leave it. Before Kafka 3.7, a
// broker with ZooKeeper only starts if all these files are equal (BrokerMetadataCheckpoint). Later releases complete them.
func (f *startupCheck) reportIncompleteMetaProperties() {
	other := f.DiskWithMoreIDs()
	if other == nil {
		return
	}
	const message = "%s lacks the ids that %s has, and before Kafka 3.7 a broker doesn't start like that"
	switch release := f.setup.Version; {
	case release == kafkaversion.Version{}:
		if !ranSince37(other) {
			f.reportUnverified(finding.MetaPropertiesConflict, f.metaPath(), brokerDoesNotStart, message, f.metaPath(), other.Path)
		}
	case release.Before(3, 7):
		f.reportError(finding.MetaPropertiesConflict, f.metaPath(), brokerDoesNotStart, message, f.metaPath(), other.Path)
	}
}

// DiskWithMoreIDs returns a log dir of the same ZooKeeper broker whose meta.properties has an id that is absent from the
// file in d, or nil. If d doesn't name its broker, any log dir without a partition in common may be one.
func (d *Dir) DiskWithMoreIDs() *logdir.Dir {
	own := d.Listing.Meta()
	isComplete := own.Value.BrokerID != nil && own.Value.ClusterID != nil
	if !own.OK() || own.Value.Version != 0 || isComplete || d.Broker.Mode == KRaft {
		return nil
	}
	isAlsoHere := func(ref logdir.PartitionRef) bool {
		return ref.ParsedName.Marker == logdir.NoMarker && d.Listing.Has(ref.ParsedName.Topic, ref.ParsedName.Partition)
	}
	for _, other := range slices.Concat(d.Broker.Dirs, d.setup.Dirs) {
		ids := other.Meta().Value
		hasMoreIDs := ids.BrokerID != nil && (own.Value.BrokerID == nil || own.Value.ClusterID == nil && ids.ClusterID != nil)
		mayBeSameBroker := own.Value.BrokerID == nil && !d.Broker.HasAllDirsFromConfig && !slices.ContainsFunc(other.Partitions, isAlsoHere)
		if hasMoreIDs && (d.Broker.Uses(other) || mayBeSameBroker) {
			return other
		}
	}
	return nil
}

// ranSince37 reports whether a log dir has something that only Kafka 3.7 and later write.
func ranSince37(d *logdir.Dir) bool {
	return d.Meta().Value.DirectoryID != nil || d.CleanShutdown != nil && d.CleanShutdown.Size > 0
}

// checkClusterID reports a node that has a different cluster id than most nodes of its cluster.
func (f *startupCheck) checkClusterID() {
	own := f.Listing.ClusterID()
	for _, o := range f.setup.Dirs {
		other := o.ClusterID()
		// If a given log dir of the other cluster has this node id too, that cluster isn't missing this node. That includes
		// the node's own cluster.
		if own == "" || other == "" || f.setup.hasNode(other, f.NodeID()) || !f.setup.isMoreCommon(other, own) {
			continue
		}
		// A shared topic id proves that the nodes belong to one cluster. If the metadata of one merely lists the
		// other's node id, the mismatch is reported as unverified.
		same := shareTopic(f.Listing, o)
		if same || f.setup.expects(other, f.NodeID()) || f.setup.expects(own, o.Node()) {
			f.report(same, finding.ClusterIDMismatch, f.metaPath(), "the node can't join the cluster: INCONSISTENT_CLUSTER_ID",
				"node %d has the cluster id %s, but node %d has %s", f.NodeID(), own, o.Node(), other)
			return
		}
	}
}

// hasNode reports whether a log dir of this node and cluster was given.
func (s *Setup) hasNode(clusterID string, node int32) bool {
	return slices.ContainsFunc(s.Dirs, func(d *logdir.Dir) bool { return d.ClusterID() == clusterID && d.Node() == node })
}

// expects reports whether the metadata of a cluster lists this node, although no given log dir has both that
// cluster id and that node id.
func (s *Setup) expects(clusterID string, node int32) bool {
	return !s.hasNode(clusterID, node) && slices.ContainsFunc(s.Clusters, func(c *Cluster) bool {
		if c.ClusterID == nil || *c.ClusterID != clusterID {
			return false
		}
		registered := c.Brokers[node] != nil || c.Controllers[node] != nil
		return registered || slices.Contains(c.voterIDs(), node)
	})
}

// isMoreCommon reports whether more nodes have the cluster id a than b. In a tie, the id of the log dir
// that was given first wins.
func (s *Setup) isMoreCommon(a, b string) bool {
	nodes := map[string]map[int32]bool{a: {}, b: {}}
	first := ""
	for _, d := range slices.Backward(s.Dirs) {
		if id := d.ClusterID(); nodes[id] != nil {
			nodes[id][d.Node()] = true
			first = id
		}
	}
	if len(nodes[a]) == len(nodes[b]) {
		return first == a
	}
	return len(nodes[a]) > len(nodes[b])
}

// shareTopic reports whether two log dirs have the same id for their first common topic.
// Ids are random, so one cluster has written both.
func shareTopic(a, b *logdir.Dir) bool {
	topicID := func(ref logdir.PartitionRef) statefile.UUID {
		p, _ := ref.Open() // its own check reports the error
		return p.TopicID().Value
	}
	topics := make(map[string]logdir.PartitionRef)
	for _, ref := range b.Partitions {
		name := ref.ParsedName
		topics[name.Topic] = ref
	}
	for _, ref := range a.Partitions {
		name := ref.ParsedName
		if other, ok := topics[name.Topic]; ok && !name.IsMetadata() {
			id := topicID(ref)
			return id != statefile.ZeroUUID && id == topicID(other)
		}
	}
	return false
}

// findUnseenDisks sets Elsewhere and OnUnseenDisks.
func (d *Dir) findUnseenDisks() {
	node := d.NodeID()
	if d.Cluster == nil || d.Cluster.Brokers[node] == nil {
		return
	}
	d.Elsewhere = slices.DeleteFunc(slices.Clone(d.Cluster.Brokers[node].LogDirs), d.Broker.hasDisk)
	here := d.Broker.partitionNames()
	for name, disk := range d.Cluster.disksOf(node) {
		if here[name] || disk.ReservedDirectory() || d.Broker.hasDisk(disk) {
			continue
		}
		d.OnUnseenDisks = append(d.OnUnseenDisks, name)
		if !slices.Contains(d.Elsewhere, disk) { // Kafka unregisters a disk when it fails
			d.Elsewhere = append(d.Elsewhere, disk)
		}
	}
}

// HadOnUnseenDisk reports whether the metadata puts the broker's replica of a partition on a disk that isn't available.
func (d *Dir) HadOnUnseenDisk(name logdir.PartitionDir) bool {
	return slices.Contains(d.OnUnseenDisks, name.String())
}

// hasDisk reports whether one of the broker's available log dirs has a directory id.
func (b *Broker) hasDisk(id statefile.UUID) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.Dir) bool {
		own := d.Meta().Value.DirectoryID
		return own != nil && *own == id
	})
}

// DiskCount returns how many log dirs for partitions the broker has according to the metadata, including failed ones.
func (d *Dir) DiskCount() int {
	if d.Cluster == nil || d.Cluster.Brokers[d.NodeID()] == nil {
		return 0
	}
	registered := d.Cluster.Brokers[d.NodeID()].LogDirs
	failed := slices.DeleteFunc(slices.Clone(d.Elsewhere), func(id statefile.UUID) bool { return slices.Contains(registered, id) })
	return len(registered) + len(failed)
}

// Unseen returns how many of the broker's log dirs weren't given. That can be fewer than Elsewhere lists, because a
// given log dir that has partitions but has lost its directory.id counts as one of the registered ones.
func (d *Dir) Unseen() int {
	unseen := len(d.Elsewhere)
	for _, o := range d.Broker.Dirs {
		if o.Meta().Value.DirectoryID == nil && len(o.Partitions) > 0 {
			unseen--
		}
	}
	for _, o := range d.setup.Dirs {
		if !d.Broker.Uses(o) && d.setup.isUnformattedDiskOf(o, d.Listing) {
			unseen--
		}
	}
	return max(unseen, 0)
}

// reportMissingDisk reports partitions on a disk that isn't in log.dirs. The broker creates them again
// in another log dir (Partition.createLogInAssignedDirectoryId).
func (f *startupCheck) reportMissingDisk() {
	// Without the broker's server.properties, the user may just have left a log dir out. Report a missing disk once.
	if !f.AnswersForMissingDisks() {
		return
	}
	if lost := f.OnUnseenDisks; lost != nil {
		var ids []string
		for _, id := range f.Elsewhere {
			ids = append(ids, id.String())
		}
		f.reportError(finding.LogDirMissing, f.Path, "the broker recreates these partitions without any records",
			"log.dirs has no disk with the directory.id %s, which holds %s%s", text.List(ids, "or"), text.Count(len(lost), "partition"), f.onlyReplicasAmong(lost))
	}
}

// onlyReplicasAmong returns a clause that names those of some partitions that have no other replica, or "".
func (f *startupCheck) onlyReplicasAmong(partitions []string) string {
	var only []string
	for _, name := range partitions {
		dir, _ := logdir.ParsePartitionDir(name)
		if copies := f.Copies(dir.Topic, statefile.ZeroUUID, dir.Partition); copies.Known && len(copies.Others) == 0 {
			only = append(only, name)
		}
	}
	const mostNamed = 10
	switch {
	case only == nil:
		return ""
	case len(only) > mostNamed:
		only = append(only[:mostNamed], text.Count(len(only)-mostNamed, "other"))
	}
	return ", including the only replica of " + text.List(only, "and")
}

// disksOf yields the names of a broker's partitions in order, each with the directory id that the metadata has for
// its replica. It leaves out the partitions for which the metadata has none.
func (c *Cluster) disksOf(node int32) iter.Seq2[string, statefile.UUID] {
	return func(yield func(string, statefile.UUID) bool) {
		for _, topic := range c.SortedTopics() {
			for _, n := range slices.Sorted(maps.Keys(topic.Partitions)) {
				p := topic.Partitions[n]
				at := slices.Index(p.Replicas, node)
				if at < 0 || at >= len(p.Directories) {
					continue
				}
				if !yield(logdir.PartitionDir{Topic: topic.Name, Partition: n}.String(), p.Directories[at]) {
					return
				}
			}
		}
	}
}

// hasDisk reports whether a broker has registered a directory id, or has a partition on that disk.
func (c *Cluster) hasDisk(b *cluster.Broker, id statefile.UUID) bool {
	if slices.Contains(b.LogDirs, id) {
		return true
	}
	for _, disk := range c.disksOf(b.ID) {
		if disk == id {
			return true
		}
	}
	return false
}

// reportLostDirectoryID reports one of several log dirs that no longer has its directory.id. It gets a new one, and the
// controller treats the old one as a failed disk, so that the replicas on it can't lead. The old id is recognised as a
// registered one that no given log dir has, and to which the metadata assigns a partition that is in this log dir.
func (f *startupCheck) reportLostDirectoryID() {
	if f.MetaProperties == nil || f.MetaProperties.DirectoryID != nil || len(f.Broker.Dirs) < 2 {
		return
	}
	for _, id := range f.Elsewhere {
		for topic, n := range f.Assigned() {
			if f.Listing.Has(topic.Name, n) && slices.Contains(topic.Partitions[n].Directories, id) {
				f.reportUnverified(finding.LogDirUnformatted, f.Path, "the replicas in this log dir can't become leaders", "%s lacks the line directory.id=%s", f.metaPath(), id)
				return
			}
		}
	}
}

// reportWipedLogDir reports a log dir without partitions and checkpoints, although it should hold the only
// replica of some partitions. No file is left to prove how many records they had.
func (f *startupCheck) reportWipedLogDir() {
	if wasUsedByBroker(f.Listing) || hasTopics(f.Listing) {
		return
	}
	onBroker := f.Broker.partitionNames()
	var lost []string
	for topic, n := range f.Assigned() {
		p, name := topic.Partitions[n], logdir.PartitionDir{Topic: topic.Name, Partition: n}.String()
		if len(p.Replicas) != 1 || onBroker[name] {
			continue
		}
		// Assigned yields the partitions that the metadata places in this log dir, and also those of the broker for
		// which it names no log dir. The latter can't have been here if this directory is only for the metadata log.
		if f.hasAssignedDir(p) || !f.OnlyMetadata() {
			lost = append(lost, name)
		}
	}
	if len(lost) > 0 {
		f.reportError(finding.LogDirMissing, f.Path, "the broker recreates these partitions without any records",
			"%s has no partitions, but had the only replica of %s, such as %s", f.Path, text.Count(len(lost), "partition"), lost[0])
	}
}
