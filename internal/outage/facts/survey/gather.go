package survey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file is the first stage of the comparison: it collects all copies of each partition. They come from the given
// log dirs, from digests, and from the backups in --from. A replica whose directory should exist but doesn't is added
// as an empty copy.

// gathering groups the copies in log dirs, digests and --from directories by partition. Partitions of
// different clusters, or of a recreated topic, can share a name.
type gathering struct {
	*Cluster
	partitionsByName map[string][]*Partition
}

func (c *Cluster) groupCopiesByPartition(ctx context.Context) error {
	g := gathering{c, make(map[string][]*Partition)}
	for _, replicas := range c.Report.Partitions() {
		for _, r := range replicas {
			g.addLocal(r)
		}
	}
	for _, d := range c.Report.Dirs {
		g.addAbsent(d)
		g.addOfflinePartitions(d) // on a new disk, empty copies of the missing partitions that the broker may lead
	}
	for _, b := range c.Remote {
		g.addRemote(b)
	}
	c.addRemoteAbsent() // empty copies of the replicas that are assigned to a broker, but aren't in its digest
	for _, path := range c.From {
		if err := g.addFrom(ctx, path); err != nil {
			return fmt.Errorf("--from: %w", err)
		}
	}
	// Sort by topic and partition, with the metadata log first.
	rank := func(p *Partition) string {
		if p.Name.IsMetadata() {
			return ""
		}
		return p.Name.Topic
	}
	slices.SortStableFunc(c.Partitions, func(a, b *Partition) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Name.Partition, b.Name.Partition))
	})
	c.compareDuplicates(ctx) // they are no replicas of each other, so each has become a Partition of its own
	for _, dir := range c.Prefer {
		if err := c.prefer(dir); err != nil {
			return fmt.Errorf("--prefer %s: %w", dir, err)
		}
	}
	return nil
}

// prefer marks the copy that --prefer names, whose records win where copies differ. The name may also be
// a spare, or a replica in a digest.
func (c *Cluster) prefer(name string) error {
	named := func(r *Replica) bool {
		if r.Listing == nil { // a copy in a digest has no listing of files
			return r.RemoteName() == name
		}
		return logdir.Same(r.Path, name)
	}
	absolute, err := filepath.Abs(name)
	if err != nil {
		return err
	}
	for _, p := range c.Partitions {
		if p.Name.Marker.IsDeleteOrStray() {
			// A -delete or -stray directory is a Partition of its own, with the same name as the real one. Its spares
			// would include the real replica, so it must not match.
			continue
		}
		// Spares aren't among the copies by default, so add the one that is named.
		if p.isNamedIn(absolute) {
			p.Replicas = append(p.Replicas, slices.DeleteFunc(p.spares(), func(r *Replica) bool { return !named(r) })...)
		}
		r := cmp.Or(p.Where(named)...)
		switch {
		case r == nil:
			continue
		case p.Preferred != nil && p.Preferred != r:
			return fmt.Errorf("only one copy of %s can be preferred", p.Name)
		}
		p.Preferred = r
		return nil
	}
	return errors.New("isn't among the replicas that you gave; add its log dir as a PATH, or with --from")
}

// equalOrUnknown reports whether two ids are equal as far as they are known.
func equalOrUnknown[T comparable](a, b T) bool {
	var unknown T
	return a == b || a == unknown || b == unknown
}

// find returns the partition to which a new copy belongs, or nil. Their names must be equal, and their cluster ids and
// topic ids must not differ. That is enough for a backup. Any other copy must be a further replica: all brokers
// involved are known, and its own has no replica of the partition yet. So a second orders-0 of broker 1 doesn't join
// the first, unless it is the -future directory of a move between disks.
func (g *gathering) find(r *Replica, clusterID string) *Partition {
	const unknownBroker = -1
	for _, p := range g.partitionsByName[fmt.Sprintf("%s-%d", r.Topic, r.Partition)] {
		brokersKnown := r.Node >= 0 && p.OnBroker(unknownBroker) == nil
		firstOfBroker := r.Future() || p.OnBroker(r.Node) == nil
		isReplica := brokersKnown && firstOfBroker
		mayJoin := r.Backup || isReplica
		sameTopic := equalOrUnknown(p.ClusterID, clusterID) && equalOrUnknown(p.TopicID, r.TopicID)
		if mayJoin && sameTopic {
			return p
		}
	}
	return nil
}

// addPredicted adds the finding of one of the replica's problems to r.Findings, unless it is there already.
// r.Findings come from the check of the files, so they lack a problem that only the simulation of startup has shown.
func (r *Replica) addPredicted(predicted *finding.Finding) {
	// A finding only counts as present if a repair must act on it, which is true of errors and a few milder findings.
	if slices.Contains(r.About(predicted.File), predicted) && NeedsAction(predicted) {
		return
	}
	f := *predicted
	// A log that ends before its last records is reported for the partition directory. A repair needs a file, so
	// the finding is moved to the newest .log or to its .index.
	if logs := r.Listing.Logs(); f.File == r.Path && len(logs) > 0 {
		switch newest := logs[len(logs)-1].Path; f.Code {
		case finding.OffsetNotIncreasing:
			f.SetFile(r.Listing.Subject(newest))
		case finding.IndexOffsetMismatch:
			f.SetFile(r.Listing.Subject(logdir.SiblingPath(newest, logdir.KindOffsetIndex)))
		}
	}
	if !r.FoundIn(f.File, func(o *finding.Finding) bool { return o.Code == f.Code && NeedsAction(o) }) {
		r.Findings = append(r.Findings, &f)
		// This cache is now out of date.
		r.findingsByFile = nil
	}
}

// addLocal adds a replica in a log dir, and returns its partition.
func (g *gathering) addLocal(checked *facts.Replica) *Partition {
	listing := checked.Partition
	if listing == nil {
		// The directory doesn't exist or can't be listed, so it gets a listing without files.
		listing = checked.LogDir.Evidence.Listing.Absent(checked.Name)
	}
	r := g.newReplica(listing, checked.LogDir)
	r.CheckResult = checked
	r.State = checked.State
	r.Findings = slices.Clone(checked.Findings)
	for _, problem := range checked.Problems() {
		r.addPredicted(problem.Finding)
	}
	name := r.Listing.ParsedName
	clusterID := r.LogDir.Evidence.Listing.ClusterID()
	if r.Future() {
		// The target of a move between disks is a copy of the same partition.
		name.Marker = logdir.NoMarker
		name.UniqueID = ""
	}
	p := g.find(r, clusterID)
	// A -delete or -stray directory becomes a partition of its own. It isn't entered in g.partitionsByName, so no other
	// copy joins it.
	if p == nil || name.Marker != logdir.NoMarker {
		const unknown = -1
		p = &Partition{cluster: g.Cluster, Name: name, ClusterID: clusterID, RunningLeader: unknown, leaderEpoch: unknown, lastLeader: unknown}
		g.Partitions = append(g.Partitions, p)
		if name.Marker == logdir.NoMarker {
			g.partitionsByName[name.String()] = append(g.partitionsByName[name.String()], p)
		}
	}
	p.Replicas = append(p.Replicas, r)
	p.TopicID = cmp.Or(p.TopicID, r.TopicID)
	// The assigned replicas and the ISR come from the broker whose metadata log is furthest ahead.
	if c := r.LogDir.Evidence.Cluster; c != nil {
		p.takeAssignmentIfNewer(r, c.LastEpoch, c.LastOffset)
	}
	return p
}

// brokerDisk describes one log dir of a stopped broker, to decide whether a missing directory belongs in it.
type brokerDisk struct {
	// given and registered count the broker's log dirs for partitions, in this run and in the metadata.
	given, registered int
	// filled means that --fill names it, so it takes the partitions of a disk that has left log.dirs.
	filled bool
	// onlyMetadata means that it is a metadata.log.dir, and used that a broker has stored topics in it. A new disk to which a
	// repair has restored some partitions isn't used yet.
	onlyMetadata, used bool
}

// mayBeElsewhere reports whether a missing directory may be on a disk that wasn't given.
func (d brokerDisk) mayBeElsewhere() bool { return !d.filled && d.given < d.registered }

// takesPartitions reports whether the broker's missing partitions belong here. Among several disks,
// they go to the new one.
func (d brokerDisk) takesPartitions() bool {
	oneUsedOfSeveral := d.given > 1 && d.used && !d.filled
	return !d.onlyMetadata && !oneUsedOfSeveral
}

// addAbsent adds the missing directories that only the metadata shows: a controller's metadata log, and on a
// new disk the partitions of the disk that it replaces.
func (g *gathering) addAbsent(d *facts.LogDir) {
	metadata := d.Evidence.Cluster
	broker := &d.Evidence.Broker
	node := d.Evidence.NodeID()
	if metadata == nil || !g.Store.IsTarget(d.Evidence.Listing) || d.Evidence.BrokerRunning {
		return
	}
	disk := brokerDisk{
		given:        len(slices.DeleteFunc(slices.Clone(broker.Dirs), g.IsMetadataLogDir)),
		registered:   d.Evidence.DiskCount(),
		filled:       broker.HasAllDirsFromConfig && g.Fills(d.Path),
		onlyMetadata: g.IsMetadataLogDir(d.Evidence.Listing),
		used:         !IsEmpty(d.Evidence.Listing) && d.Evidence.HasOwnPast(),
	}
	if disk.mayBeElsewhere() || d.Excuse == evidence.OnUnseenDisk {
		return
	}
	// add adds an empty replica, unless the broker has the partition or the user's filter excludes it.
	add := func(topic string, number int32, futures futureRule) {
		name := logdir.PartitionDir{Topic: topic, Partition: number, Canonical: true}
		if !g.hasPartition(d, name, futures) && g.Store.Filter().Match(name) {
			anyTopicID := statefile.ZeroUUID
			// These are the leader, the ISR and the other replicas according to the metadata.
			copies := d.Evidence.Copies(topic, anyTopicID, number)
			g.addLocal(&facts.Replica{Path: filepath.Join(d.Path, name.String()), LogDir: d, Name: name, State: new(evidence.PartitionState), Copies: copies})
		}
	}
	configuredHere := broker.HasAllDirsFromConfig && logdir.Same(d.Path, broker.Config.MetadataLogDir)
	holdsMetadataLog := configuredHere || len(broker.Dirs) == 1
	if holdsMetadataLog && broker.Role == evidence.RoleController {
		add(logdir.MetadataTopic, 0, countFutures)
	}
	if !disk.takesPartitions() {
		return
	}
	lostDisks := d.Evidence.Elsewhere
	for _, topic := range metadata.Topics {
		for number, p := range topic.Partitions {
			if slices.Contains(p.Replicas, node) {
				hadPartition := func(disk statefile.UUID) bool { return slices.Contains(p.Directories, disk) }
				futures := countFutures
				if slices.ContainsFunc(lostDisks, hadPartition) { // the disk that it was moving from is lost
					futures = ignoreFutures
				}
				add(topic.Name, number, futures)
			}
		}
	}
}

// addRemote adds the replicas in a digest to the partitions of the given log dirs, and ignores its other replicas.
func (g *gathering) addRemote(b *inventory.Broker) {
	for _, summary := range b.Replicas {
		r := &Replica{Logs: make(map[int64]*Log)}
		r.Replica = summary
		r.Node = b.Node
		r.RemoteSegments = make(map[int64]bool)
		p := g.find(r, b.ClusterID)
		if p == nil {
			continue
		}
		for _, s := range summary.Segments {
			r.RemoteSegments[s.Base] = true // the segment is only on the other machine
		}
		p.Replicas = append(p.Replicas, r)
		p.TopicID = cmp.Or(p.TopicID, r.TopicID)
		p.takeAssignmentIfNewer(r, b.MetadataEpoch, b.MetadataOffset)
	}
}
