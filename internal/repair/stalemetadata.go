package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
)

// A partition is stray if the cluster's metadata doesn't list it. But a damaged metadata log may have lost the very
// records that created the topic. Moving the directory away would then remove a live partition, so the metadata always
// comes first.
//
// A plan has Steps, which change files, and Decisions, which are questions for the operator.

// repairsMetadata reports whether a step gives a metadata log other contents.
func (plan *Plan) repairsMetadata() bool {
	return slices.ContainsFunc(plan.Steps, func(s *Step) bool {
		writesLog := s.Kind == WriteLog || s.Kind == RestoreMetadata
		return writesLog && s.partition.Name.IsMetadata()
	})
}

// adviseStray completes the decision about a directory that startup would rename to -stray, or has renamed already.
func (plan *Plan) adviseStray(d *Decision, dir *facts.LogDir) {
	notRenamedYet := d.Code == finding.PartitionStray
	noTopics := dir.Evidence.Cluster == nil || len(dir.Evidence.Cluster.Topics) == 0
	aboutMetadata := slices.IndexFunc(plan.Decisions, func(other *Decision) bool { return other.Kind == Metadata })
	switch {
	case notRenamedYet && plan.repairsMetadata():
		d.awaitMetadata(advice.ToRepair, plan.ApplyAdvice("apply the plan, which repairs the metadata log, and then checks this partition again"))
		d.Choices = []advice.Step{d.recommended}
	case noTopics: // the metadata is lost altogether, so every partition looks stray
		step := plan.rebuildMetadata()
		if plan.cluster.VotersUnseen(dir) { // a controller whose files weren't given may still have the metadata
			step.Instruction = "restore the metadata, if no other controller has it"
		}
		d.recommend(advice.ToRebuildMetadata, step)
	case notRenamedYet && aboutMetadata >= 0:
		metadata := plan.Decisions[aboutMetadata]
		d.awaitMetadata(metadata.action, metadata.recommended)
		d.recommended.Why = "the metadata log is damaged, so it may have lost the records that created these partitions"
		d.Choices = []advice.Step{
			advice.Salvage([]string{d.Path}).WithInstruction("only if you know that the partition was deleted or reassigned: copy any records that you need"),
			moveAfterSalvage(d.Path, "only in that case, also move the directory out of the log dir"),
		}
	default: // the metadata can be trusted, so the operator may save the records and remove the directory
		plan.offerToSave(d, dir, d.Path)
	}
}

// awaitMetadata recommends leaving a stray partition alone until the operator has followed the advice next, which
// restores the metadata. action is the category of that advice in the JSON output of kafsck status. The printed plan
// lists such partitions together, instead of asking about each.
func (d *Decision) awaitMetadata(action advice.Action, next advice.Step) {
	d.Advice = "restore the metadata log first, and leave this directory until then, because it may only look stray while the metadata is damaged"
	d.AwaitsMetadata = true
	d.shortAdvice = "restore the metadata log first"
	d.action = action
	d.recommended = next
}
