package survey

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file compares the copies of one partition. The result is the Verdict: which offsets the partition should have,
// and which of them each copy lacks. The type Replica stands for three kinds of copy:
//   - A replica in a given log dir has LogDir, Listing (its files) and CheckResult.
//   - A backup has only Listing.
//   - A replica on another machine has none of them. It is known from a digest.

// Partition is all copies of one partition, and what they show together.
type Partition struct {
	Name      logdir.PartitionDir
	ClusterID string
	TopicID   statefile.UUID
	// Replicas are the copies that are compared. InGivenLogDirs has all local copies, even those that can't be
	// compared, for example because their broker is running.
	Replicas, InGivenLogDirs []*Replica
	// Leadership has, among others, Assigned: the brokers that should have a replica, or nil if they are unknown.
	Leadership
	// Preferred is the copy that the operator chose with --prefer to be right where copies differ, or nil.
	Preferred *Replica

	// Verdict is nil if no replica in the given log dirs can be compared.
	Verdict *verdict.Verdict
	// Conflict is a difference between intact batches of two copies, where the leader epochs don't show which copy is
	// right. It is nil if there is none. A repair leaves the choice to the operator.
	Conflict *Conflict
	// Spares are the paths of the spares that have records which the replicas have lost. NotCompared is a
	// spare that may have diverged, because no replica has leader epochs left to rule that out.
	Spares      []string
	NotCompared *Replica
	// MayLoseMarkers means that some of the offsets which a replica lacks, or loses at startup, may be transaction markers.
	MayLoseMarkers bool
	// PossibleCopies may have records that are lost even with the spares. Those in backups come first.
	PossibleCopies []PossibleCopy
	// HasFolder means that a directory with another name has logs of the partition.
	HasFolder bool
	// Err is why a copy could not be read. The verdict then doesn't count.
	Err error

	cluster     *Cluster
	soleFolders []SoleFolder
	backupDirs  []backupDir
	// withDeletedTopic are the brokers whose directory of this name belongs to an earlier topic.
	withDeletedTopic []int32
	// cleanedPastCheckpoints means that the log may be compacted beyond every cleaner-offset-checkpoint, as the
	// comparison by key has found.
	cleanedPastCheckpoints bool
}

// Where returns the copies that satisfy a condition.
func (p *Partition) Where(is func(*Replica) bool) (found []*Replica) {
	for _, r := range p.Replicas {
		if is(r) {
			found = append(found, r)
		}
	}
	return found
}

// OnBroker returns the replica of a broker, or nil. It ignores backups and -future directories.
func (p *Partition) OnBroker(node int32) *Replica {
	return cmp.Or(p.Where(func(r *Replica) bool { return !r.Backup && !r.Future() && r.Node == node })...)
}

// ReplicaOf returns the replica to which a Copy in the verdict belongs.
func (p *Partition) ReplicaOf(c *verdict.Copy) *Replica {
	return cmp.Or(p.Where(func(r *Replica) bool { return &r.Copy == c })...)
}

// Local returns the replicas in p.Replicas that are in the given log dirs.
func (p *Partition) Local() []*Replica {
	return p.Where(func(r *Replica) bool { return r.LogDir != nil })
}

// withoutCopy returns the assigned brokers whose replicas aren't among the copies. A copy may be an outdated digest, so advice
// asks UnreadReplicas instead.
func (p *Partition) withoutCopy() []int32 {
	hasCopy := func(node int32) bool { return p.OnBroker(node) != nil || slices.Contains(p.withDeletedTopic, node) }
	return slices.DeleteFunc(slices.Sorted(slices.Values(p.Assigned)), hasCopy)
}

// hasCopyOfEach reports whether the copies are known to include every replica, however old they are.
func (p *Partition) hasCopyOfEach() bool {
	// Graylog's journal has no other replica.
	ofGraylog := func(r *Replica) bool { return r.LogDir != nil && r.LogDir.Evidence.Broker.Mode == evidence.Graylog }
	allAssigned := p.Assigned != nil && len(p.withoutCopy()) == 0
	return allAssigned || slices.ContainsFunc(p.Replicas, ofGraylog)
}

// InFull reports whether the check of each replica by itself, which runs before the comparison, has read all logs of
// all available replicas. A quick check reads only some of them.
func (p *Partition) InFull() bool { return p.cluster.Report.InFull(p.Name) }

// InDepth is like InFull, but the check may have read only some windows of each replica.
func (p *Partition) InDepth() bool { return p.cluster.Report.InDepth(p.Name) }

// CleanedTo returns the offset below which some copy may be compacted.
func (p *Partition) CleanedTo() (offset int64) {
	for _, r := range p.Replicas {
		offset = max(offset, r.CleanedTo)
	}
	return offset
}

// Compacted reports whether any copy may have been compacted.
func (p *Partition) Compacted() bool {
	return p.CleanedTo() > 0 || slices.ContainsFunc(p.Local(), (*Replica).mayBeCompacted)
}

// StartUnknown reports whether no copy shows where the log began, so that a count of its lost offsets is an upper bound.
func (p *Partition) StartUnknown() bool {
	showsStart := func(r *Replica) bool { return len(r.Segments) > 0 || r.LogStart > 0 }
	return slices.ContainsFunc(p.Replicas, (*Replica).StartUnknown) && !slices.ContainsFunc(p.Replicas, showsStart)
}

// Vanished reports whether the metadata has the partition, but no replica has a directory, and no checkpoint of high
// watermarks is left to show what it held.
func (p *Partition) Vanished() bool {
	leftTrace := func(r *Replica) bool {
		if r.LogDir == nil {
			return len(r.Segments) > 0
		}
		files := r.LogDir.Evidence
		// A log dir that takes over the partitions of a lost disk has never had their checkpoint entries.
		wasOnLostDisk := slices.Contains(files.OnUnseenDisks, p.Name.String())
		checkpointWouldListIt := files.Listing.Checkpoint(logdir.KindHighWatermarks).OK() && !wasOnLostDisk
		return !r.DirectoryMissing() || checkpointWouldListIt
	}
	return !p.UnreadReplicas().Any() && p.Verdict.End == 0 && !slices.ContainsFunc(p.Replicas, leftTrace)
}

// examine determines who may lead the partition, and compares the offsets and the contents of its copies.
func (p *Partition) examine(ctx context.Context) error {
	p.InGivenLogDirs = p.Local() // p.Replicas still has all copies, including those that can't be compared
	for _, r := range p.InGivenLogDirs {
		// These are the offsets whose loss an earlier repair has accepted. The check noted them while it read the log.
		r.AcceptedAsLost = p.cluster.batchTap.givenUpIn(r.Path).Minus(r.Skipped())
		r.outline = p.cluster.batchTap.outlineOf(r.Path)
	}
	p.learnLeader()
	p.Replicas = p.Where(p.takesPart)
	if len(p.Local()) == 0 {
		return nil
	}
	compacted := slices.ContainsFunc(p.Replicas, func(r *Replica) bool {
		// CleanedTo is the offset below which the copy may be compacted.
		provedCompacted := r.CleanedTo > r.CleanedByGaps
		return r.Compaction.Policy == evidence.PolicyCompact || provedCompacted
	})
	for _, r := range p.Replicas {
		r.anyCopyShowsCompaction = compacted
	}
	// First compare which offsets the copies have, and add the spares that still have lost ones. Except for the metadata
	// log, then compare the batches themselves.
	if err := p.compare(ctx); err != nil {
		return err
	}
	if err := p.searchLogDirs(ctx); err != nil {
		return err
	}
	if err := p.findSoleCopies(ctx); err != nil {
		return err
	}
	if err := p.searchBackups(ctx); err != nil || p.Name.IsMetadata() {
		return err
	}
	return p.compareContents(ctx)
}

// takesPart reports whether a copy is compared: it was read while its broker was stopped, and the cluster uses it.
func (p *Partition) takesPart(r *Replica) bool {
	switch {
	case !r.Backup && p.Assigned != nil && !slices.Contains(p.Assigned, r.Node):
		return false // the partition is no longer assigned to this broker
	case r.LogDir == nil:
		return true // a backup, or a replica on another machine
	}
	unusable := r.Found(func(f *finding.Finding) bool {
		switch f.Code {
		case finding.IOError, finding.TopicIDMismatch:
			return true
		}
		// This finding says that the partition doesn't belong on the broker. It only counts without an assignment,
		// which would have decided that above.
		return f.Code == finding.PartitionStray && p.Assigned == nil
	})
	// Reverted means a KRaft metadata log on a broker that has gone back to ZooKeeper.
	inUse := !p.Name.Marker.IsDeleteOrStray() && !r.Reverted()
	readAtRest := !r.LogDir.Evidence.BrokerRunning && r.CheckResult.Err == nil && r.CanBeRepairedInPlace()
	mayNotBeTheOne := r.IsDuplicate() || r.MayBeDuplicate() // no repair writes into it before that is decided
	return inUse && !unusable && readAtRest && !mayNotBeTheOne
}

// compare sets the verdict. At first it rereads only the segments in which the check found something, and it only
// rereads all of them if the result depends on it.
func (p *Partition) compare(ctx context.Context) error {
	firstDepth := logsWithFindings
	if p.InDepth() {
		// Also reread each copy without a valid leader-epoch-checkpoint, to collect the epochs from its batches.
		firstDepth = logsWithFindingsOrNoEpochs
	}
	if err := p.compareAt(ctx, firstDepth); err != nil {
		return err
	}
	if slices.ContainsFunc(p.Replicas, p.hasUnexplainedGap) || p.mayRegain() {
		if err := p.compareAt(ctx, allLogs); err != nil {
			return err
		}
	}
	if p.InFull() && p.Compacted() {
		// Compacted copies may rightly have different offsets, so compare them key by key. This sets each copy's
		// keyComparison. The losses in it only enter the verdict when the copy is read again.
		if err := p.compareKeys(ctx); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(p.Replicas, p.needsAllLogs) {
		return p.compareAt(ctx, allLogs)
	}
	return nil
}

// hasUnexplainedGap reports whether a gap counts as a loss only because another copy has records in it.
// Reading all batches may still show compaction that no checkpoint records.
func (p *Partition) hasUnexplainedGap(r *Replica) bool {
	return p.Verdict.Holes(&r.Copy).Minus(r.Missing) != nil
}

// mayRegain reports whether an earlier repair has accepted the loss of offsets in one copy but not in another,
// which may still have them. The check reports no finding for an accepted loss, so only the batches show that gap.
func (p *Partition) mayRegain() bool {
	first := p.Replicas[0]
	differ := func(r *Replica) bool {
		return !slices.Equal(r.AcceptedAsLost.Minus(first.Skipped()), first.AcceptedAsLost.Minus(r.Skipped()))
	}
	return p.InDepth() && slices.ContainsFunc(p.Replicas, differ)
}

// Preferring compares the partition again as if one of its copies had been given with --prefer. It leaves p
// unchanged.
func (p *Partition) Preferring(ctx context.Context, preferred *Replica) (*Partition, error) {
	other := *p
	other.Replicas = nil
	other.InGivenLogDirs = slices.Clone(p.InGivenLogDirs)
	other.Conflict = nil
	for _, r := range p.Replicas {
		again := r.clone()
		again.fullyRead = false
		again.keyComparison = align.Difference{}
		again.Refused = false // forget that a repair based on this copy has failed its final check
		other.Replicas = append(other.Replicas, again)
		if i := slices.Index(p.InGivenLogDirs, r); i >= 0 {
			other.InGivenLogDirs[i] = again
		}
		if r == preferred {
			other.Preferred = again
		}
	}
	if err := other.compare(ctx); err != nil {
		return nil, err
	}
	return &other, other.compareContents(ctx)
}

// needsAllLogs reports whether the repair of a copy depends on how far the logs are really
// compacted. Only their batches show that.
func (p *Partition) needsAllLogs(r *Replica) bool {
	v, c := p.Verdict, &r.Copy
	// A repair may extend a copy that can be elected, if it ends before the committed offsets, or may have lost records
	// at its end.
	mayBeExtended := c.MayLead() && v.CommittedPastEnd(c).Plus(v.MayHaveLost(c)) != nil
	lostKeys := r.keyComparison.Lost != nil // another copy has records in its gaps that compaction can't have removed
	damaged := v.Damaged(c) || lostKeys
	mayChange := damaged || mayBeExtended || r == p.Preferred
	return mayChange && p.InFull() && p.Compacted()
}

// compareAt reads the logs that d selects, and sets the verdict.
// verdict.Decide also gets what the copies' own files don't show: the leader epoch in the metadata, whether
// unclean elections are enabled, and which broker led last, in which epoch.
func (p *Partition) compareAt(ctx context.Context, d depth) error {
	given := verdict.Given{LeaderEpoch: p.leaderEpoch, Unclean: p.unclean.isOn(), LedEpoch: p.ledEpoch}
	var copies []*verdict.Copy
	for _, r := range p.Replicas {
		if r.Listing != nil && !r.fullyRead {
			// buildInventory fills r.Copy with the segments, leader epochs and checkpointed offsets that the verdict is
			// based on. Once all logs were read (fullyRead), later comparisons reuse them. With --prefer, a repair may
			// combine differently compacted logs, and so needs to know each gap.
			if err := r.buildInventory(ctx, reading{depth: d, everyGap: p.Preferred != nil}); err != nil {
				return err
			}
		}
		r.Downloaded = p.isDownload(r)
		copies = append(copies, &r.Copy)
		if r == p.Preferred {
			given.Preferred = &r.Copy
		}
		if p.ledLast(r) {
			given.LastLeader = &r.Copy
		}
	}
	p.assignRoles() // decides for each copy whether it is in sync, and whether it can be elected
	p.markUncopiedSegments()
	p.markUnexpiredBeginnings()
	p.markCopiedBeginnings()
	p.attributeGapsToCompaction()
	p.Verdict = verdict.Decide(copies, given)
	if !p.InFull() || p.Name.IsMetadata() {
		return nil
	}
	// A digest can't be compared key by key. This looks for deleted segments of a compacted topic with a sample of
	// records instead, and adds them to Missing.
	found, err := p.findLostSegments(ctx)
	if found {
		p.Verdict = verdict.Decide(copies, given)
	}
	return err
}

// isDownload reports whether a copy is a backup of a tiered topic that isn't the directory of a replica. Each of those has
// a partition.metadata, which is never uploaded.
func (p *Partition) isDownload(r *Replica) bool {
	isTiered := func(o *Replica) bool { return p.cluster.Store.Bounds(o.Listing).Enabled.On }
	return r.Backup && r.Listing != nil && r.Listing.TopicID().Absent() && slices.ContainsFunc(p.Local(), isTiered)
}

// cleanerProgress is what the copies of a partition show about how far it has been compacted.
type cleanerProgress struct {
	// possible means that the topic may be compacted, and certain that some copy shows that it is.
	possible, certain bool
	// reach is the highest offset that a checkpoint or a batch shows to be compacted.
	reach int64
	// allRead means that every batch was read, and allCheckpoints that every replica's cleaner offset is known.
	allRead, allCheckpoints bool
}

// explainsGapBefore reports whether compaction may have left the gap before a segment. A follower that
// catches up fetches its leader's gaps, so the cleaner of any replica may have caused it.
func (c cleanerProgress) explainsGapBefore(base int64) bool {
	switch {
	case !c.possible:
		return false
	case !c.allRead: // the unread batches may show that compaction has come this far
		return true
	case !c.certain && c.reach == 0: // nothing shows that compaction has ever run
		return false
	}
	// A replica whose cleaner offset is unknown may be compacted further than reach.
	return !c.allCheckpoints || base <= c.reach
}

func (p *Partition) cleanerProgress() cleanerProgress {
	uncheckpointed := slices.ContainsFunc(p.Local(), func(r *Replica) bool { return !r.Compaction.Checkpointed })
	return cleanerProgress{
		possible:       p.Compacted(),
		certain:        slices.ContainsFunc(p.Replicas, func(r *Replica) bool { return r.anyCopyShowsCompaction }),
		reach:          p.CleanedTo(),
		allRead:        p.InFull(),
		allCheckpoints: p.hasCopyOfEach() && !uncheckpointed && !p.cleanedPastCheckpoints,
	}
}

// attributeGapsToCompaction extends the compacted part of each copy over the gaps that compaction may have left, so
// that they don't count as losses. For example, if CleanedTo is 100, one segment ends at 150 and the next begins at
// 200, CleanedTo becomes 200, and CleanedByGaps grows by 100. It skips gaps with offsets that are proved Missing.
func (p *Partition) attributeGapsToCompaction() {
	progress := p.cleanerProgress()
	for _, r := range p.Replicas {
		for i := 1; i < len(r.Segments); i++ {
			base := r.Segments[i].Base
			gap := offsets.Between(r.Segments[i-1].End, base)
			unexplained := gap != nil && gap.Intersect(r.Missing) == nil && base > r.CleanedTo
			if unexplained && progress.explainsGapBefore(base) {
				r.CleanedByGaps += base - r.CleanedTo
				r.CleanedTo = base
			}
		}
	}
}
