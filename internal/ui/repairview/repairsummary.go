package repairview

// This file sums up a plan in a few lines, which stay in view however long its tables are.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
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
	case len(v.Steps) > 0, v.endsTransactions():
		sentence = v.p.Paint(paint.Bold, string(v.stage)) + ": " + v.stepsSummary()
	case len(v.Losses) > 0: // an interrupted repair has given up records
		sentence = v.p.Paint(paint.Bold, string(v.stage)) + ": no further step"
	case v.question == nil && slices.ContainsFunc(v.OpenDecisions(), needsChoice):
		sentence = "nothing can be repaired until you make a decision"
	case v.LeavesDamage() && v.question != nil && v.question.OnlyLeaders && v.Unloadable() == nil:
		sentence = "nothing is repaired yet, because another broker may have the missing records"
	case v.LeavesDamage() && v.question != nil:
		sentence = "nothing is repaired yet: kafsck needs the state of the running cluster to choose a repair"
	case v.LeavesDamage(): // a decision is open, but has nothing to choose from yet
		sentence = "nothing is repaired yet: kafsck needs you to take the first step"
	case v.Unloadable() != nil: // some replicas are intact, but the group coordinator can't load them
		sentence = "no file is damaged in what was read"
	case v.question != nil:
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

// endsTransactions reports whether the suggested command gives outcomes to transactions that a crash has left open.
func (v planView) endsTransactions() bool {
	canSuggest := v.stage == previewed && v.question == nil && !v.p.FromArchive
	return canSuggest && slices.ContainsFunc(v.Decisions, (*decision.Decision).IsAtLostEnd)
}

// unanswered returns the open decisions that the suggested command doesn't make.
func (v planView) unanswered() []*decision.Decision {
	if v.endsTransactions() {
		return slices.DeleteFunc(v.OpenDecisions(), (*decision.Decision).IsAtLostEnd)
	}
	return v.OpenDecisions()
}

func (v planView) stepsSummary() string {
	var parts []string
	if len(v.Steps) > 0 {
		parts = append(parts, text.Count(len(v.Steps), "step"))
	}
	if bytes := v.Bytes(); bytes > 0 {
		parts = append(parts, "about "+text.Size(bytes)+" of new files")
	}
	open := v.unanswered()
	if v.endsTransactions() {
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
	hasWork := len(v.Steps) > 0 || v.endsTransactions()
	fixed, left := v.faults()
	if v.stage == previewed {
		add("fixes", ui.SumUp(fixed, mostKinds)...)
	}
	if hasWork {
		add("leaves", ui.SumUp(left, mostKinds)...)
	} else {
		add("problem", ui.SumUp(left, mostKinds)...)
	}
	lost := status.LossesOf(v.givenUp())
	switch {
	case len(lost) == 0:
	case v.stage == applied:
		add("lost", briefLossText(lost))
		add("", "If a backup or another broker has them, undo the repair, and run it again with --from DIR")
	default:
		add("lost", briefLossText(lost))
		add("", "The repair gives them up. To use a backup instead, add --from DIR")
	}
	if missing := status.MissingIn(v.unanswered()); len(missing) > 0 {
		add("missing", briefLossText(missing))
		if hasWork && v.choice.IsZero() {
			add("", "The repair leaves these for you to decide in a later run")
		}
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

// faults divides the problems into those that the repair fixes and those that it leaves to the operator, each with the
// worst first. Those that startup fixes are in neither list.
func (v planView) faults() (fixed, left []ui.Fault) {
	endsTransactions := v.endsTransactions()
	for _, r := range v.status.Problems {
		fault := ui.FaultOf(cmp.Or(r.Partition, r.Path), r.Finding)
		if r.IsLostEnd() {
			fault = ui.LostEndIn(r.Partition)
		}
		needsOnlySteps := r.WaitsFor == nil && r.Planned
		isAnswered := endsTransactions && r.WaitsFor != nil && r.WaitsFor.IsAtLostEnd()
		switch {
		case r.Action == advice.ToStart:
		case needsOnlySteps, isAnswered:
			fixed = append(fixed, fault)
		default:
			left = append(left, fault)
		}
	}
	return fixed, left
}

// briefLossText only counts the partitions if there are many, because the tables name them.
func briefLossText(losses status.Losses) string {
	const mostNamed = 2
	if len(losses) > mostNamed {
		return statusview.LossText(losses, 0)
	}
	return statusview.LossText(losses, mostNamed)
}
