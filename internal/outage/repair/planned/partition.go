package planned

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// Partition is what the plan does with the copies of one partition.
type Partition struct {
	Seen *survey.Partition
	// Replicas has the copies in Seen.Replicas, and Given those in Seen.InGivenLogDirs. The two lists share the
	// entries that they have in common.
	Replicas, Given []*Replica
	// Pending is the decision that must be made before any log of the partition changes, or nil.
	Pending *decision.Decision
	// UsedAnswers are the transactions that got their outcome from --commit or --abort.
	UsedAnswers []decision.TransactionID
	// LogStartAnswer applies if only the leader epochs show a log start offset.
	LogStartAnswer LogStartAnswer
}

// LogStartAnswer is what the operator has said about a log start offset.
type LogStartAnswer uint8

// The answers.
const (
	NoAnswer       LogStartAnswer = iota
	AcceptLogStart                // the records below it stay deleted
	IgnoreLogStart                // consumers may read them
)

// Replica is what the plan does with one copy.
type Replica struct {
	Seen      *survey.Replica
	Partition *Partition
	// Log is the log as it should be, or nil if the copy wasn't compared. It is only written if Rewritten is set.
	Log *rewrite.Log
	// LeftToStartup means that the next startup removes what is wrong with the log.
	LeftToStartup bool
	// FilesLeftToStartup means that the next startup has only derived files to repair.
	FilesLeftToStartup bool
	Handled            Handled
	// Decisions are those about single findings.
	Decisions []*decision.Decision

	Changes
}

// Changes are all that a repair changes in one replica.
type Changes struct {
	Steps []*Step
	// Rewritten means that the replica gets its Log, and DirReplaced that its directory is moved away, replaced or
	// created as a whole.
	Rewritten, DirReplaced bool
	// Refetched means that the broker starts without some of its records, and fetches them again. LeavesELR means that
	// this is only safe once the broker has left the eligible leader replicas (see package refetch).
	Refetched, LeavesELR bool
	// Contents are the new contents of small files, by name; nil moves one away.
	Contents map[string][]byte
	// FilesToRebuild names the indexes and producer snapshots that are rebuilt from the log.
	FilesToRebuild []string
	// TakesLogStart means that the entry in log-start-offset-checkpoint is set to the partition's log start offset.
	TakesLogStart bool
	// RaisedLogStart is a higher entry, which gives up the remote offsets below it, or 0.
	RaisedLogStart int64
	// LoweredLogStart is a lower entry, which brings deleted records back, or nil.
	LoweredLogStart *int64
}

// Handled is a set of handled findings.
type Handled map[*finding.Finding]bool

// Mark adds the findings of a replica that satisfy a condition, and reports whether there are any.
func (h *Handled) Mark(r *survey.Replica, is func(*finding.Finding) bool) (some bool) {
	for _, f := range r.Findings {
		if is(f) {
			h.Add(f)
			some = true
		}
	}
	return some
}

// Add adds one finding.
func (h *Handled) Add(f *finding.Finding) {
	if *h == nil {
		*h = make(Handled)
	}
	(*h)[f] = true
}

// Unchanged returns the plan that leaves all copies of a partition as they are.
func Unchanged(seen *survey.Partition) *Partition {
	p := &Partition{Seen: seen}
	var terms *rewrite.Terms
	if seen.Verdict != nil && seen.Err == nil {
		terms = &rewrite.Terms{Epochs: seen.Verdict.Epochs}
	}
	for _, r := range seen.Replicas {
		replica := &Replica{Seen: r, Partition: p}
		if terms != nil {
			replica.Log = &rewrite.Log{Partition: seen, Replica: r, Terms: terms, Target: merge.Unchanged(&r.Copy)}
		}
		p.Replicas = append(p.Replicas, replica)
	}
	for _, r := range seen.InGivenLogDirs {
		p.Given = append(p.Given, cmp.Or(p.of(r), &Replica{Seen: r, Partition: p}))
	}
	return p
}

// Terms returns what the new logs have in common. The copies must have been compared.
func (p *Partition) Terms() *rewrite.Terms { return p.Replicas[0].Log.Terms }

// Where returns the compared copies that satisfy a condition.
func (p *Partition) Where(is func(*Replica) bool) (found []*Replica) {
	for _, r := range p.Replicas {
		if is(r) {
			found = append(found, r)
		}
	}
	return found
}

// Local returns the compared replicas that are in the given log dirs.
func (p *Partition) Local() []*Replica {
	return p.Where(func(r *Replica) bool { return r.Seen.LogDir != nil })
}

// HasSteps reports whether the plan changes one of the compared replicas.
func (p *Partition) HasSteps() bool {
	return slices.ContainsFunc(p.Replicas, func(r *Replica) bool { return len(r.Steps) > 0 })
}

// OnBroker returns the replica of a broker, or nil.
func (p *Partition) OnBroker(node int32) *Replica { return p.of(p.Seen.OnBroker(node)) }

func (p *Partition) of(seen *survey.Replica) *Replica {
	return cmp.Or(p.Where(func(r *Replica) bool { return r.Seen == seen })...)
}

// ReplicasIn returns the replicas of a log dir.
func ReplicasIn(partitions []*Partition, d *facts.LogDir) (replicas []*Replica) {
	for _, p := range partitions {
		for _, r := range p.Given {
			if r.Seen.LogDir == d {
				replicas = append(replicas, r)
			}
		}
	}
	return replicas
}

// Handle marks the findings that satisfy a condition as handled.
func (r *Replica) Handle(is func(*finding.Finding) bool) { r.Handled.Mark(r.Seen, is) }

// LogMustChange reports whether the log on disk differs from Log. That can be so without Rewritten, for example while
// a decision is pending.
func (r *Replica) LogMustChange() bool { return r.Log != nil && r.Log.Target.Changes() }

// InQuestion returns the offsets that a check of the replica's steps must read at least.
func (r *Replica) InQuestion() offsets.Spans {
	// The log start decides which transactions the indexes must list.
	if r.Log == nil || r.DirReplaced || r.MovesLogStart() {
		return window.Whole()
	}
	return r.Log.InQuestion()
}

// MovesLogStart reports whether the plan proposes another entry in log-start-offset-checkpoint for the replica.
func (r *Replica) MovesLogStart() bool {
	return r.TakesLogStart || r.RaisedLogStart > 0 || r.LoweredLogStart != nil
}

// GetsOtherLog reports whether the plan replaces the replica's directory or rewrites its log.
func (r *Replica) GetsOtherLog() bool { return r.DirReplaced || r.Rewritten }

// SetContent notes the new content of a small file. nil moves the file away.
func (r *Replica) SetContent(name string, content []byte) {
	if r.Contents == nil {
		r.Contents = make(map[string][]byte)
	}
	r.Contents[name] = content
}

// CheckpointAfter returns a replica's entry in a checkpoint after the repair, or 0 for no entry.
func (r *Replica) CheckpointAfter(kind logdir.Kind) int64 {
	return r.EntryAfter(kind, r.Seen.Checkpointed(kind))
}

// EntryAfter is CheckpointAfter for any entry of the replica, such as one on the disk from which it was moved.
func (r *Replica) EntryAfter(kind logdir.Kind, offset int64) int64 {
	p := r.Partition.Seen
	// A replica gets the partition's log start if the plan corrects its entry, or if its checkpoint file is damaged.
	getsPartitionStart := r.TakesLogStart || r.Seen.LogDir.Evidence.Listing.Checkpoint(kind).Damaged()
	switch {
	case r.Log == nil || p.Name.IsMetadata(): // it isn't repaired, or is the metadata log, which has no entries
	case r.DirReplaced: // the directory is moved away or created again, so old entries would look like proof of a loss
		return 0
	case kind == logdir.KindLogStarts && r.LoweredLogStart != nil:
		return *r.LoweredLogStart
	case kind == logdir.KindLogStarts && r.RaisedLogStart > 0:
		return r.RaisedLogStart
	case kind == logdir.KindLogStarts && getsPartitionStart:
		return p.Verdict.LogStart
	case !r.Rewritten || kind == logdir.KindLogStarts: // the entry is still right
	case kind == logdir.KindCleanerOffsets:
		// The offset is lowered if parts of the new log come from a copy that is less compacted.
		return r.Log.Target.CleanerOffset()
	default:
		// The high watermark and the recovery point must not point past the valid part of the new log, but are
		// never lowered below the log start offset.
		return min(offset, max(r.Log.ValidTo(), p.Verdict.LogStart))
	}
	return offset
}

// NeedsOnlyIndexes reports whether rebuild-index does all that the replica needs.
func (r *Replica) NeedsOnlyIndexes() bool {
	hasOtherFaults := r.LogMustChange() || len(r.Decisions) > 0 || r.Seen.UnusableNames() != nil
	return len(r.Steps) == 1 && len(r.FilesToRebuild) > 0 && !hasOtherFaults &&
		!slices.ContainsFunc(r.FilesToRebuild, func(name string) bool { return !logdir.ParseName(name).Kind.IsIndex() })
}

// EndIsCutAtStartup reports whether startup truncates unreadable bytes that may once have been records, and no intact batch.
// Zeros don't count if they are known to be preallocated space.
func (r *Replica) EndIsCutAtStartup() bool {
	prediction := r.Seen.CheckResult.Prediction
	if prediction == nil || r.Partition.Seen.Name.Marker.IsDeleteOrStray() {
		return false
	}
	isCutBatch := func(f *finding.Finding) bool {
		return f.Code == finding.LogTornTail && r.Seen.CheckResult.StartupTruncates(f)
	}
	cutsDeletedBatch := prediction.Lost.DeletedBytes > 0 // such a batch is below the log start offset
	isTorn := r.Seen.CheckResult.EndIsTorn || r.Seen.Found(isCutBatch)
	cutsBytes := prediction.Lost.Bytes > 0 || isTorn && !cutsDeletedBatch
	return cutsBytes && prediction.Lost.IntactBatches == 0
}

// IsRepairedByStartup reports whether the replica has a fault that needs no step, because the next startup removes it.
// That startup replaces some derived files doesn't count while the replica needs a step or a decision for another fault.
func (r *Replica) IsRepairedByStartup() bool {
	needsMore := len(r.Steps) > 0 || len(r.Decisions) > 0 || r.Partition.Pending != nil
	switch {
	case r.LeftToStartup:
		return true
	case needsMore:
		return false
	}
	return r.FilesLeftToStartup || r.startupAddsIndex()
}

// startupAddsIndex reports whether the replica's worst problem is a missing .index, which startup writes. That is only a
// warning, but status lists it.
func (r *Replica) startupAddsIndex() bool {
	if r.Seen.CheckResult == nil || r.Partition.Seen.Name.Marker.IsDeleteOrStray() {
		return false
	}
	problem := r.Seen.CheckResult.Problem()
	return problem != nil && problem.Harmless && problem.Code == finding.IndexMissing
}
