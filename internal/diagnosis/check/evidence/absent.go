package evidence

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// A partition directory that was deleted or not restored leaves no file to check. This file finds such partitions
// by comparing a log dir (Dir) with the cluster's metadata or, with ZooKeeper, with its checkpoints.

// Absent returns the state of each partition that belongs in this log dir, but that the broker
// doesn't have. The broker will recreate these partitions empty. If a checkpoint proves that one
// had records, its state lists them as missing, unless the absence is Unproven.
func (d *Dir) Absent(filter logdir.Filter) (absent []*PartitionState) {
	if d.BrokerRunning {
		return d.absentWhileRunning(filter)
	}
	// onBroker has the partitions that the broker does have, in any of its log dirs.
	onBroker := make(map[string]bool)
	for _, o := range d.Broker.Dirs {
		for _, ref := range o.Partitions {
			if d.standsForPartition(ref, o) {
				onBroker[ref.ParsedName.String()] = true
			}
		}
	}
	// add lists a partition as absent, unless the broker has it, the filter excludes it, or its name is invalid.
	add := func(topic string, n int32, known PartitionState) {
		name := logdir.PartitionDir{Topic: topic, Partition: n, Canonical: true}
		if onBroker[name.String()] || !filter.Match(name) || n < 0 || logdir.CheckTopic(topic) != nil {
			return
		}
		known.Path = filepath.Join(d.Path, name.String())
		a := d.buildAbsent(&known, d.Listing.Absent(name))
		// The checkpoints of a replica that is being added may be from before it was moved away.
		t := known.Topic
		beingAdded := t != nil && slices.Contains(t.Partitions[n].Adding, d.NodeID()) && !slices.Contains(t.Partitions[n].ISR, d.NodeID())
		if !beingAdded {
			// Record in known that all offsets which the checkpoints prove to have existed are missing.
			var noOpenGap *Missing
			const noLogEnd = -1
			a.findLostEnd(noOpenGap, noLogEnd)
			a.reportForgottenStart()
		}
		absent = append(absent, d.excusedIfPossible(a))
	}
	allDisks := d.seesAllDisks()
	for topic, n := range d.Assigned() {
		if d.shouldHave(topic, n, allDisks) {
			add(topic.Name, n, PartitionState{TopicID: topic.ID, Topic: topic})
		}
	}
	if d.Broker.Mode == ZooKeeper {
		// One checkpoint alone may still name a partition that was deleted, so the partition must have both a
		// recovery point and a high watermark.
		for _, e := range d.Listing.Checkpoint(logdir.KindRecoveryPoints).Value.Sorted() {
			if d.Offsets(e.Topic, e.Partition).HighWatermark >= 0 {
				add(e.Topic, e.Partition, PartitionState{})
			}
		}
	}
	return absent
}

// reportForgottenStart reports a missing directory whose records were all deleted. None is lost, but a broker ignores the
// checkpointed log start offset when it creates a directory.
func (a *stateBuilder) reportForgottenStart() {
	start := a.logStart()
	if start == 0 || a.Findings != nil {
		return
	}
	f := finding.At(finding.RecordsMissing, a.logAt(start))
	f.Detail.DirectoryMissing = true
	f.Message = fmt.Sprintf("the directory of %s is missing; its records were all deleted, but it had reached offset %d", a.partition.ParsedName, start)
	f.Broker = "the broker begins the log again at offset 0, so consumer groups may skip new records"
	a.Findings = append(a.Findings, f)
}

// buildAbsent begins the state of a partition that has no directory. p is its empty listing.
func (d *Dir) buildAbsent(state *PartitionState, p *logdir.Partition) *stateBuilder {
	return &stateBuilder{PartitionState: state, logDir: d, partition: p, isAbsent: true}
}

// absentWhileRunning is Absent for a running broker, which creates, moves and deletes partitions by itself. Its
// checkpoints lag behind, so even if both of them list a partition, its records only count as uncertain until
// the broker confirms the loss (SuspectedAbsent).
func (d *Dir) absentWhileRunning(filter logdir.Filter) (absent []*PartitionState) {
	onBroker := make(map[string]bool)
	for _, o := range d.Broker.Dirs {
		for _, ref := range o.Partitions {
			onBroker[logdir.PartitionDir{Topic: ref.ParsedName.Topic, Partition: ref.ParsedName.Partition, Canonical: true}.String()] = true
		}
	}
	for _, e := range d.Listing.Checkpoint(logdir.KindRecoveryPoints).Value.Sorted() {
		name := logdir.PartitionDir{Topic: e.Topic, Partition: e.Partition, Canonical: true}
		isValid := e.Partition >= 0 && logdir.CheckTopic(e.Topic) == nil
		if !isValid || onBroker[name.String()] || !filter.Match(name) || d.Offsets(e.Topic, e.Partition).HighWatermark < 0 {
			continue
		}
		p := d.Listing.Absent(name)
		if d.mayBeNewerThanListing(p) {
			continue
		}
		a := d.buildAbsent(&PartitionState{Path: p.Path}, p)
		m := a.gapAt(0)
		m.Evidence = slices.Concat(logcheck.VotesOf(p, logdir.KindRecoveryPoints), logcheck.VotesOf(p, logdir.KindHighWatermarks)).ClaimsPast(0)
		if !a.limitToEvidence(m, math.MaxInt64) {
			continue
		}
		f := m.uncertainFinding("the broker may just have deleted or moved the partition, whose directory is missing")
		if !d.mayListFormerPartitions() { // such a broker never writes the checkpoints that would clear the suspicion
			f.Severity = finding.Warning
		}
		a.Findings = append(a.Findings, f)
		absent = append(absent, a.PartitionState)
	}
	return absent
}

// MayLack reports whether a partition that Absent doesn't return may still be lost, because no metadata shows where it
// belongs. One checkpoint alone may name a partition that was deleted, so both must list it.
func (d *Dir) MayLack(name logdir.PartitionDir) bool {
	hasDirectory := func(o *logdir.Dir) bool { return len(o.DirectoriesOf(name)) > 0 }
	_, hasRecoveryPoint := d.Listing.Checkpoint(logdir.KindRecoveryPoints).Value.Lookup(name.Topic, name.Partition)
	isListed := hasRecoveryPoint && d.Offsets(name.Topic, name.Partition).HighWatermark >= 0
	return !d.knowsAssignment() && !d.BrokerRunning && isListed && !slices.ContainsFunc(d.Broker.Dirs, hasDirectory)
}

// mayBeNewerThanListing reports whether a running broker may have created a partition after its log dir was listed.
func (d *Dir) mayBeNewerThanListing(p *logdir.Partition) bool {
	if isPackedRunning(p) {
		return !predatesCopy(p, d.Listing.RecoveryPoints)
	}
	_, err := d.Listing.FS().Partition(p.Path)
	return !errors.Is(err, fs.ErrNotExist)
}

// standsForPartition reports whether a directory in one of the broker's log dirs counts as the
// partition, so that the partition isn't reported as absent from this log dir.
func (d *Dir) standsForPartition(ref logdir.PartitionRef, in *logdir.Dir) bool {
	switch ref.ParsedName.Marker { // the suffix of the directory's name
	case logdir.Future:
		// Startup keeps a -future directory only if the partition is now assigned to that log dir
		// (LogManager.recoverAbandonedFutureLogs). Otherwise it becomes a copy of the new, empty log.
		return in == d.Listing
	case logdir.Stray:
		return d.wasOnlyReplica(ref)
	}
	return true
}

// wasOnlyReplica reports whether a -stray directory is all that is left of a partition, or may be because the
// metadata or the directory can't be read. The error is then reported for that directory, and not for an absent
// partition. Any other -stray directory may be months old, and doesn't explain why the partition is absent.
func (d *Dir) wasOnlyReplica(stray logdir.PartitionRef) bool {
	p, err := stray.Open()
	if err != nil || d.Cluster == nil {
		return true
	}
	topic := d.Cluster.Topic(p.ParsedName.Topic, p.TopicID().Value)
	if topic == nil || topic.Partitions[p.ParsedName.Partition] == nil {
		return false
	}
	return len(topic.Partitions[p.ParsedName.Partition].Replicas) == 1
}

// shouldHave reports whether a partition that the broker lacks belongs in this log dir. The metadata may name the
// wrong disk, so unless all of the broker's disks were given, the decision rests on this log dir's own checkpoint.
// allDisks is the result of seesAllDisks. The partition must come from Assigned, so that any log dir that the
// metadata names for it is this one.
func (d *Dir) shouldHave(topic *cluster.Topic, n int32, allDisks bool) bool {
	switch assignedHere := d.hasAssignedDir(topic.Partitions[n]); {
	case d.Offsets(topic.Name, n).HighWatermark >= 0:
		return true
	case allDisks:
		return assignedHere || len(d.Broker.Dirs) == 1
	default:
		// The partition may be on a disk that wasn't given. Trust the metadata only if this log dir has neither
		// checkpoints nor a clean-shutdown marker, because they may then have been lost along with the partition.
		return assignedHere && !wasUsedByBroker(d.Listing)
	}
}

// seesAllDisks reports whether the given log dirs seem to be all that the broker has.
func (d *Dir) seesAllDisks() bool {
	if d.Broker.HasAllDirsFromConfig {
		return true
	}
	// The only given directory holds just the metadata log, and no broker has registered it as a log dir. So the
	// partitions are in log dirs that weren't given.
	metadataAlone := len(d.Broker.Dirs) == 1 && d.OnlyMetadata() && !d.Registered()
	return len(d.Elsewhere) == 0 && !metadataAlone
}

// partitionNames returns the partitions in the broker's log dirs, including those that are being moved or
// deleted. A -stray directory may be of any age, and so doesn't count.
func (b *Broker) partitionNames() map[string]bool {
	names := make(map[string]bool)
	for _, d := range b.Dirs {
		for _, ref := range d.Partitions {
			if ref.ParsedName.Marker != logdir.Stray {
				names[ref.ParsedName.String()] = true
			}
		}
	}
	return names
}

// knowsAssignment reports whether the files show which partitions this broker should have. That takes the cluster's metadata,
// and the node id from meta.properties.
func (d *Dir) knowsAssignment() bool { return d.Cluster != nil && d.knowsNode() }

func (d *Dir) knowsNode() bool { return d.NodeID() >= 0 }

// HidesMissingPartitions reports whether an unusable meta.properties keeps Absent from finding any partition. With ZooKeeper, or
// beside a running broker, Absent needs no assignment, because it uses the checkpoints instead.
func (d *Dir) HidesMissingPartitions() bool {
	needsAssignment := d.Broker.Mode != ZooKeeper && !d.BrokerRunning
	return needsAssignment && d.Listing.MetaProperties != nil && !d.knowsNode()
}

// Assigned yields the partitions that belong in this log dir according to the
// cluster's metadata, in order.
func (d *Dir) Assigned() iter.Seq2[*cluster.Topic, int32] {
	return func(yield func(*cluster.Topic, int32) bool) {
		if !d.knowsAssignment() {
			return
		}
		for _, topic := range d.Cluster.SortedTopics() {
			for _, n := range slices.Sorted(maps.Keys(topic.Partitions)) {
				if d.belongsHere(topic.Partitions[n]) && !yield(topic, n) {
					return
				}
			}
		}
	}
}

// belongsHere reports whether the metadata assigns a partition to this log dir. It is also true if the
// metadata names the broker but no directory, because then only the checkpoints can show the disk.
func (d *Dir) belongsHere(p *cluster.Partition) bool {
	at := slices.Index(p.Replicas, d.NodeID())
	return at >= 0 && (!d.hasAssignedDir(p) || p.Directories[at] == *d.MetaProperties.DirectoryID)
}

// hasAssignedDir reports whether the metadata names the log dir of this broker's replica. A reserved directory id,
// such as UNASSIGNED, names none.
func (d *Dir) hasAssignedDir(p *cluster.Partition) bool {
	at := slices.Index(p.Replicas, d.NodeID())
	return at >= 0 && d.MetaProperties.DirectoryID != nil && at < len(p.Directories) && !p.Directories[at].ReservedDirectory()
}
