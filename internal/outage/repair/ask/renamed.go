package ask

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// This file has the advice for the finding segment-renamed. It has no command, because only the operator knows whether the
// files are old copies.

// RecommendRenaming sets the advice of a decision about that finding of a replica.
func RecommendRenaming(d *decision.Decision, r *survey.Replica) {
	first := r.RenamedSegments()[0]
	d.Choices = []advice.Step{moveOutInstead(first)}
	d.Look = advice.Do("to see its records", advice.Kafsck("dump", "--print-data-log").Paths(first.Path))
	recommendRestoring(d, r)
}

// recommendRenamingFirst replaces the recommendation of a decision between incomplete copies, if a replica may only be
// incomplete because of a renamed segment.
func (q Partition) recommendRenamingFirst(d *decision.Decision) {
	for _, r := range q.Seen.Local() {
		if r.Renaming() != nil {
			recommendRestoring(d, r)
			d.Advice = d.ShortAdvice + " first"
			d.AnswerFlags = nil
			return
		}
	}
}

func recommendRestoring(d *decision.Decision, r *survey.Replica) {
	var logs []misnamedLog
	for _, c := range r.RenamedSegments() {
		logs = append(logs, misnamedLog{PossibleCopy: c})
	}
	first := logs[0]
	brief, instruction := first.remedy(r.Path)
	switch versions := versionsOf(first, logs); {
	case len(versions) > 1:
		brief = "choose a version of the segment"
		instruction = "in " + r.Path + ", " + text.FirstFew(versions) + " are versions of one segment. Unless all are backups from before a compaction, " +
			"restore only the one that reaches the highest offset, as kafsck dump shows. Decompress it if necessary, and give it the segment's name"
	case first.Kind == survey.RenamedSegment:
		instruction = "unless the file is a backup from before a compaction, " + instruction + aboutOthers(first, logs[1:])
	default:
		instruction += aboutOthers(first, logs[1:])
	}
	step := advice.Change(instruction)
	step.More = []advice.Step{moveOutInstead(first.PossibleCopy)}
	d.Recommend(advice.ToRestore, step.WithRecheck())
	d.MisnamedLog = first.Name
	d.ShortAdvice = brief
}

func moveOutInstead(file survey.PossibleCopy) advice.Step {
	if file.Kind == survey.ReplacedLog {
		return advice.Do("to do without these records, move each such file out of the log dir instead")
	}
	return advice.Do("if a file is such a backup, move it out of the log dir instead, because it may have keys that were deleted since")
}
