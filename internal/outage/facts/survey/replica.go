package survey

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// Replica is one copy of a partition. There are three kinds. A replica in a given log dir has LogDir and Listing. A
// backup has only Listing. A replica on another machine has neither, and is known from its broker's digest.
type Replica struct {
	verdict.Copy
	LogDir  *facts.LogDir
	Listing *logdir.Partition // the files in its directory
	// FetchedFiles is the directory with the segments that the operator copied here from a remote replica.
	FetchedFiles *logdir.Partition
	Config       store.TopicConfig
	Compaction   store.Compaction
	// Logs are the segments that can be read on this machine, by base offset.
	Logs map[int64]*Log

	// CheckResult is the result of checking this directory by itself. It is nil unless LogDir is set.
	CheckResult *facts.Replica
	// State is what its files show together, such as its first and end offsets, and missing records.
	State    *evidence.PartitionState
	Findings []*finding.Finding
	// Differs means that it has other intact batches than the copy that the operator named with --prefer.
	Differs bool
	// Surplus is only known for a copy on this machine.
	Surplus Surplus
	// NeedsSwaps means that the .swap files of an interrupted compaction have records that no segment has intact.
	NeedsSwaps bool
	// LostStart is the log start offset that its checkpoint has lost, as far as its leader epochs show it, or nil.
	LostStart *situation.SuggestedStart

	findingsByFile map[string][]*finding.Finding // caches Findings by path
	// keyComparison is the result of comparing the replica key by key with the other compacted copies.
	keyComparison          align.Difference
	anyCopyShowsCompaction bool
	// fullyRead means that every log was read.
	fullyRead bool
	// duplicates is the result of Duplicates.
	duplicates []Duplicate
	outline    *outline // nil unless the first check has made one
	// sampled are the offsets that were searched for Copy.Survivors. Those are a sample of the records that are
	// the latest of their key, so that compaction can't remove them, and a copy without them has lost them.
	sampled offsets.Spans
	// looseLogs are the files of a spare without a directory of its own. Only such a spare has maybeNotCopied.
	looseLogs      []logdir.Entry
	maybeNotCopied offsets.Spans
	soleCopies     []SoleCopy
}

// newReplica returns the replica for a partition directory on this machine. dir is nil for a backup.
func (c *Cluster) newReplica(listing *logdir.Partition, dir *facts.LogDir) *Replica {
	r := &Replica{LogDir: dir, Listing: listing, Config: c.Store.ConfigForNewFiles(listing), Compaction: c.Store.Compaction(listing)}
	r.Replica = &inventory.Replica{Topic: listing.ParsedName.Topic, Partition: listing.ParsedName.Partition, TopicID: listing.TopicID().Value, Path: listing.Path}
	r.Node = -1
	r.Backup = dir == nil
	if r.Backup {
		return r
	}
	r.Node = dir.Evidence.NodeID()
	r.IsMoveTarget = r.Future()
	// If the KRaft metadata has this partition, take the topic id and the assignment from there.
	if topic := r.Config.Topic; topic != nil && topic.Name == r.Topic && topic.Partitions[r.Partition] != nil {
		state := topic.Partitions[r.Partition]
		r.TopicID = topic.ID
		// Assigned and Eligible stay nil if the broker's id is unknown, or if the metadata log continues after damage
		// (past IntactOffset), because the assignment may have changed in the damaged part.
		if r.Node < 0 || dir.Evidence.Cluster.IntactOffset < dir.Evidence.Cluster.LastOffset {
			return r
		}
		r.Assigned = state.Replicas
		r.Eligible = evidence.Election(state).Eligible() // the brokers that may lead after startup
	}
	return r
}

// clone returns a replica that another comparison can change.
func (r *Replica) clone() *Replica {
	again := *r
	again.Replica = new(*r.Replica)
	return &again
}

// Found reports whether any finding of the replica satisfies a condition.
func (r *Replica) Found(is func(*finding.Finding) bool) bool {
	return slices.ContainsFunc(r.Findings, is)
}

// About returns the findings of one file. A replica may have thousands.
func (r *Replica) About(path string) []*finding.Finding {
	if r.findingsByFile == nil && len(r.Findings) > 0 {
		r.findingsByFile = make(map[string][]*finding.Finding)
		for _, f := range r.Findings {
			r.findingsByFile[f.File] = append(r.findingsByFile[f.File], f)
		}
	}
	return r.findingsByFile[path]
}

// FoundIn is like Found, for the findings of one file.
func (r *Replica) FoundIn(path string, is func(*finding.Finding) bool) bool {
	return slices.ContainsFunc(r.About(path), is)
}

// RegainsFrom returns the offsets that an earlier repair of this replica accepted as lost, but that the other copy
// still has.
func (r *Replica) RegainsFrom(other *Replica) offsets.Spans {
	return r.AcceptedAsLost.Intersect(other.PresentOffsets()).Minus(other.AcceptedAsLost)
}

// Checkpointed returns the replica's offset in a checkpoint file of its log dir, or 0.
func (r *Replica) Checkpointed(kind logdir.Kind) int64 {
	offset, _ := r.Listing.Checkpointed(kind)
	return max(0, offset)
}

// DirectoryMissing reports whether the directory of a replica in a log dir is gone.
func (r *Replica) DirectoryMissing() bool { return r.CheckResult.Partition == nil }

// Future reports whether this is the target of a move between two disks. It follows the
// broker's current log, and replaces it in the end.
func (r *Replica) Future() bool {
	return r.Listing != nil && r.Listing.ParsedName.Marker == logdir.Future
}

// Reverted reports whether this is a KRaft metadata log on a broker that uses ZooKeeper, as after a
// reverted migration.
func (r *Replica) Reverted() bool {
	return r.Listing.ParsedName.IsMetadata() && r.LogDir.Evidence.Broker.Mode == evidence.ZooKeeper
}

// MayVote reports whether the node of a replica in a log dir may be a controller.
func (r *Replica) MayVote() bool { return r.LogDir.Evidence.Broker.Role != evidence.RoleBroker }

// RemoteName names a replica in a digest for --prefer.
func (r *Replica) RemoteName() string { return fmt.Sprintf("%d:%s-%d", r.Node, r.Topic, r.Partition) }

// Title names the copy in a sentence.
func (r *Replica) Title() string {
	if len(r.looseLogs) > 1 {
		return r.Path + " (with " + text.Count(len(r.looseLogs)-1, "similar file") + ")"
	}
	if r.Node < 0 || r.Future() {
		return r.Path
	}
	return fmt.Sprintf("broker %d", r.Node)
}

// mayBeCompacted reports whether something other than the batches suggests compaction.
func (r *Replica) mayBeCompacted() bool {
	// For a replica, an unknown policy and a missing cleaner-offset-checkpoint are enough (Possible). But a backup of a
	// partition directory never has that file, so every backup would count as compacted. It needs positive evidence
	// instead: from another copy, or traces of the cleaner (Config.Cleaned).
	if r.anyCopyShowsCompaction || r.Backup {
		return r.anyCopyShowsCompaction || r.Config.Cleaned
	}
	return r.Listing != nil && !r.Listing.ParsedName.IsMetadata() && r.Compaction.Possible()
}

// CanBeRepairedInPlace reports whether the replica has a directory around it for the repair's lock and journal. Besides
// a broker's log dir, that may be a folder of copies that the user has named.
func (r *Replica) CanBeRepairedInPlace() bool { return r.Listing.LogDir() != nil }

// withdraw removes a finding, so that neither status nor a repair deals with it.
func (r *Replica) withdraw(f *finding.Finding) {
	r.CheckResult.MarkHarmless(f)
	r.Findings = slices.DeleteFunc(r.Findings, func(other *finding.Finding) bool { return other == f })
	r.findingsByFile = nil
}
