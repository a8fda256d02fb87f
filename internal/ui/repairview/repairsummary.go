package repairview

// This file sums up a plan in a few lines, which stay in view however long its tables are.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/paint"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

// headline says what a plan does, or why it does nothing.
func (v planView) headline() []string {
	inFull, all := v.Coverage() // the number of partitions that were read in full, and of all partitions
	// The operator has nothing to choose yet if a damaged metadata log must be restored first.
	needsChoice := func(d *decision.Decision) bool { return len(d.Choices) > 1 && !d.AwaitsMetadata }
	mayLoseAtStartup := func(d *decision.Decision) bool { return d.Expiring == nil }
	var sentence string
	switch {
	case len(v.Steps) > 0, v.result.EndsTransactions:
		sentence = v.p.Paint(paint.Bold, string(v.stage)) + ": " + v.stepsSummary()
	case len(v.Losses) > 0: // an interrupted repair has given up records
		sentence = v.p.Paint(paint.Bold, string(v.stage)) + ": no further step"
	case v.result.Question == nil && v.result.Postponed == nil && slices.ContainsFunc(v.OpenDecisions(), needsChoice):
		sentence = "nothing can be repaired until you make a decision"
	case v.LeavesDamage() && v.result.Question != nil && v.result.Question.OnlyLeaders && v.Unloadable() == nil:
		sentence = "nothing is repaired yet, because another broker may have the missing records"
	case v.LeavesDamage() && v.result.Question != nil:
		sentence = "nothing is repaired yet: kafsck needs the state of the running cluster to choose a repair"
	case v.LeavesDamage(): // a decision is open, but has nothing to choose from yet
		sentence = "nothing is repaired yet: kafsck needs you to take the first step"
	case v.Unloadable() != nil: // some replicas are intact, but the group coordinator can't load them
		sentence = "no file is damaged in what was read"
	case v.result.Question != nil:
		return slices.Concat(
			v.p.Paragraph("", "don't start the node yet: kafsck needs the state of the cluster before it can plan a repair"),
			v.p.Paragraph("", v.p.ExitCaveat("no damage found in the existing files")))
	case len(v.Unread) > 0:
		sentence = "nothing to repair in what could be read"
	case inFull < all:
		sentence = "nothing to repair in what was read"
	case slices.ContainsFunc(v.Decisions, mayLoseAtStartup):
		sentence = "nothing to repair, but there is something to decide before you start the broker"
	default:
		sentence = v.p.Paint(paint.Green, "nothing to repair")
	}
	return text.Wrap("", "  ", sentence, v.p.Width())
}

func (v planView) stepsSummary() string {
	var parts []string
	if len(v.Steps) > 0 {
		parts = append(parts, text.Count(len(v.Steps), "step"))
	}
	if bytes := v.Bytes(); bytes > 0 {
		parts = append(parts, "about "+text.Size(bytes)+" of new files")
	}
	open := v.result.Unanswered
	if v.result.EndsTransactions {
		parts = append(parts, text.Count(len(v.OpenDecisions())-len(open), "transaction")+" to end")
	}
	summary := strings.Join(parts, ", ")
	if len(open) > 0 {
		summary += "; " + text.Count(len(open), "problem") + " left to you"
	}
	if v.stage == previewed {
		summary += "; not applied yet"
	}
	return summary
}

// summary returns the lines below the headline: the problems, what is lost, and the risks for applications.
func (v planView) summary() (lines []string) {
	add := func(label string, sentences ...string) {
		for _, sentence := range sentences {
			lines = append(lines, ui.Labelled(label, sentence, v.p.Width())...)
		}
	}
	const mostKinds = 3
	hasWork := len(v.Steps) > 0 || v.result.EndsTransactions
	if v.stage == previewed {
		add("fixes", ui.SumUp(faultsOf(v.result.Fixed), mostKinds)...)
	}
	if hasWork {
		add("leaves", ui.SumUp(faultsOf(v.result.Left), mostKinds)...)
	} else {
		add("problem", ui.SumUp(faultsOf(v.result.Left), mostKinds)...)
	}
	lost := v.result.Lost
	switch {
	case len(lost) == 0:
	case v.stage == applied:
		add("lost", briefLossText(lost))
		add("", "If a backup or another broker has them, undo the repair, and run it again with --from DIR")
	default:
		add("lost", briefLossText(lost))
		add("", "The repair gives them up. To use a backup instead, add --from DIR")
		add("cause", ui.SumUp(faultsOf(v.result.Causes), mostKinds)...)
	}
	if len(v.result.Missing) > 0 {
		add("missing", briefLossText(v.result.Missing))
		if hasWork && !v.result.MakesDecisions {
			add("", "The repair leaves these for you to decide in a later run")
		}
	}
	if len(lost) > 0 { // the losses would look complete without these ends
		add("also", v.cutEnds())
	}
	add("risk", statusview.InternalLossTexts(lost)...)
	add("risk", v.GroupCaution())
	incomplete := incompleteOf(v.Plan)
	if v.stage == applied {
		add("risk", statusview.IncompleteWithRemedy(incomplete))
	} else {
		add("risk", statusview.IncompleteText(incomplete))
	}
	add("risk", statusview.LockedOutText(status.LockedOutObjectsOf(v.Facts(), status.Verbatim)))
	return lines
}

func incompleteOf(plan *repair.Plan) *status.IncompleteObject {
	return status.IncompleteObjectOf(plan.Facts().Incomplete, status.Verbatim)
}

func faultsOf(problems []*repair.Remedy) (faults []ui.Fault) {
	for _, r := range problems {
		if r.IsLostEnd() {
			faults = append(faults, ui.LostEndIn(r.Partition))
		} else {
			faults = append(faults, ui.FaultOf(cmp.Or(r.Partition, r.Path), r.Finding))
		}
	}
	return faults
}
