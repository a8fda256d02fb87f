package survey

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// What wasn't read doesn't count as absent. This file says which copies could still show that records exist, or that a transaction
// was committed. While there is one, no command that gives up or aborts those records may be recommended.

// UnreadCopies are the copies of a log that could still settle a question, and weren't read. A backup never stands in for one of
// them, because nothing shows how old it is.
type UnreadCopies struct {
	// Log is the name of the partition, or a pattern if it may be any partition of a topic.
	Log string
	// Brokers are known to have a replica. An outdated digest doesn't count as theirs.
	Brokers []int32
	// UnknownBrokers means that no file lists the replicas, as with ZooKeeper.
	UnknownBrokers bool
	// LogDirs means that a broker whose files were given may have a disk that wasn't given, or isn't mounted.
	LogDirs bool
	// EmptyDir is the mount point of such a disk, if it is among the given log dirs, and otherwise "".
	EmptyDir string
	// UnknownDisks means that no file says how many disks a given broker has, or that a partition was given without its log dir.
	// That alone is no sign of an unread copy, but a condition that rules out the other copies must rule these out too.
	UnknownDisks bool
	// AreCopied means that the operator has given a copy for each of those brokers, as asked. Only the operator knows whether
	// these are current, so they stay unread, but asking for them again would lead in a circle.
	AreCopied bool
	// InBackup means that a backup has a log that a repair can't read as it is, for example because it is compressed.
	InBackup bool
}

// Any reports whether there is such a copy.
func (u UnreadCopies) Any() bool { return u.OnOtherBrokers() || u.LogDirs || u.InBackup }

// OnOtherBrokers reports whether a replica wasn't read.
func (u UnreadCopies) OnOtherBrokers() bool { return u.UnknownBrokers || len(u.Brokers) > 0 }

// MayBeOnDisks reports whether a condition must ask for the other log dirs of the given brokers.
func (u UnreadCopies) MayBeOnDisks() bool { return u.LogDirs || u.UnknownDisks }

// NeedsCopying reports whether the operator has yet to copy a replica from another broker.
func (u UnreadCopies) NeedsCopying() bool { return u.OnOtherBrokers() && !u.AreCopied }

// AreFewBrokers reports whether a sentence or a command can name each of the brokers.
func (u UnreadCopies) AreFewBrokers() bool {
	const mostNamed = 5
	return !u.UnknownBrokers && len(u.Brokers) <= mostNamed
}

// Holders names the brokers in a sentence.
func (u UnreadCopies) Holders() string {
	if !u.AreFewBrokers() {
		return "the other brokers"
	}
	return Brokers(u.Brokers)
}

// UnreadCopies returns the copies that may have records which all given copies lack.
func (p *Partition) UnreadCopies() UnreadCopies {
	// For example, an interrupted move between two disks leaves a copy on each.
	mayBeOnOtherDisk := func(r *Replica) bool {
		files := r.LogDir.Evidence
		return p.cluster.disks.areIncomplete(files, p.cluster.Leaders) || r.MayBeOnUnknownDisk() && !hasAllDisks(files)
	}
	unread := p.UnreadReplicas()
	for _, r := range p.Local() {
		if r.DirectoryMissing() && mayBeMountPoint(r.LogDir.Evidence) && !p.cluster.Fills(r.LogDir.Path) {
			unread.EmptyDir = r.LogDir.Path
		}
	}
	// A partition that has left no trace looks the same whether its disk was replaced, or just isn't mounted.
	unread.LogDirs = slices.ContainsFunc(p.Local(), mayBeOnOtherDisk) || unread.EmptyDir != "" || p.Vanished()
	unread.InBackup = p.UnreadInBackups() != nil
	return unread
}

// UnreadReplicas returns the part of the UnreadCopies that is on other brokers. It needs no Verdict.
func (p *Partition) UnreadReplicas() UnreadCopies {
	return UnreadCopies{
		Log:            p.Name.String(),
		Brokers:        slices.Sorted(slices.Values(slices.Concat(p.withoutCopy(), p.WithOutdatedDigest()))),
		UnknownBrokers: p.Assigned == nil && !p.hasCopyOfEach(),
	}
}

// WithOutdatedDigest returns the brokers whose replicas are only known from a digest, although they have run since it was written.
func (p *Partition) WithOutdatedDigest() (nodes []int32) {
	for _, digest := range p.cluster.Remote {
		r := p.OnBroker(digest.Node)
		if r == nil {
			continue
		}
		hasRestarted := slices.Contains(p.cluster.withOutdatedDigest, r.Node)
		if hasRestarted || p.lacksCommittedEpoch(r) {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}

// lacksCommittedEpoch reports whether a replica that may lead doesn't know a leader epoch in which records were committed. Then its
// digest is from before that epoch. A replica that has lagged or been down since then couldn't lead, and a power cut can take
// records, but not the entry of their epoch, which a broker flushes at once.
func (p *Partition) lacksCommittedEpoch(r *Replica) bool {
	if !slices.Contains(p.Eligible, r.Node) || len(r.Epochs) == 0 || r.EpochsInferred {
		return false
	}
	return slices.ContainsFunc(p.Local(), func(local *Replica) bool {
		committed, _ := local.Epochs.At(local.HighWatermark - 1)
		return committed > r.Epochs.Latest()
	})
}

// IsOutdated reports whether the available metadata shows that a broker has run since its digest was written. A
// broker's epoch is the offset of its registration in the metadata log, and the broker is only unfenced once it has
// read that far. So its own metadata log can't end before the epoch of a run that was unfenced. For example, if that is
// 500, and the broker is registered with epoch 700 and unfenced, then the digest is from before that run.
func IsOutdated(s *store.Store, digest *inventory.Broker) bool {
	return digest.MetadataOffset >= 0 && slices.ContainsFunc(s.Dirs(), func(d *logdir.Dir) bool {
		metadata := s.Cluster(d)
		if metadata == nil || metadata.Brokers[digest.Node] == nil {
			return false
		}
		registered := metadata.Brokers[digest.Node]
		// A broker is fenced again after a controlled shutdown, but that flag stays set and shows that it has run.
		hasRun := !registered.Fenced || registered.InControlledShutdown
		return registered.Epoch > digest.MetadataOffset && hasRun
	})
}

// mayBeMountPoint reports whether a log dir may only be empty because its disk isn't mounted. With ZooKeeper, a broker writes
// a meta.properties into any empty directory, so that file doesn't show a new disk.
func mayBeMountPoint(files *evidence.Dir) bool {
	return files.Broker.Mode == evidence.ZooKeeper && IsEmpty(files.Listing)
}

// UnknownDisks says whether the broker of a log dir may have disks that no file mentions, for a condition that rules out all other copies.
func UnknownDisks(files *evidence.Dir) UnreadCopies {
	return UnreadCopies{UnknownDisks: !hasAllDisks(files)}
}

// MayBeOnUnknownDisk reports whether a missing directory may have been moved to a disk that no file mentions.
func (r *Replica) MayBeOnUnknownDisk() bool {
	return r.DirectoryMissing() && r.LogDir.Evidence.HasHistory() && r.LogDir.Evidence.MayHaveUnknownDisks()
}

// hasAllDisks reports whether all log dirs of a broker are known to be given. A KRaft broker with several disks registers them.
func hasAllDisks(files *evidence.Dir) bool {
	return files.DisksToAskFor() == 0 && (files.Broker.Mode == evidence.KRaft || !files.MayHaveUnknownDisks())
}

// givenDisks caches, for each log dir, whether its broker has another one that wasn't given.
type givenDisks struct{ incomplete map[*evidence.Dir]bool }

func (g *givenDisks) areIncomplete(files *evidence.Dir, leaders *described.Cluster) bool {
	if g.incomplete == nil {
		g.incomplete = make(map[*evidence.Dir]bool)
	}
	if _, isCached := g.incomplete[files]; !isCached {
		g.incomplete[files] = files.DisksToAskFor() > 0 || leadersShowOtherDisk(files, leaders)
	}
	return g.incomplete[files]
}

// leadersShowOtherDisk reports whether the --leaders file, which may be nil, gives a broker a partition of which its given log dirs
// have no trace. With ZooKeeper, nothing else shows that there is another disk.
func leadersShowOtherDisk(files *evidence.Dir, leaders *described.Cluster) bool {
	isNew := func(d *logdir.Dir) bool { return d.HighWatermarks == nil && d.RecoveryPoints == nil }
	// A new disk explains the missing partitions: they were on the one that it replaces.
	if leaders == nil || hasAllDisks(files) || slices.ContainsFunc(files.Broker.Dirs, isNew) {
		return false
	}
	node := files.NodeID()
	for _, topic := range leaders.Topics {
		for _, line := range topic.Partitions {
			// A repair may have moved such a replica away, so that the broker fetches it again.
			isLedElsewhere := line.Leader != described.NoLeader && line.Leader != node
			if slices.Contains(line.Replicas, node) && !isLedElsewhere && !hasOrHasLost(files.Broker.Dirs, nameOf(line)) {
				return true
			}
		}
	}
	return false
}

// hasOrHasLost reports whether one of some log dirs has a partition, or its checkpoint shows that it had.
func hasOrHasLost(dirs []*logdir.Dir, name logdir.PartitionDir) bool {
	return slices.ContainsFunc(dirs, func(d *logdir.Dir) bool {
		_, isListed := d.Checkpoint(logdir.KindHighWatermarks).Value.Lookup(name.Topic, name.Partition)
		return isListed || d.Has(name.Topic, name.Partition)
	})
}

// Coordinators reads __transaction_state on first use, once for each cluster.
type Coordinators struct {
	Store *store.Store
	// Leaders is the --leaders file, or nil.
	Leaders *described.Cluster

	byCluster map[string]txnstate.Producers
	unread    map[coordinatorLog]UnreadCopies // thousands of open transactions may ask for the same
	disks     givenDisks
}

// coordinatorLog is the Log of some UnreadCopies, in the cluster of a log dir.
type coordinatorLog struct {
	dir  *logdir.Dir
	name string
}

// States returns what the given copies of a cluster's __transaction_state last stored about each producer.
func (c *Coordinators) States(ctx context.Context, cluster string) txnstate.Producers {
	if c.byCluster == nil {
		c.byCluster = make(map[string]txnstate.Producers)
		c.unread = make(map[coordinatorLog]UnreadCopies)
	}
	if c.byCluster[cluster] == nil {
		c.byCluster[cluster] = txnstate.ReadProducers(ctx, c.Store.CoordinatorLogs(cluster))
	}
	return c.byCluster[cluster]
}

// anyCoordinatorLog is the Log of a producer that no given copy knows.
var anyCoordinatorLog = topics.TransactionState.String() + "-*"

// UnreadCopies returns the logs that may show how a producer's transaction ended. The log dir d, which may be nil, has its
// records. One replica of __transaction_state isn't enough, because it may lag, or have lost its end in the same power cut.
// Any other disk of a given broker counts too, because a partition there may have kept the commit marker.
func (c *Coordinators) UnreadCopies(ctx context.Context, d *logdir.Dir, producerID int64) UnreadCopies {
	log := coordinatorLog{d, anyCoordinatorLog}
	if state := c.States(ctx, d.ClusterID())[producerID]; state != nil {
		log.name = state.Partition
	}
	if _, isCached := c.unread[log]; !isCached {
		c.unread[log] = c.findUnread(d, log.name)
	}
	return c.unread[log]
}

func (c *Coordinators) findUnread(d *logdir.Dir, log string) UnreadCopies {
	assigned, isKnown := c.assignment(d)
	isOfNoBroker := func(o *logdir.Dir) bool { return o.ClusterID() != d.ClusterID() || o.Node() < 0 }
	dirs := slices.DeleteFunc(c.Store.Dirs(), isOfNoBroker)
	copies := c.countCopies(d, dirs)
	mayHaveOtherDisk := func(o *logdir.Dir) bool { return !hasAllDisks(c.Store.DirEvidence(o)) }
	unread := UnreadCopies{
		Log:            log,
		UnknownBrokers: !isKnown,
		LogDirs:        slices.ContainsFunc(dirs, func(o *logdir.Dir) bool { return c.disks.areIncomplete(c.Store.DirEvidence(o), c.Leaders) }),
		UnknownDisks:   isOfNoBroker(d) || slices.ContainsFunc(dirs, mayHaveOtherDisk),
		AreCopied:      isKnown || copies[log] > 0,
	}
	for number, nodes := range assigned {
		name := logdir.PartitionDir{Topic: topics.TransactionState.String(), Partition: number}
		if log != anyCoordinatorLog && log != name.String() {
			continue
		}
		holders, mayBeOnOtherDisk := c.unreadReplicas(name, nodes, dirs)
		unread.Brokers = append(unread.Brokers, holders...)
		unread.LogDirs = unread.LogDirs || mayBeOnOtherDisk
		unread.AreCopied = unread.AreCopied && copies[name.String()] >= len(holders)
	}
	slices.Sort(unread.Brokers)
	unread.Brokers = slices.Compact(unread.Brokers)
	return unread
}

// unreadReplicas says where the replicas of a partition are that the given log dirs lack. nodes are the brokers that should have one.
func (c *Coordinators) unreadReplicas(name logdir.PartitionDir, nodes []int32, given []*logdir.Dir) (holders []int32, mayBeOnOtherDisk bool) {
	mayBeUnmounted := func(d *logdir.Dir) bool { return mayBeMountPoint(c.Store.DirEvidence(d)) }
	gone := 0
	for _, node := range nodes {
		i := slices.IndexFunc(given, func(d *logdir.Dir) bool { return d.Node() == node })
		if i < 0 {
			holders = append(holders, node)
			continue
		}
		switch files := c.Store.DirEvidence(given[i]); {
		case hasOrHasLost(files.Broker.Dirs, name):
		case !hasAllDisks(files), slices.ContainsFunc(files.Broker.Dirs, mayBeUnmounted):
			mayBeOnOtherDisk = true
		default:
			gone++
		}
	}
	// A broker whose disks all lack the directory has nothing to add, for example because a repair lets it fetch the log again. But
	// if no broker has a trace of it, the log is somewhere else.
	if gone == len(nodes) {
		return nodes, false
	}
	return holders, mayBeOnOtherDisk
}

// countCopies counts the directories of __transaction_state beside d and the given log dirs, by name. The count for
// anyCoordinatorLog is their total.
func (c *Coordinators) countCopies(d *logdir.Dir, given []*logdir.Dir) map[string]int {
	copies := make(map[string]int)
	count := func(name logdir.PartitionDir) {
		if name.Topic == topics.TransactionState.String() {
			copies[name.String()]++
			copies[anyCoordinatorLog]++
		}
	}
	for _, t := range c.Store.CoordinatorLogs(d.ClusterID()) {
		switch around := t.EnclosingLogDir(); {
		case around != nil && (around == d || slices.Contains(given, around)):
		case t.Partition != nil:
			count(t.Partition.ParsedName)
		default:
			for _, ref := range t.LogDir.Partitions {
				count(ref.ParsedName)
			}
		}
	}
	return copies
}

// assignment returns the brokers of each partition of __transaction_state in the cluster of a log dir, if any file lists them.
func (c *Coordinators) assignment(d *logdir.Dir) (assigned map[int32][]int32, isKnown bool) {
	name := topics.TransactionState.String()
	assigned = map[int32][]int32{}
	if c.Leaders != nil && c.Leaders.Topics[name] != nil && c.Leaders.Topics[name].Complete() {
		for number, line := range c.Leaders.Topics[name].Partitions {
			assigned[number] = line.Replicas
		}
		return assigned, true
	}
	metadata := c.Store.Cluster(d)
	if !metadata.HasRun() {
		return nil, false
	}
	anyTopicID := statefile.ZeroUUID
	if topic := metadata.Topic(name, anyTopicID); topic != nil {
		for number, partition := range topic.Partitions {
			assigned[number] = partition.Replicas
		}
	}
	return assigned, true
}

// With joins the unread copies of two questions. Log only stays meaningful for the coordinators of two producers.
func (u UnreadCopies) With(other UnreadCopies) UnreadCopies {
	switch {
	case !other.Any():
		return u
	case !u.Any():
		return other
	case u.Log != other.Log:
		u.Log = anyCoordinatorLog
	}
	u.AreCopied = !u.NeedsCopying() && !other.NeedsCopying()
	u.LogDirs = u.LogDirs || other.LogDirs
	u.InBackup = u.InBackup || other.InBackup
	u.UnknownDisks = u.UnknownDisks || other.UnknownDisks
	u.Brokers = slices.Compact(slices.Sorted(slices.Values(slices.Concat(u.Brokers, other.Brokers))))
	u.UnknownBrokers = u.UnknownBrokers || other.UnknownBrokers
	return u
}
