package repair

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file has the advice for a directory whose records a broker drops: it is named -delete or -stray, or
// startup would rename it to -stray (PartitionStray). A Decision is a question for the operator. d.recommend puts
// a step first among its Choices, and makes it d.next, which kafsck status prints. Live means that the broker is
// running.

// offerToSave adds the choices to the decision about such a directory. If the directory is already named -delete
// or -stray and the broker is stopped, moving it away is always safe: that keeps the records, and the broker can
// start. Otherwise the recommended first step is to copy the records out, which changes nothing in the log dir.
func (plan *Plan) offerToSave(d *Decision, dir *facts.LogDir, path string) {
	move := advice.MoveAway(path)
	copyOut := advice.Salvage([]string{path})
	aboutMetadata := slices.IndexFunc(plan.Decisions, func(other *Decision) bool { return other.Kind == Metadata })
	switch {
	case d.Code == finding.PartitionDelete:
		d.Advice = "if the partition was deleted or reassigned on purpose, do nothing"
	case d.Code == finding.PartitionStray && aboutMetadata >= 0:
		d.awaitMetadata(plan.Decisions[aboutMetadata])
		d.Choices = []advice.Step{
			copyOut.WithInstruction("only if you know that the partition was deleted or reassigned: copy any records that you need"),
			move.WithInstruction("then move the directory out of the log dir"),
		}
		return
	}
	alreadyRenamed := d.Code != finding.PartitionStray
	if alreadyRenamed && !dir.Evidence.Live {
		d.Choices = []advice.Step{copyOut.WithInstruction("or copy only its intact records, and leave the directory where it is")}
		d.recommend(advice.ToSave, move.WithInstruction("if you still need the records, move the directory out of the log dir"))
		d.brief = "save it if you need it" // beside the long name of such a directory, the table has little room
		return
	}
	d.Choices = []advice.Step{move.WithInstruction("then move the directory out of the log dir")}
	d.recommend(advice.ToSave, copyOut.WithInstruction("if you need the records, copy them out"))
	d.next.Instruction += ". Don't start the broker until you have moved the directory out of the log dir"
}

// awaitMetadata gives a stray partition the advice for the damaged metadata log, whose lost records may be the ones
// that created the topic. Moving the directory away would remove a live partition, and with it the only sign of that
// loss.
func (d *Decision) awaitMetadata(metadata *Decision) {
	d.Advice = "restore the metadata log first, and leave this directory until then, because it may only look stray while the metadata is damaged"
	d.brief = "restore the metadata log first"
	d.action = metadata.action
	d.next = metadata.next
	d.next.Why = "the metadata log is damaged, so it may have lost the records that created these partitions"
}

// movesDeleted reports whether the recommended choice moves a -delete directory away. Of the two
// steps that offerToSave can recommend, only the move requires a stopped broker (Stopped).
func (d *Decision) movesDeleted() bool {
	return d.Code == finding.PartitionDelete && d.next.Stopped
}

// mostMoved is the number of directories that one command moves.
const mostMoved = 20

// moveDeleted returns one step that moves all -delete directories for which a move is recommended. like is the
// decision about one of them, whose own step is used if there are no others.
func (plan *Plan) moveDeleted(like *Decision) advice.Step {
	deleted := slices.DeleteFunc(slices.Clone(plan.Decisions), func(d *Decision) bool { return !d.movesDeleted() })
	if len(deleted) < 2 {
		return like.next
	}
	var paths []string
	for _, d := range deleted[:min(len(deleted), mostMoved)] {
		paths = append(paths, d.Path)
	}
	which := fmt.Sprintf("the %d directories", len(paths))
	if len(paths) < len(deleted) {
		which = fmt.Sprintf("the first %d of the %d directories", len(paths), len(deleted))
	}
	return advice.MoveAway(paths...).WithInstruction("if you still need the records, move " + which + " out of the log dir")
}
