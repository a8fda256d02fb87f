package repair

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// gathering sorts copies into partitions.
type gathering struct {
	*Plan
	named map[string][]*partition
}

func (plan *Plan) gather(ctx context.Context) error {
	g := gathering{plan, make(map[string][]*partition)}
	for _, replicas := range plan.report.Partitions() {
		for _, r := range replicas {
			g.addLocal(r)
		}
	}
	for _, d := range plan.report.Dirs {
		g.addAbsent(d)
	}
	for _, b := range plan.options.Remote {
		g.addRemote(b)
	}
	plan.addRemoteAbsent()
	for _, path := range plan.options.From {
		if err := g.addFrom(ctx, path); err != nil {
			return fmt.Errorf("--from: %w", err)
		}
	}
	rank := func(p *partition) string {
		if p.name.IsMetadata() {
			return ""
		}
		return p.name.Topic
	}
	slices.SortStableFunc(plan.partitions, func(a, b *partition) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.name.Partition, b.name.Partition))
	})
	return plan.applyOptions()
}

// fits reports whether two ids are equal as far as they are known.
func fits[T comparable](a, b T) bool {
	var unknown T
	return a == b || a == unknown || b == unknown
}

// find returns the partition of which r is one more copy, or nil. Two directories of one
// broker are no replicas of each other, except in a move, and neither are those of unknown brokers.
func (g *gathering) find(r *replica, cluster string) *partition {
	for _, p := range g.named[fmt.Sprintf("%s-%d", r.Topic, r.Partition)] {
		if fits(p.cluster, cluster) && fits(p.id, r.TopicID) && (r.Backup || r.Node >= 0 && (r.future() || p.on(r.Node) == nil) && p.on(-1) == nil) {
			return p
		}
	}
	return nil
}

func (g *gathering) addLocal(seen *status.Replica) {
	listing := seen.Partition
	if listing == nil {
		listing = seen.Dir.Says.Listing.Absent(seen.Name)
	}
	r := g.newReplica(listing, seen.Dir)
	r.seen, r.account, r.findings = seen, seen.Account, slices.Clone(seen.Findings)
	for _, problem := range seen.Problems() { // some only show in the model of the start
		if slices.Contains(r.about(problem.Finding.File), problem.Finding) && needsAction(problem.Finding) {
			continue
		}
		f := *problem.Finding
		if logs := listing.Logs(); f.File == r.Path && len(logs) > 0 { // the log ends before its last records
			switch newest := logs[len(logs)-1].Path; f.Code {
			case finding.OffsetNotIncreasing:
				f.File = newest
			case finding.IndexOffsetMismatch:
				f.File = logdir.SiblingPath(newest, logdir.KindOffsetIndex)
			}
		}
		if !r.found(func(o *finding.Finding) bool { return o.File == f.File && o.Code == f.Code && needsAction(o) }) {
			r.findings, r.byFile = append(r.findings, &f), nil
		}
	}
	name, cluster := r.listing.Dir, evidence.ClusterID(r.dir.Says.Listing)
	if r.future() {
		name.Marker, name.UniqueID = logdir.NoMarker, ""
	}
	p := g.find(r, cluster)
	if p == nil || name.Marker != logdir.NoMarker {
		p = &partition{plan: g.Plan, name: name, cluster: cluster}
		g.partitions = append(g.partitions, p)
		if name.Marker == logdir.NoMarker {
			g.named[name.String()] = append(g.named[name.String()], p)
		}
	}
	p.replicas, p.id = append(p.replicas, r), cmp.Or(p.id, r.TopicID)
	if c := r.dir.Says.Cluster; c != nil {
		p.assign(r, c.LastEpoch, c.LastOffset)
	}
}

// addAbsent adds the directories that no file of a log dir asks for: the metadata log of a
// controller, and on a new disk the partitions of the one that it replaces.
func (g *gathering) addAbsent(d *status.LogDir) {
	metadata, broker, node := d.Says.Cluster, &d.Says.Broker, d.Says.Node()
	if metadata == nil || !g.store.IsTarget(d.Says.Listing) || d.Says.Live {
		return
	}
	disks := slices.DeleteFunc(slices.Clone(broker.Dirs), g.isMetadataLogDir)
	chosen := broker.Configured && g.fills(d.Path) // for the partitions of a disk that has left log.dirs
	if !chosen && len(disks) < len(cmp.Or(metadata.Brokers[node], new(cluster.Broker)).LogDirs) {
		return
	}
	// The unfinished target of a move doesn't replace a partition whose disk is lost.
	add := func(topic string, number int32, diskLost bool) {
		name := logdir.PartitionDir{Topic: topic, Partition: number, Canonical: true}
		known := slices.ContainsFunc(g.named[name.String()], func(p *partition) bool {
			return p.where(func(r *replica) bool { return r.Node == node && (!diskLost || !r.future()) }) != nil
		})
		if !known && !broker.Has(topic, number) && g.store.Filter().Match(name) {
			copies := d.Says.Copies(topic, statefile.ZeroUUID, number)
			g.addLocal(&status.Replica{Path: filepath.Join(d.Path, name.String()), Dir: d, Name: name, Account: new(evidence.Account), Copies: copies})
		}
	}
	if broker.Role == evidence.RoleController && (len(broker.Dirs) == 1 || broker.Configured && logdir.Same(d.Path, broker.Config.MetadataLogDir)) {
		add(logdir.MetadataTopic, 0, false)
	}
	if g.isMetadataLogDir(d.Says.Listing) || len(disks) > 1 && !isEmpty(d.Says.Listing) && !chosen {
		return
	}
	lost := d.Says.Elsewhere()
	for _, topic := range metadata.Topics {
		for number, p := range topic.Partitions {
			if slices.Contains(p.Replicas, node) {
				add(topic.Name, number, slices.ContainsFunc(lost, func(id statefile.UUID) bool { return slices.Contains(p.Directories, id) }))
			}
		}
	}
}

// isMetadataLogDir reports whether a directory is a metadata.log.dir outside of log.dirs.
// A broker ignores the partitions there.
func (plan *Plan) isMetadataLogDir(d *logdir.Dir) bool {
	says := plan.store.DirEvidence(d)
	return says.OnlyMetadata() && (says.Broker.Configured || len(says.Broker.Dirs) > 1 && !says.Registered() && !plan.fills(d.Path))
}

// addRemote adds the replicas in a digest to the partitions at hand.
func (g *gathering) addRemote(b *inventory.Broker) {
	for _, summary := range b.Replicas {
		r := &replica{logs: make(map[int64]*segmentLog)}
		r.Replica, r.Node, r.Remote = summary, b.Node, make(map[int64]bool)
		p := g.find(r, b.ClusterID)
		if p == nil {
			continue
		}
		for _, s := range summary.Segments {
			r.Remote[s.Base] = true
		}
		p.replicas, p.id = append(p.replicas, r), cmp.Or(p.id, r.TopicID)
		p.assign(r, b.MetadataEpoch, b.MetadataOffset)
	}
}
