package repair

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/repair/merge"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/store"
)

// Inventory reads the log dirs of one stopped broker completely, and returns what the
// repair of another broker needs to know of them.
func Inventory(ctx context.Context, s *store.Store) (*inventory.Broker, error) {
	report, err := status.Read(ctx, s, status.Options{Depth: status.Full})
	switch {
	case err != nil:
		return nil, err
	case report.Live:
		return nil, errors.New("the broker is running, so its replicas are changing")
	case report.BrokerID < 0:
		return nil, errors.New("the log dirs must have the meta.properties of one broker")
	}
	dir := report.Dirs[0].Says
	b := &inventory.Broker{ClusterID: evidence.ClusterID(dir.Listing), Node: report.BrokerID, LogDirs: len(report.Dirs), MetadataEpoch: -1, MetadataOffset: -1}
	if dir.Cluster != nil {
		b.MetadataEpoch, b.MetadataOffset = dir.Cluster.LastEpoch, dir.Cluster.LastOffset
	}
	plan := &Plan{store: s, report: report}
	if err := plan.gather(ctx); err != nil {
		return nil, err
	}
	for _, p := range plan.partitions {
		r := p.on(b.Node)
		if r == nil || p.name.Marker != logdir.NoMarker || !p.takesPart(r) {
			b.Unusable = append(b.Unusable, p.name.String())
			continue // the others count it as not seen
		}
		if p.name.IsMetadata() {
			p.describeMetadata(r, b)
		}
		d := doubtfulLogs
		if r.mayBeCompacted() {
			d = allLogs
		}
		if err := r.survey(ctx, d); err != nil {
			return nil, err
		}
		if err := p.noteSpares(ctx, r); err != nil {
			return nil, err
		}
		if r.mayBeCompacted() || r.CleanedTo > 0 {
			if err := r.sampleSurvivors(ctx, r.Held()); err != nil {
				return nil, err
			}
		}
		for i := range r.Segments {
			if r.Segments[i].Head, err = r.logs[r.Segments[i].Base].head(ctx, r.Segments[i]); err != nil {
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

// describeMetadata adds a node's own copy of the metadata log to its inventory.
func (p *partition) describeMetadata(r *replica, b *inventory.Broker) {
	b.MetadataSpoiled, b.QuorumState = p.spoiled(r.Node), p.quorumState(r)
	if c, _ := p.plan.store.Copy(r.dir.Says.Listing); c != nil && c.Whole {
		b.Metadata = c.Summary()
	}
	if p.intactImage(r) != nil {
		b.MetadataFiles = filesOf(r.listing)
	}
}

func filesOf(p *logdir.Partition) (files []inventory.File) {
	for _, e := range p.Files() {
		files = append(files, inventory.File{Name: e.Name, Size: e.Size})
	}
	return files
}

// remote returns the inventory of a node on another machine, or nil.
func (plan *Plan) remote(node int32) *inventory.Broker {
	for _, b := range plan.options.Remote {
		if b.Node == node {
			return b
		}
	}
	return nil
}

// addRemoteAbsent adds the replicas that a digest should have. A broker with a new disk
// doesn't know itself what it lacks.
func (plan *Plan) addRemoteAbsent() {
	for _, p := range plan.partitions {
		metadata := p.replicas[0].dir.Says.Cluster
		for _, node := range p.unseen() {
			b := plan.remote(node)
			if b == nil || p.name.Marker != logdir.NoMarker || slices.Contains(b.Unusable, p.name.String()) ||
				metadata == nil || metadata.Brokers[node] == nil || b.LogDirs < len(metadata.Brokers[node].LogDirs) {
				continue
			}
			absent := &inventory.Replica{Topic: p.name.Topic, Partition: p.name.Partition, TopicID: p.id}
			p.replicas = append(p.replicas, &replica{Copy: merge.Copy{Replica: absent, Node: node}})
		}
	}
}
