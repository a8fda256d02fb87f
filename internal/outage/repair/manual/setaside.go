package manual

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// adviseStray completes the decision about a directory that startup would rename to -stray, or has renamed already. A
// damaged metadata log may have lost the very records that created the topic. Moving the directory away would then
// remove a live partition, so the metadata always comes first.
func (a Adviser) adviseStray(d *decision.Decision, dir *facts.LogDir) {
	notRenamedYet := d.Code == finding.PartitionStray
	noTopics := dir.Evidence.Cluster == nil || len(dir.Evidence.Cluster.Topics) == 0
	aboutMetadata := slices.IndexFunc(a.Metadata.Decisions, func(other *decision.Decision) bool { return other.Kind == decision.Metadata })
	mayHaveCopy := notRenamedYet && aboutMetadata >= 0 && a.Metadata.Decisions[aboutMetadata].MisnamedLog != ""
	switch {
	case notRenamedYet && a.Metadata.RepairsMetadata():
		awaitMetadata(d, advice.ToRepair, a.Commands.Apply("apply the plan, which repairs the metadata log, and then checks this partition again"))
		d.Choices = []advice.Step{d.Recommended}
	case noTopics && !mayHaveCopy: // the metadata is lost altogether, so every partition looks stray
		step := a.controllers().Rebuild()
		if a.Cluster.VotersUnseen(dir) { // a controller whose files weren't given may still have the metadata
			step.Instruction = "restore the metadata, if no other controller has it"
		}
		d.Recommend(advice.ToRebuildMetadata, step)
	case notRenamedYet && aboutMetadata >= 0:
		first := a.Metadata.Decisions[aboutMetadata]
		awaitMetadata(d, first.Action, first.Recommended)
		d.Recommended.Why = "the metadata log is damaged, so it may have lost the records that created these partitions"
		d.Choices = ifReallyStray(d.Path)
	case notRenamedYet && !noTopics && a.mayHaveLostCreation(d, dir):
		step := a.controllers().Rebuild()
		step.Why = "no record has deleted this partition, so the metadata log has probably lost the ones that created it"
		d.Choices = ifReallyStray(d.Path)
		d.Recommend(advice.ToRebuildMetadata, step)
	default: // the metadata can be trusted, so the operator may save the records and remove the directory
		offerToSave(d, dir, d.Path)
	}
}

// ifReallyStray returns the choices for a directory that may only look stray.
func ifReallyStray(path string) []advice.Step {
	return []advice.Step{
		advice.Salvage([]string{path}).WithInstruction("only if you know that the partition was deleted or reassigned: copy any records that you need"),
		moveAfterSalvage(path, "only in that case, also move the directory out of the log dir"),
	}
}

// mayHaveLostCreation reports whether a stray partition suggests that the only controller's log has lost its end, although
// that log looks intact. No file has to show how long it was, and no record has deleted the topic, or the finding wouldn't be
// an error. Only a clean shutdown whose checkpoint lacks the partition shows that the directory comes from somewhere else.
func (a Adviser) mayHaveLostCreation(d *decision.Decision, dir *facts.LogDir) bool {
	name, _ := logdir.ParsePartitionDir(filepath.Base(d.Path))
	// After a crash, the checkpoint may be older than the partition.
	mayHaveBeenServed := dir.Evidence.Listing.Lists(logdir.KindHighWatermarks, name) || dir.Place == situation.Crashed
	topic := dir.Evidence.Cluster.Topic(name.Topic, statefile.ZeroUUID)
	isUnknown := topic == nil || topic.Partitions[name.Partition] == nil
	return a.Cluster.IsOnlyController(dir) && mayHaveBeenServed && isUnknown && !d.Warning
}

// awaitMetadata recommends leaving a stray partition alone until the operator has followed the advice next, which
// restores the metadata. The printed plan lists such partitions together, instead of asking about each.
func awaitMetadata(d *decision.Decision, action advice.Action, next advice.Step) {
	d.Advice = "restore the metadata log first, and leave this directory until then, because it may only look stray while the metadata is damaged"
	d.AwaitsMetadata = true
	d.ShortAdvice = "restore the metadata log first"
	d.Action = action
	d.Recommended = next
}

// offerToSave adds the choices to the decision about a directory whose records a broker drops. If the directory is already named -delete
// or -stray and the broker is stopped, moving it away is always safe: that keeps the records, and the broker can
// start. Otherwise the recommended first step is to copy the records out, which changes nothing in the log dir.
func offerToSave(d *decision.Decision, dir *facts.LogDir, path string) {
	move := advice.MoveAway(path)
	copyOut := advice.Salvage([]string{path})
	if d.Code == finding.PartitionDelete {
		name, _ := logdir.ParsePartitionDir(filepath.Base(path))
		d.Advice = "if the partition was deleted or reassigned on purpose, add --accept-deletion " + name.String()
	}
	alreadyRenamed := d.Code != finding.PartitionStray
	if alreadyRenamed && !dir.Evidence.BrokerRunning {
		d.Choices = []advice.Step{copyOut.WithInstruction("or copy only its intact records, and leave the directory where it is")}
		d.Recommend(advice.ToSave, move.WithInstruction("if you still need the records, move the directory out of the log dir"))
		d.ShortAdvice = "save it if you need it"
		return
	}
	d.Advice = cmp.Or(d.Advice, "carry out the two steps below in order")
	d.Choices = []advice.Step{moveAfterSalvage(path, "then move the directory out of the log dir")}
	d.Recommend(advice.ToSave, copyOut.WithInstruction("if you need the records, copy them out"))
	d.Recommended = saveAndMove(d.Recommended, path)
	if !alreadyRenamed {
		d.Recommended.Instruction = "if you want to use the records elsewhere, export them. Otherwise skip this step"
	}
}

// saveAndMove completes a step that copies the records of some directories with the step that moves them away.
func saveAndMove(copyOut advice.Step, paths ...string) advice.Step {
	move := advice.MoveInto(advice.Placeholder("SAVED"), paths...)
	move.Instruction = "move the " + text.Plural(len(paths), "directory") + " out of the log dir, which keeps the files"
	copyOut.Later = []advice.Step{move}
	return copyOut
}

// SavesStray reports whether the recommended choice copies the records of a stray partition, and then moves it away.
func SavesStray(d *decision.Decision) bool {
	return d.Code == finding.PartitionStray && d.Action == advice.ToSave && d.Recommended.Later != nil
}

// SaveStrays returns the recommended step of like, extended to the other stray partitions. It leaves a second directory with
// the same name for a later run, because both can't be moved to one place.
func SaveStrays(decisions []*decision.Decision, like *decision.Decision) advice.Step {
	paths := []string{like.Path}
	for _, d := range decisions {
		hasSameName := func(path string) bool { return filepath.Base(path) == filepath.Base(d.Path) }
		if SavesStray(d) && len(paths) < triage.MostNamed && !slices.ContainsFunc(paths, hasSameName) {
			paths = append(paths, d.Path)
		}
	}
	step := like.Recommended
	step.Commands = advice.Salvage(paths).Commands
	return saveAndMove(step, paths...)
}

// moveAfterSalvage moves a directory away whose records were salvaged. The command has its own placeholder for the
// target, because salvage's output directory (OUT) already has a copy with the same name.
func moveAfterSalvage(path, instruction string) advice.Step {
	return advice.MoveInto(advice.Placeholder("SAVED"), path).WithInstruction(instruction)
}

// isDamageSetAside reports whether a finding is about a log or an index in a -delete or -stray directory.
func isDamageSetAside(p *survey.Partition, f *finding.Finding) bool {
	area := f.Code.Area()
	isAboutSegments := area == finding.AreaLog || area == finding.AreaIndex || f.Code.Class().HarmsLog()
	return p.Name.Marker.IsDeleteOrStray() && isAboutSegments
}

// adviseSetAside gives such damage the same choices as its directory. The usual advice is about consumers and
// elections, and doesn't apply because a broker never serves the directory.
func adviseSetAside(d *decision.Decision, r *survey.Replica) {
	offerToSave(d, r.LogDir, r.Path)
	d.Situation = d.Cause.Message + " → no consumer is affected, because the broker doesn't serve this directory"
	d.Advice = "if you don't need the records in this directory, the damage needs no repair"
}

// setAsideFailsToLoad reports whether startup fails at a -delete or -stray directory.
func setAsideFailsToLoad(p *survey.Partition, r *survey.Replica) bool {
	return p.Name.Marker.IsDeleteOrStray() && r.CheckResult.Prediction != nil && !r.CheckResult.Prediction.Loads
}

// requireMove leaves only one choice for such a directory, because it can't stay where it is.
func requireMove(d *decision.Decision) {
	d.Choices = nil
	d.Recommend(advice.ToSave, advice.MoveAway(d.Path).WithInstruction("move the directory out of the log dir"))
	d.Advice = "move the directory away even if you don't need its records, because the broker fails to load it"
}

// MovesDeleted reports whether the recommended choice moves a -delete directory away. Of the two steps that offerToSave
// can recommend, only the move requires a stopped broker.
func MovesDeleted(d *decision.Decision) bool {
	return d.Code == finding.PartitionDelete && d.Action == advice.ToSave && d.Recommended.StopBrokerFirst
}

// MoveDeleted returns one step that moves all -delete directories for which a move is recommended. like is the
// decision about one of them, whose own step is used if there are no others.
func MoveDeleted(decisions []*decision.Decision, like *decision.Decision) advice.Step {
	deleted := slices.DeleteFunc(slices.Clone(decisions), func(d *decision.Decision) bool { return !MovesDeleted(d) })
	if len(deleted) < 2 {
		return like.Recommended
	}
	var paths []string
	for _, d := range deleted {
		paths = append(paths, d.Path)
	}
	paths, which := advice.LimitDirectories(paths)
	return advice.MoveAway(paths...).WithInstruction("if you still need the records, move " + which + " out of the log dir")
}
