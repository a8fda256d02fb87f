package repairview

// This file prints the tables of a plan, which have a row for each partition or transaction.

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// printTable quotes the cells, and prints them below a header.
func printTable(p *ui.Printer, indent string, header []string, rows [][]string) {
	for _, row := range rows {
		for i, cell := range row {
			row[i] = text.Quote(cell)
		}
	}
	width := max(0, p.Width()-len(indent))
	for _, line := range slices.Concat(ui.WrappedTable(header, rows, width)...) {
		p.Lines(indent + line)
	}
}

// placeOf returns a path for a table. If there is only one log dir, it leaves that out.
func placeOf(plan *repair.Plan, path string) string {
	if dirs := plan.Facts().Dirs; len(dirs) == 1 {
		return strings.TrimPrefix(path, filepath.Clean(dirs[0].Path)+string(filepath.Separator))
	}
	return path
}

// offsetsCell returns some offsets for a column whose header has the word "offsets". The last span may have no known end.
func offsetsCell(spans offsets.Spans) string {
	const mostListed = 3
	known := offsets.Union(spans...)
	var ranges []string
	for _, span := range known[:min(len(known), mostListed)] {
		cell := text.Int(span.First)
		if span.Last > span.First {
			cell += "-" + text.Int(span.Last)
		}
		ranges = append(ranges, cell)
	}
	if len(known) > mostListed {
		ranges = append(ranges, text.Count(len(known)-mostListed, "more range"))
	}
	if len(spans) == 0 || spans[len(spans)-1].Last >= 0 {
		return cmp.Or(strings.Join(ranges, ", "), "-")
	}
	if from := spans[len(spans)-1].First; known == nil || from != known.End() {
		return strings.Join(append(ranges, "any from "+text.Int(from)), ", ")
	}
	return strings.Join(ranges, ", ") + ", maybe more"
}

// stepTable prints a row for each replica or file that changes. With --format table, each step has its own row.
func stepTable(p *ui.Printer, plan *repair.Plan, steps []*planned.Step) {
	if len(steps) == 0 {
		return
	}
	var rows [][]string
	if p.Format == ui.Table {
		for _, s := range steps {
			rows = append(rows, []string{string(s.Kind), s.Path, s.Text})
		}
		p.Table([]string{"step", "path", "what"}, rows)
		return
	}
	header := []string{"partition", "change"}
	for _, c := range changesByPath(steps) {
		if c.first.Of == nil {
			header[0] = "where"
		}
		rows = append(rows, []string{placeOf(plan, c.first.Path), c.text})
	}
	printTable(p, "", header, rows)
}

// change describes all steps at one path.
type change struct {
	first *planned.Step
	text  string
}

func changesByPath(steps []*planned.Step) (all []*change) {
	changeAt := make(map[string]*change)
	for _, s := range steps {
		if c := changeAt[s.Path]; c != nil {
			c.text += "; " + s.Text
			continue
		}
		changeAt[s.Path] = &change{s, s.Text}
		all = append(all, changeAt[s.Path])
	}
	return all
}

// memberTable lists the places of some decisions that have the same situation, with their missing offsets if there are any.
func memberTable(p *ui.Printer, plan *repair.Plan, decisions []*decision.Decision) {
	var rows [][]string
	for _, d := range decisions {
		if d.Missing == nil {
			p.Line("    %s", text.Quote(placeOf(plan, d.Path)))
		} else {
			rows = append(rows, []string{placeOf(plan, d.Path), offsetsCell(d.Missing)})
		}
	}
	if rows != nil {
		printTable(p, "  ", []string{"partition", "missing offsets"}, rows)
	}
}

// tabledTransactions returns the decisions about transactions that one suggested command answers together. It returns nil
// if there is only one, for which kafsck suggests no answer, because that is shown with its choices like any other decision.
func tabledTransactions(plan *repair.Plan, question *advice.Question) (all []*decision.Decision) {
	for _, d := range plan.Decisions {
		if d.Transaction != nil {
			all = append(all, d)
		}
	}
	// With a question, no command at the end of the screen answers them.
	isAnsweredBelow := question == nil && slices.ContainsFunc(all, (*decision.Decision).HasRecommendedOutcome)
	if len(all) == 1 && !isAnsweredBelow {
		return nil
	}
	isExplainedByCommand := func(d *decision.Decision) bool { return !d.IsAtLostEnd() && !d.Transaction.NeedsGuess() }
	for _, d := range plan.Decisions {
		if d.IfOnlyBroker != nil && question != nil {
			all = append(all, slices.DeleteFunc(slices.Clone(d.FollowUps), isExplainedByCommand)...)
		}
	}
	return all
}

func (v planView) transactionTable(decisions []*decision.Decision) {
	p := v.p
	if len(decisions) == 0 {
		return
	}
	var rows [][]string
	for _, d := range decisions {
		t := d.Transaction
		outcome := "unknown"
		switch {
		case t.CommittedElsewhere:
			outcome = "commit"
		case t.AbortedByCoordinator:
			outcome = "abort"
		}
		if t.IsSuggestion {
			outcome = "likely " + outcome
		}
		rows = append(rows, []string{t.String(), t.Producer, text.Number(d.RecordsAtStake), offsetsCell(offsets.Union(t.Lost...)), outcome, cmp.Or(t.Evidence, "-")})
	}
	p.Line("")
	decide := p.Paint(paint.Yellow, asChoice.label) + " how " + text.Count(len(rows), "transaction") + " ended"
	markers := "whose " + text.Plural(len(rows), "marker") + " may be among the lost records"
	if !slices.ContainsFunc(decisions, func(d *decision.Decision) bool { return d.Transaction.Lost != nil }) {
		markers = "which no coordinator will end correctly"
	}
	isUnanswered := func(d *decision.Decision) bool { return !d.HasRecommendedOutcome() }
	switch {
	case v.result.EndsTransactions && !slices.ContainsFunc(decisions, isUnanswered):
		p.Fit("The repair ends %s, %s:", text.Count(len(rows), "transaction"), markers)
	case slices.Contains(v.Decisions, decisions[0]):
		p.Fit("%s, %s:", decide, markers)
	default:
		p.Fit("if you accept the loss, also %s:", decide)
	}
	printTable(p, "", []string{"transaction", "producer", "records", "lost offsets", "outcome", "evidence"}, rows)
	if hasMixedOutcomes(decisions) {
		p.Wrap("  ", "  ", "The rows of one producer can belong to different transactions, one after the other.")
	}
	if mayAbort := func(d *decision.Decision) bool { return !d.Transaction.CommittedElsewhere }; slices.ContainsFunc(decisions, mayAbort) {
		p.Wrap("  ", "  ", "An abort hides the records from read_committed consumers.")
	}
	p.Lines(p.CommandLines("  To see "+text.Quote(decisions[0].Transaction.String())+": ", decisions[0].Look)...)
}

// hasMixedOutcomes reports whether a producer has both a committed transaction and another one, which could be mistaken for
// the two halves of one.
func hasMixedOutcomes(decisions []*decision.Decision) bool {
	isCommitted := make(map[string]bool)
	for _, d := range decisions {
		t := d.Transaction
		if committed, isKnown := isCommitted[t.Producer]; isKnown && committed != t.CommittedElsewhere {
			return true
		}
		isCommitted[t.Producer] = t.CommittedElsewhere
	}
	return false
}
