package repairview

// This file sums up a plan in a few lines, which stay in view however long its tables are.

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/damageview"
	"github.com/kafsck/kafsck/internal/ui/paint"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

// headline says what a plan does, or why it does nothing.
func (v planView) headline() []string {
	inFull, all := v.Coverage() // the number of partitions that were read in full, and of all partitions
	// The operator has nothing to choose yet if a damaged metadata log must be restored first.
	needsChoice := func(d *decision.Decision) bool { return len(d.Choices) > 1 && !d.AwaitsMetadata }
	var sentence string
	switch {
	case v.result.KeepRunning != "":
		sentence = v.result.KeepRunning
	case len(v.Steps) > 0, v.result.EndsTransactions:
		sentence = v.p.Paint(paint.Bold, string(v.stage)) + ": " + v.stepsSummary()
	case len(v.Losses) > 0: // an interrupted repair has given up records
		sentence = v.p.Paint(paint.Bold, string(v.stage)) + ": no further step"
	case v.result.AwaitsShutdown:
		sentence = "a broker is running, so kafsck can't plan a repair yet"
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
		return v.p.Paragraph("", "don't start the node yet: kafsck needs the state of the cluster before it can plan a repair")
	case len(v.Unread) > 0:
		sentence = "nothing to repair in what could be read"
	case v.LeavesChoice():
		sentence = "nothing to repair, but there is something to decide before you start the broker"
	case v.result.Obstacle != "":
		sentence = "nothing to repair, but " + v.result.Obstacle
	case inFull < all:
		sentence = "nothing to repair in what was read"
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

// table returns the table of damage. details may be nil.
func (v planView) table(details func(*status.DamageRow) []string) damageview.Table {
	return damageview.New(v.result.Damage, damageview.Options{Width: v.p.Width(), IsRepaired: v.stage == applied, Details: details, InFull: "kafsck status --full --all"})
}

// isListedWithRow reports whether the table has a step below a row. That of a finished repair lacks the rows that it has fixed.
func (v planView) isListedWithRow(s *planned.Step) bool {
	row := v.rowOf[placeOfStep(s)]
	return row != nil && !row.IsHarmless() && v.stage == previewed && v.p.Format != ui.Table
}

func placeOfStep(s *planned.Step) string {
	if s.Of == nil {
		return s.Path
	}
	return s.Of.Seen.Name.String()
}

func (v planView) stepsWithoutRow() []*planned.Step {
	return slices.DeleteFunc(slices.Clone(v.Steps), v.isListedWithRow)
}

// changes returns what the repair changes in each replica of a row.
func (v planView) changes() func(*status.DamageRow) []string {
	changesAt := make(map[string][]string)
	for _, c := range changesByPath(slices.DeleteFunc(slices.Clone(v.Steps), func(s *planned.Step) bool { return !v.isListedWithRow(s) })) {
		label := "change: "
		if len(v.Facts().Dirs) > 1 && c.first.Of != nil {
			label = "change in " + filepath.Dir(c.first.Path) + ": "
		}
		if v.leavesRecordsMissing(placeOfStep(c.first)) { // so no change restores them
			label = "for another fault, " + label
		}
		changesAt[placeOfStep(c.first)] = append(changesAt[placeOfStep(c.first)], label+c.text)
	}
	return func(row *status.DamageRow) []string { return changesAt[row.Place()] }
}

func (v planView) leavesRecordsMissing(partition string) bool {
	return slices.ContainsFunc(v.result.Missing, func(l survey.Loss) bool { return l.Partition == partition })
}

// remarks returns the lines below the table: how to avoid a loss, and the risks for applications.
func (v planView) remarks() (lines []string) {
	add := func(label string, sentences ...string) {
		for _, sentence := range sentences {
			lines = append(lines, ui.Labelled(label, sentence, v.p.Width())...)
		}
	}
	lost := v.result.Lost
	switch {
	case len(lost) == 0, v.result.MakesDecisions: // one of those choices is a backup
	case v.stage == applied:
		add("note", "if a backup or another broker has the lost records, undo the repair, and run it again with --from DIR")
	default:
		add("note", "if a backup has the lost records, add --from DIR")
	}
	hasWork := len(v.Steps) > 0 || v.result.EndsTransactions
	if missing := len(v.result.Missing); missing > 0 && hasWork && !v.result.MakesDecisions && !v.result.IsPrerequisite && v.result.Question == nil {
		add("note", "the repair leaves the missing records of "+text.Count(missing, "partition")+" for you to decide in a later run")
	}
	add("risk", statusview.LostCommitsText(v.result.Damage, v.stage == applied), statusview.LostStatesText(lost))
	add("risk", statusview.LostSharesText(slices.Concat(lost, v.result.Missing)))
	add("risk", v.GroupCaution())
	incomplete := incompleteOf(v.Plan)
	if v.stage == applied {
		add("risk", statusview.IncompleteWithRemedy(incomplete))
	} else {
		add("risk", statusview.IncompleteText(incomplete))
	}
	add("risk", statusview.LockedOutText(status.LockedOutObjectsOf(v.Facts(), status.Verbatim)))
	if v.result.UncheckedPartitions != "" {
		lines = append(lines, text.Wrap("  ", "    ", "Not checked: "+v.result.UncheckedPartitions+".", v.p.Width())...)
	}
	return lines
}

func incompleteOf(plan *repair.Plan) *status.IncompleteObject {
	return status.IncompleteObjectOf(plan.Facts().Incomplete, status.Verbatim)
}
