package repair

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file has the advice for a directory whose records a broker drops: it is named -delete or -stray ("set aside"),
// or startup would rename it to -stray (PartitionStray). A Decision is a question for the operator. d.recommend puts a
// step first among its Choices, and kafsck status prints that step.

// offerToSave adds the choices to the decision about such a directory. If the directory is already named -delete
// or -stray and the broker is stopped, moving it away is always safe: that keeps the records, and the broker can
// start. Otherwise the recommended first step is to copy the records out, which changes nothing in the log dir.
func (plan *Plan) offerToSave(d *Decision, dir *facts.LogDir, path string) {
	move := advice.MoveAway(path)
	copyOut := advice.Salvage([]string{path})
	if d.Code == finding.PartitionDelete {
		d.Advice = "if the partition was deleted or reassigned on purpose, do nothing"
	}
	alreadyRenamed := d.Code != finding.PartitionStray
	if alreadyRenamed && !dir.Evidence.BrokerRunning {
		d.Choices = []advice.Step{copyOut.WithInstruction("or copy only its intact records, and leave the directory where it is")}
		d.recommend(advice.ToSave, move.WithInstruction("if you still need the records, move the directory out of the log dir"))
		d.shortAdvice = "save it if you need it" // beside the long name of such a directory, the table has little room
		return
	}
	d.Advice = cmp.Or(d.Advice, "carry out the two steps below in order")
	d.Choices = []advice.Step{moveAfterSalvage(path, "then move the directory out of the log dir")}
	d.recommend(advice.ToSave, copyOut.WithInstruction("if you need the records, copy them out"))
	d.recommended.Instruction += ". Don't start the broker until you have moved the directory out of the log dir (kafsck repair prints that command)"
}

// moveAfterSalvage moves a directory away whose records were salvaged. The command has its own placeholder for the
// target, because salvage's output directory (OUT) already has a copy with the same name.
func moveAfterSalvage(path, instruction string) advice.Step {
	return advice.MoveInto(advice.Placeholder("SAVED"), path).WithInstruction(instruction)
}

// isDamageSetAside reports whether a finding is about a log or an index in a -delete or -stray directory.
func (p *partition) isDamageSetAside(f *finding.Finding) bool {
	area := f.Code.Area()
	isAboutSegments := area == finding.AreaLog || area == finding.AreaIndex || f.Code.Class().HarmsLog()
	return p.Name.Marker.IsDeleteOrStray() && isAboutSegments
}

// adviseSetAside gives such damage the same choices as its directory. The usual advice is about consumers and
// elections, and doesn't apply because a broker never serves the directory.
func (p *partition) adviseSetAside(d *Decision, r *replica) {
	p.plan.offerToSave(d, r.LogDir, r.Path)
	d.Situation = d.Cause.Message + " → no consumer is affected, because the broker doesn't serve this directory"
	d.Advice = "if you don't need the records in this directory, the damage needs no repair"
}

// setAsideFailsToLoad reports whether startup fails at a -delete or -stray directory.
func (p *partition) setAsideFailsToLoad(r *replica) bool {
	return p.Name.Marker.IsDeleteOrStray() && r.CheckResult.Prediction != nil && !r.CheckResult.Prediction.Loads
}

// requireMove leaves only one choice for such a directory, because it can't stay where it is.
func (d *Decision) requireMove() {
	d.Choices = nil
	d.recommend(advice.ToSave, advice.MoveAway(d.Path).WithInstruction("move the directory out of the log dir"))
	d.Advice = "move the directory away even if you don't need its records, because the broker fails to load it"
}

// movesDeleted reports whether the recommended choice moves a -delete directory away. Of the two steps that offerToSave
// can recommend, only the move requires a stopped broker.
func (d *Decision) movesDeleted() bool {
	return d.Code == finding.PartitionDelete && d.recommended.StopBrokerFirst
}

// moveDeleted returns one step that moves all -delete directories for which a move is recommended. like is the
// decision about one of them, whose own step is used if there are no others.
func (plan *Plan) moveDeleted(like *Decision) advice.Step {
	deleted := slices.DeleteFunc(slices.Clone(plan.Decisions), func(d *Decision) bool { return !d.movesDeleted() })
	if len(deleted) < 2 {
		return like.recommended
	}
	var paths []string
	for _, d := range deleted {
		paths = append(paths, d.Path)
	}
	paths, which := advice.LimitDirectories(paths) // shortens a long list; which is a phrase like "the 3 directories"
	return advice.MoveAway(paths...).WithInstruction("if you still need the records, move " + which + " out of the log dir")
}
