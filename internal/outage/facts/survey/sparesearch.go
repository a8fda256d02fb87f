package survey

import (
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file finds the directories in the given log dirs that may hold spares of a partition. Batches don't name their
// partition, so only the place of a file shows whose records it has.

// ownership says whether the files in a directory belong to a partition.
type ownership int

const (
	ownerUnknown ownership = iota
	ofThisPartition
	ofAnotherPartition
)

// sparePlaces are the directories that a search has found.
type sparePlaces struct {
	// own belong to the partition, and include those of its replicas. The unknown ones may belong to any partition.
	own, unknown []*logdir.Partition
	// sizes are those of all loose logs there, by base offset.
	sizes map[int64][]int64
}

// isOnlyVersion reports whether no other unused log may have another part of the same segment.
func (s sparePlaces) isOnlyVersion(log logdir.Entry) bool {
	return !slices.ContainsFunc(s.sizes[log.ParsedName.BaseOffset], func(size int64) bool { return size != log.Size })
}

// looseLogsIn returns the logs in a directory that are no part of a replica, or of a copy of its whole directory.
func (p *Partition) looseLogsIn(dir *logdir.Partition) []logdir.Entry {
	if isWholeDirectory(dir) || p.comparedAt(dir.Path) != nil {
		return dir.FormerLogs()
	}
	return slices.Concat(dir.Logs(), dir.FormerLogs())
}

func isWholeDirectory(dir *logdir.Partition) bool {
	hasIndex := slices.ContainsFunc(dir.Segments, func(s logdir.Segment) bool { return s.Index != nil })
	return dir.LeaderEpochs != nil || dir.Metadata != nil || hasIndex
}

// findSparePlaces searches the log dirs of the stopped brokers.
func (p *Partition) findSparePlaces() (places sparePlaces) {
	for _, d := range p.cluster.Report.Dirs {
		if d.Evidence.BrokerRunning {
			continue
		}
		search := spareSearch{partition: p, logDir: d, places: &places}
		search.run()
	}
	places.sizes = make(map[int64][]int64)
	for _, dir := range slices.Concat(places.own, places.unknown) {
		for _, log := range p.looseLogsIn(dir) {
			base := log.ParsedName.BaseOffset
			places.sizes[base] = append(places.sizes[base], log.Size)
		}
	}
	return places
}

// spareSearch adds the places in one log dir.
type spareSearch struct {
	partition *Partition
	logDir    *facts.LogDir
	places    *sparePlaces
}

func (s spareSearch) run() {
	p := s.partition
	var visited []string
	for _, path := range p.dirsWithNamePrefix(s.logDir.Evidence.Listing) {
		folder := p.cluster.Store.FS().Folder(path)
		// The metadata logs of all clusters have the same topic id, so it proves nothing.
		isCopy := !p.Name.IsMetadata() && p.isSameTopic(folder.Partition, s.logDir) && !p.failedToRead(path)
		if isCopy || p.comparedAt(path) != nil {
			s.add(folder, ofThisPartition)
			visited = append(visited, path)
		}
	}
	if p.Name.IsMetadata() || !equalOrUnknown(p.ClusterID, s.logDir.Evidence.Listing.ClusterID()) {
		return
	}
	unused := p.cluster.unusedIn(s.logDir)
	s.places.unknown = append(s.places.unknown, unused.top)
	for _, folder := range unused.folders {
		if !slices.Contains(visited, folder.Path) && !p.failedToRead(folder.Path) {
			s.add(folder, s.ownerOf(folder, ownerUnknown))
		}
	}
}

// add adds a directory and those below it.
func (s spareSearch) add(folder logdir.Folder, owner ownership) {
	name := folder.ParsedName
	if name.Marker.IsDeleteOrStray() && !name.IsBeingInstalled() {
		return // Kafka has removed it on purpose
	}
	switch owner {
	case ofThisPartition:
		s.places.own = append(s.places.own, folder.Partition)
	case ownerUnknown:
		s.places.unknown = append(s.places.unknown, folder.Partition)
	}
	for _, inner := range folder.Inside {
		s.add(inner, s.ownerOf(inner, owner))
	}
}

// ownerOf decides by a directory's name and topic id. If they show nothing, as with logrotate's olddir, it has the same
// owner as its parent.
func (s spareSearch) ownerOf(folder logdir.Folder, ofParent ownership) ownership {
	p := s.partition
	name := filepath.Base(folder.Path)
	id := folder.TopicID().Value
	hasSameID := id == p.TopicID && id != statefile.ZeroUUID
	// A new partition has no checkpoint entry yet, but unlike a folder named backup-2024, it has leader epochs.
	looksLikeReplica := folder.HasName && folder.LeaderEpochs != nil
	switch {
	case !equalOrUnknown(id, p.TopicID):
		return ofAnotherPartition
	case hasSameID && p.isNamedIn(name):
		return ofThisPartition
	case p.namesAnother(name), looksLikeReplica && !hasSameID && name != p.Name.String():
		return ofAnotherPartition
	}
	return ofParent
}

var partitionNumber = regexp.MustCompile(`-\d+`)

// upToNumbers returns the beginnings of a name that end like that of a partition: a-1 and a-1-2024 for a-1-2024.bak.
func upToNumbers(name string) (fronts []string) {
	for _, at := range partitionNumber.FindAllStringIndex(name, -1) {
		fronts = append(fronts, name[:at[1]])
	}
	return fronts
}

// isNamedIn reports whether a name contains that of the partition. For orders-1, old-orders-1.bak does, but orders-10 doesn't.
func (p *Partition) isNamedIn(name string) bool {
	return slices.ContainsFunc(upToNumbers(name), func(front string) bool { return strings.HasSuffix(front, p.Name.String()) })
}

// namesAnother reports whether a name begins with that of another partition of this topic, or of one that a broker has served.
func (p *Partition) namesAnother(name string) bool {
	return slices.ContainsFunc(upToNumbers(name), func(front string) bool {
		other, ok := logdir.ParsePartitionDir(front)
		if !ok || front == p.Name.String() {
			return false
		}
		wasServed := slices.ContainsFunc(p.cluster.Report.Dirs, func(d *facts.LogDir) bool { return hasHighWatermark(d, other) })
		return wasServed || other.Topic == p.Name.Topic || other.IsMetadata()
	})
}

func hasHighWatermark(d *facts.LogDir, name logdir.PartitionDir) bool {
	_, listed := d.Evidence.Listing.Checkpoint(logdir.KindHighWatermarks).Value.Lookup(name.Topic, name.Partition)
	return listed
}

// comparedAt returns the copy in p.Replicas that has this directory, or nil.
func (p *Partition) comparedAt(path string) *Replica {
	for _, r := range p.Replicas {
		if r.Listing != nil && logdir.Same(r.Path, path) {
			return r
		}
	}
	return nil
}

// failedToRead reports whether a directory is a replica that the check couldn't read.
func (p *Partition) failedToRead(path string) bool {
	isIOError := func(f *finding.Finding) bool { return f.Code == finding.IOError }
	return slices.ContainsFunc(p.InGivenLogDirs, func(r *Replica) bool { return r.Found(isIOError) && logdir.Same(r.Path, path) })
}

// unusedContent is what a log dir holds beside the partitions that its broker has served.
type unusedContent struct {
	// top has the files directly in the log dir.
	top     *logdir.Partition
	folders []logdir.Folder
}

// unusedIn lists that content, once for all partitions.
func (c *Cluster) unusedIn(d *facts.LogDir) unusedContent {
	if unused, listed := c.unused[d]; listed {
		return unused
	}
	listing := d.Evidence.Listing
	var unused unusedContent
	unused.top, _ = listing.FS().Partition(d.Path) // the check of the log dir reports the error
	for _, e := range listing.UnknownDirs {
		// If the real log dir is one level down, the remedy is to correct the mount, and not to copy from there.
		if inside := d.Evidence.LookInto(e.Path); inside.LogDir == "" || inside.IsBackup() {
			unused.folders = append(unused.folders, listing.FS().Folder(e.Path))
		}
	}
	// Names such as old-orders-0 and backup-2024 look like partitions.
	hasCheckpoint := listing.Checkpoint(logdir.KindHighWatermarks).OK()
	for _, ref := range listing.Partitions {
		name := ref.ParsedName
		neverServed := hasCheckpoint && name.Marker == logdir.NoMarker && !hasHighWatermark(d, name)
		if neverServed || name.IsBeingInstalled() {
			unused.folders = append(unused.folders, listing.FS().Folder(ref.Path))
		}
	}
	if c.unused == nil {
		c.unused = make(map[*facts.LogDir]unusedContent)
	}
	c.unused[d] = unused
	return unused
}

// isSameTopic reports whether a directory with the partition's name belongs to the same topic. Without
// topic ids, it is enough that the directory is in the same cluster. That also holds for a renamed duplicate that has lost
// its id, because it was compared with the partition before it got that name.
func (p *Partition) isSameTopic(listing *logdir.Partition, in *facts.LogDir) bool {
	hasLostItsID := isRenamedDuplicate(listing.Path) && !listing.TopicID().OK()
	if p.TopicID != statefile.ZeroUUID && !hasLostItsID {
		return listing.TopicID().Value == p.TopicID
	}
	sameCluster := p.ClusterID != "" && p.ClusterID == in.Evidence.Listing.ClusterID()
	isOfSameBroker := func(r *Replica) bool {
		return r.LogDir == in || r.LogDir != nil && r.LogDir.Evidence.Broker.Uses(in.Evidence.Listing)
	}
	return sameCluster || slices.ContainsFunc(p.Replicas, isOfSameBroker)
}

// dirsWithNamePrefix returns the directories whose names begin with the partition's name.
func (p *Partition) dirsWithNamePrefix(d *logdir.Dir) (paths []string) {
	name := p.Name.String()
	add := func(path string) {
		rest, ok := strings.CutPrefix(filepath.Base(path), name)
		isOtherNumber := strings.TrimLeft(rest, "0123456789") != rest // such as orders-10 for orders-1
		if ok && !isOtherNumber {
			paths = append(paths, path)
		}
	}
	if ref, ok := d.Ref(p.Name.Topic, p.Name.Partition); ok {
		add(ref.Path)
	}
	for _, e := range d.UnknownDirs {
		add(e.Path)
	}
	// A copy named orders-0-20240101 looks like a partition of the topic orders-0. Only a topic id can tell
	// them apart. d.Partitions is sorted by topic, so such names are adjacent.
	from := sort.Search(len(d.Partitions), func(i int) bool { return d.Partitions[i].ParsedName.Topic >= name })
	for _, ref := range d.Partitions[from:] {
		if p.TopicID == statefile.ZeroUUID || !strings.HasPrefix(ref.ParsedName.Topic, name) {
			break
		}
		add(ref.Path)
	}
	return paths
}
