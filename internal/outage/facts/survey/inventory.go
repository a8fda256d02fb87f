package survey

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// Replicas are usually on different machines. To compare them without copying the logs, the operator makes
// a digest on each broker. This file builds the inventory in a digest: which offsets each segment has
// intact, with their leader epochs, and the state of the metadata log.

// Inventory reads the log dirs of one stopped broker completely, and returns what the
// repair of another broker needs to know of them.
func Inventory(ctx context.Context, s *store.Store) (*inventory.Broker, error) {
	c := &Cluster{Store: s}
	report, err := facts.Read(ctx, s, facts.Options{Depth: facts.Full, Tap: c.batchTap.tap})
	switch {
	case err != nil:
		return nil, err
	case report.BrokerRunning:
		return nil, errors.New("the broker is running, so its replicas are changing")
	case report.BrokerID < 0:
		return nil, errors.New("the log dirs must have the meta.properties of one broker")
	}
	dir := report.Dirs[0].Evidence
	b := &inventory.Broker{ClusterID: dir.Listing.ClusterID(), Node: report.BrokerID, LogDirs: len(report.Dirs), MetadataEpoch: -1, MetadataOffset: -1}
	if dir.Cluster != nil {
		b.MetadataEpoch = dir.Cluster.LastEpoch
		b.MetadataOffset = dir.Cluster.LastOffset
	}
	c.Report = report
	if err := c.groupCopiesByPartition(ctx); err != nil {
		return nil, err
	}
	for _, p := range c.Partitions {
		r := p.OnBroker(b.Node)
		// Leave out -delete, -future and -stray directories, and copies that are unreadable or no longer assigned.
		if r == nil || p.Name.Marker != logdir.NoMarker || !p.takesPart(r) {
			b.Unusable = append(b.Unusable, p.Name.String())
			continue // a repair on another broker treats this replica as not given
		}
		if p.Name.IsMetadata() {
			p.describeMetadata(r, b)
		}
		// Normally only the segments with findings are reread, or all if there is no valid leader-epoch-checkpoint. A
		// log that may be compacted is always reread completely, because only its batches show how far it is compacted.
		d := logsWithFindingsOrNoEpochs
		if r.mayBeCompacted() {
			d = allLogs
		}
		if err := r.buildInventory(ctx, reading{depth: d}); err != nil {
			return nil, err
		}
		r.AcceptedAsLost = c.batchTap.givenUpIn(r.Path) // losses that earlier repairs have accepted
		// Note which of its missing offsets another directory of this broker has, such as orders-0.bak.
		if err := p.noteSpares(ctx, r); err != nil {
			return nil, err
		}
		if r.mayBeCompacted() || r.CleanedTo > 0 {
			// Sample records that compaction can't remove, so that other brokers can tell a loss from compaction.
			if err := r.sampleSurvivors(ctx, r.PresentOffsets()); err != nil {
				return nil, err
			}
		}
		for i := range r.Segments {
			if r.Segments[i].Head, err = r.Logs[r.Segments[i].Base].firstBatchCRC(ctx, r.Segments[i]); err != nil {
				return nil, err
			}
		}
		if r.Path, err = filepath.Abs(r.Path); err != nil {
			return nil, err
		}
		b.Replicas = append(b.Replicas, r.Replica)
	}
	return b, nil
}

// describeMetadata adds a node's own copy of the metadata log to its inventory: whether it is damaged or missing, its
// quorum-state, and a summary of its content if it replays without errors. Its files are only listed if nothing
// at all is wrong with it, because they may then replace a controller's log.
func (p *Partition) describeMetadata(r *Replica, b *inventory.Broker) {
	b.MetadataSpoiled = p.MetadataDamagedOn(r.Node)
	b.QuorumState = p.QuorumState(r)
	if c, _ := p.cluster.Store.OwnMetadata(r.LogDir.Evidence.Listing); c != nil && c.Undamaged {
		b.Metadata = c.Summary()
	}
	if p.IntactImage(r) != nil {
		b.MetadataFiles = FilesOf(r.Listing)
	}
}

// FilesOf returns the names and sizes of the files in a directory.
func FilesOf(p *logdir.Partition) (files []inventory.File) {
	for _, e := range p.Files() {
		files = append(files, inventory.File{Name: e.Name, Size: e.Size})
	}
	return files
}

// addRemoteAbsent adds an empty copy for each replica that is assigned to a broker, but missing from its
// digest. A broker with a new disk can't list the partitions that it has lost.
func (c *Cluster) addRemoteAbsent() {
	for _, p := range c.Partitions {
		metadata := p.Replicas[0].LogDir.Evidence.Cluster
		for _, node := range p.withoutCopy() {
			b := c.Digest(node)
			if !coversAllLogDirs(b, metadata, node) {
				continue
			}
			// A -delete, -future or -stray directory has no counterpart on other brokers. And a replica that the
			// digest lists as Unusable was left out of it on purpose, so it doesn't count as lost.
			if p.Name.Marker != logdir.NoMarker || slices.Contains(b.Unusable, p.Name.String()) {
				continue
			}
			absent := &inventory.Replica{Topic: p.Name.Topic, Partition: p.Name.Partition, TopicID: p.TopicID}
			p.Replicas = append(p.Replicas, &Replica{Replica: absent, Node: node})
		}
	}
}

// coversAllLogDirs reports whether the digest of a node was made of every log dir that the node
// has registered. Only then is a replica absent if the digest lacks it.
func coversAllLogDirs(digest *inventory.Broker, metadata *evidence.Cluster, node int32) bool {
	if digest == nil || metadata == nil {
		return false
	}
	registered := metadata.Brokers[node]
	return registered != nil && digest.LogDirs >= len(registered.LogDirs)
}
