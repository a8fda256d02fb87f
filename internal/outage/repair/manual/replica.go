package manual

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// ForReplica returns one decision for each code among a replica's findings that isn't handled.
func (a Adviser) ForReplica(p *survey.Partition, r *survey.Replica, handled planned.Handled) (decisions []*decision.Decision) {
	if r.IsDuplicate() || r.MayBeDuplicate() {
		return a.forDuplicate(r)
	}
	handled = maps.Clone(handled)
	if !r.CanBeRepairedInPlace() {
		hasDamagedIndex := handled.Mark(r, harmsIndex)
		if hasDamagedIndex && rebuildHelps(r) {
			decisions = append(decisions, a.outsideLogDir(r))
		}
	}
	for _, f := range r.Findings {
		// Wrong owners and lost log starts are fixed for a log dir as a whole, unless its broker is running.
		plannedForLogDir := (f.Code == finding.OwnerMismatch || f.Code == finding.LogStartLost) && !r.LogDir.Evidence.BrokerRunning
		dealtWith := handled[f] || r.Reverted() || plannedForLogDir
		if dealtWith || !r.CheckResult.NeedsAttention(f) {
			continue
		}
		d := a.Decision(f, r.LogDir, r.Path)
		// This decision also covers the other findings with this code, or all findings if the broker must be
		// stopped first.
		handled.Mark(r, func(o *finding.Finding) bool { return o.Code == f.Code || d.Kind == decision.Running })
		if d.Kind == decision.Manual {
			a.refine(d, p, r)
		}
		decisions = append(decisions, d)
	}
	return decisions
}

// isBetweenRemoteSegments reports whether missing records are followed by remote ones. No change to the local log can
// close such a gap.
func isBetweenRemoteSegments(f *finding.Finding, r *survey.Replica) bool {
	return r.Config.RemoteStorage.Value && !r.DirectoryMissing() && f.LastOffset+1 < r.Listing.FirstBase()
}

func adviseRemoteGap(d *decision.Decision, f *finding.Finding) {
	start := advice.Do(fmt.Sprintf(
		"kafsck can't close a gap between remote segments. If no copy has the records, and kafsck status reports nothing else, start the broker. "+
			"A consumer that reaches offset %d is then out of range, and must seek to offset %d", f.Offset, f.LastOffset+1))
	d.RemoteGap = true
	d.Choices = append(d.Choices, start)
	d.Recommended.More = append(d.Recommended.More, start)
}

func harmsIndex(f *finding.Finding) bool {
	return survey.NeedsAction(f) && f.Code.Area() == finding.AreaIndex
}

func harmsLog(f *finding.Finding) bool {
	return survey.NeedsAction(f) && f.Code.Area() == finding.AreaLog
}

// rebuildHelps reports whether new indexes would fix a fault of a replica. An index can't be rebuilt from a damaged log, and
// isn't at fault if it only has entries for records that its log has lost.
func rebuildHelps(r *survey.Replica) bool {
	hasLoss := map[string]bool{} // by the path of a log
	for _, f := range r.Findings {
		if f.Code == finding.RecordsMissing {
			hasLoss[f.File] = true
		}
	}
	return !r.Found(harmsLog) && r.Found(func(f *finding.Finding) bool {
		showsLoss := finding.SuggestsLongerLog(*f) && hasLoss[logdir.SiblingPath(f.File, logdir.KindLog)]
		return harmsIndex(f) && !showsLoss
	})
}

// outsideLogDir returns the decision about the damaged indexes of a partition directory that isn't inside a log dir,
// such as a copy in /tmp. kafsck repair can't change it, so the operator is referred to rebuild-index.
func (a Adviser) outsideLogDir(r *survey.Replica) *decision.Decision {
	d := &decision.Decision{Kind: decision.Manual, Path: r.Path, RecordsAtStake: decision.UnknownCount, Situation: "its indexes are damaged. kafsck repair only works inside a broker's log dir, so this copy of the partition needs another command"}
	if problem := r.CheckResult.Problem(); problem != nil {
		d.Code = problem.Code
		// rebuild-index must not become the advice for a file that it doesn't write.
		ofOtherFile := problem.Code == finding.CheckpointMalformed || problem.Code == finding.PartitionMetadataMalformed
		if i := slices.IndexFunc(r.Findings, harmsIndex); i >= 0 && ofOtherFile {
			d.Code = r.Findings[i].Code
		}
	}
	step := triage.RebuildIndex(a.Cluster.Store, r.Path)
	// A .txnindex is built from the producer snapshots, so wrong snapshots must be rebuilt first.
	if triage.WithMisleadingSnapshots(r.Findings) != nil {
		step = advice.RebuildSnapshots(r.Path)
	}
	d.Recommend(advice.ToRebuildIndex, step)
	return d
}

// refine replaces the general advice for a finding about a replica by an exact command, where there is one. It also
// offers another copy of the partition if that can help.
func (a Adviser) refine(d *decision.Decision, p *survey.Partition, r *survey.Replica) {
	f := d.Cause
	q := ask.Partition{Seen: p, Cluster: a.Cluster, Commands: a.Commands}
	switch interval, overfull := files.Overfull(r, f); {
	case r.Found(evidence.IsUnfinishedInstallation):
		finishInstallation(d, r.Path)
	case setAsideFailsToLoad(p, r):
		requireMove(d)
	case f.Code == finding.SegmentsTruncated:
		offerToSaveTruncated(d, r)
	case isDamageSetAside(p, f):
		adviseSetAside(d, r)
	case f.Code == finding.LoadFails && r.Config.MaxIndexSize.Value < indexfile.TimeEntrySize: // not even one entry fits
		d.Choices = nil
		d.Recommend(advice.Unclassified, advice.Do(advice.RaiseIndexSize))
	case overfull:
		step := advice.Change("rebuild the indexes with fewer entries",
			advice.Kafsck("rebuild-index", "--in-place").Flag("--interval", text.Int(interval)).Paths(logdir.SiblingPath(f.File, logdir.KindLog)))
		step.Why = fmt.Sprintf("the broker can't load an index, probably because it is larger than segment.index.bytes (%d). "+
			"Raising that setting also solves the problem", r.Config.MaxIndexSize.Value)
		d.Recommend(advice.ToRepair, step)
		d.Recommended.Instruction = "if you keep the setting, " + step.Instruction
	// If this replica's checkpointed log start offset is past the end of every copy, startup would delete its whole
	// log, so the advice is --ignore-log-start.
	case f.Code == finding.CheckpointOffsetOutOfRange && p.Verdict != nil && r.LogStart > p.Verdict.LogStart:
		*d = *q.LogStart(r)
		d.Cause = f
	case filepath.Base(f.File) == logdir.KindLeaderEpochCheckpoint.String() && q.LacksRemoteEpochs():
		q.OfferRemoteEpochs(d)
	case f.Code == finding.FileName && logdir.ParseName(filepath.Base(f.File)).Kind.IsIndex():
		d.Recommend(advice.ToRepair, advice.MoveFilesAway(f.File))
	case f.Code == finding.FileName && r.SoleCopyAt(f.File) != nil:
		askAboutSoleCopy(d, r.SoleCopyAt(f.File))
	case f.Code == finding.FileName && hasShortOffset(f.File):
		name := logdir.FileName(logdir.ParseName(filepath.Base(f.File)).BaseOffset, logdir.KindLog)
		d.Choices = nil
		d.Recommend(advice.ToRepair, advice.RenameFile(f.File, filepath.Join(r.Path, name)).WithInstruction("rename the log, because the broker only opens names with 20 digits"))
	case f.Code == finding.FileLeftover:
		d.Choices = nil
		d.Recommend(advice.ToSave, q.Salvage(r))
		// If the interrupted compaction can be undone, that is recommended instead, and salvage is the second choice.
		ask.RecommendWithoutSwaps(d, r)
	case f.Code == finding.TopicIDMismatch && r.HasIDOfAnotherTopic() && a.Cluster.MayNeed(r.Path):
		// Under a name that is no partition's, it gets the advice for any other copy.
		instruction := "rename the directory, but keep it in the log dir, because it may have records that the topic " + r.Config.Topic.Name + " lacks"
		d.Choices = nil
		d.Recommend(advice.ToRestore, advice.RenameDir(r.Path, r.Path+".bak").WithInstruction(instruction).WithRecheck())
	case f.Code == finding.TopicIDMismatch && r.HasIDOfAnotherTopic():
		d.Recommend(advice.ToRestore, advice.MoveAway(r.Path).WithInstruction("move the directory away, because its topic id shows that it belongs to the topic "+r.Config.Topic.Name))
		d.Recommended.More = []advice.Step{advice.Do(p.Name.String() + " is then missing, so run kafsck status after the move to see how to restore it")}
	case f.Internal.UnreadLog != "": // an unreadable .log may have the missing records, so don't restore them yet
		d.Choices = nil
		d.Recommend(advice.Unclassified, advice.MakeReadable())
	case f.Code == finding.RecordsMissing:
		d.Recommend(advice.ToRestore, advice.Do("get a copy that has the missing records, from another broker or a backup"))
		if !r.DirectoryMissing() && !p.Name.IsMetadata() {
			d.Recommended.More = []advice.Step{advice.SalvageWithOtherCopy(r.Path).WithInstruction("then merge that copy and this one into a new directory")}
		}
		if isBetweenRemoteSegments(f, r) {
			adviseRemoteGap(d, f)
		}
	case f.Code == finding.SegmentRenamed:
		ask.RecommendRenaming(d, r)
	case f.Code == finding.LogStartLeftBehind:
		recommendMovingBack(d, r)
	case f.Code.Area() == finding.AreaIndex && !r.CanBeRepairedInPlace():
		d.Recommend(advice.ToRebuildIndex, triage.RebuildIndex(a.Cluster.Store, r.Path))
	case f.Code.Area() == finding.AreaLog && p.Name.Marker == logdir.NoMarker: // not -delete, -stray or -future
		d.Recommend(advice.ToSave, q.Salvage(r))
	}
	// Bad content has a valid checksum, so a repair only replaces it if the operator names another copy with
	// --prefer. Offer the first local replica that has records and no problem.
	if f.Code.Class() != finding.BadContent {
		return
	}
	for _, o := range p.Local() {
		healthy := o.PresentOffsets() != nil && !o.Found(survey.NeedsAction)
		if healthy {
			d.Choices = append(d.Choices, q.PreferChoice(o))
			return
		}
	}
}

// recommendMovingBack returns a partition to the disk that has its log start offset.
func recommendMovingBack(d *decision.Decision, r *survey.Replica) {
	lines := r.Listing.FormerLines(logdir.KindLogStarts)
	if len(lines) != 1 {
		return
	}
	disk := lines[0].LogDir.Path
	step := advice.RenameDir(r.Path, filepath.Join(disk, r.Listing.ParsedName.String())).WithInstruction("move " + r.Path + " back to " + disk)
	step.Why = "consumers could read deleted records again, because only " + disk + " has the log start offset"
	step.More = []advice.Step{advice.Do("once the broker runs, you can move the partition with kafka-reassign-partitions.sh")}
	d.Choices = nil
	d.Recommend(advice.ToRestore, step)
}

// hasShortOffset reports whether a log has a name such as 450.log.
func hasShortOffset(path string) bool {
	name := logdir.ParseName(filepath.Base(path))
	return name.Kind == logdir.KindLog && name.HasOffset && name.BaseOffset >= 0 && !name.Canonical
}

// TooNew returns the decision about a replica that the release in --kafka-version can't read, or nil. Its intact files
// look damaged: for example, Kafka 0.10 misreads the offsets of v2 batches, so a correct index seems to be wrong.
func TooNew(r *survey.Replica, s *store.Store) *decision.Decision {
	problem := r.CheckResult.Problem()
	if problem == nil || !r.CheckResult.NeedsNewerRelease() {
		return nil
	}
	d := &decision.Decision{
		Kind:           decision.Manual,
		Path:           r.Path,
		Code:           problem.Code,
		Cause:          problem.Finding,
		RecordsAtStake: problem.Records,
		Situation:      "it has intact batches in a format that is too new for Kafka " + s.Version().Name(),
	}
	d.Recommend(advice.Unclassified, advice.Do(InstallNewerRelease))
	return d
}

// InstallNewerRelease is the advice in a few words, for each problem that a release causes by being too old.
const InstallNewerRelease = "install a newer Kafka release"
