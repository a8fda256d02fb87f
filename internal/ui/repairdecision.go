package ui

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/text"
)

// This file prints the decisions of kafsck repair: the problems that it leaves to the operator, for example because a
// fix would give up records.

// decisionTitle is the coloured word with which a decision begins, and the words between that and its path.
type decisionTitle struct{ label, beforePath string }

var (
	asChoice  = decisionTitle{"decide", "what to do about"}
	asProblem = decisionTitle{"problem", "with"} // no choices follow, or only one
)

// decisionChoices shows the recommendation, and then the choices to which it refers.
func (p *Printer) decisionChoices(d *repair.Decision) {
	switch {
	case d.AdviceIsLastChoice: // the recommendation would only repeat that choice
	case d.Advice != "":
		p.Wrap("  recommendation: ", "    ", d.Advice)
	case d.RecommendsFirstChoice() && !p.FromArchive: // for an archive, that choice may not be shown
		p.Line("  recommendation: take the first choice")
	}
	for _, choice := range p.repairChoices(d) {
		p.choice("  - ", choice)
	}
}

// lastResorts prints the choices that remain if querying the running cluster doesn't resolve a decision without a
// loss. question has the instructions for that query, which the caller has already printed.
func (p *Printer) lastResorts(plan *repair.Plan, question *advice.Question) {
	for _, d := range plan.Decisions {
		others := d.ChoicesBesideQuestion()
		if !d.IsAskedBy(question) || len(others) == 0 {
			continue
		}
		p.Line("")
		p.Wrap("", "  ", "Only if the steps above don't help with "+d.Path+":")
		for _, choice := range others {
			p.choice("  - ", choice)
		}
	}
}

// decisionSituation shows what has to be decided, without the choices.
func (p *Printer) decisionSituation(d *repair.Decision, title decisionTitle) {
	p.Line("")
	p.Wrap(p.paint(yellow, title.label)+" ", "  ", fmt.Sprintf("%s %s (%s):", title.beforePath, d.Path, cmp.Or(string(d.Code), string(d.Kind))))
	p.Wrap("  ", "  ", d.Situation)
	p.copies(d.Copies)
	if !d.Look.IsZero() { // a command whose output helps to decide
		p.Lines(p.CommandLines("  "+d.Look.Instruction+": ", d.Look)...)
	}
}

// choice shows one of the things that the operator can do, and what to fill in.
func (p *Printer) choice(label string, step advice.Step) {
	step.Stopped = false // don't repeat for each choice that the broker must be stopped first
	p.Step(label, step)
	p.Lines(p.placeholderLines(strings.Repeat(" ", len(label)), step)...)
}

func (p *Printer) copies(copies []repair.CopyState) {
	if len(copies) < 2 { // the table is for choosing between copies
		return
	}
	rows := [][]string{{"copy", "state", "offsets", "compacted to", "epoch", "in sync"}}
	for _, c := range copies {
		rows = append(rows, copyRow(c))
	}
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], text.Width(cell))
		}
	}
	for _, row := range rows {
		line := "  "
		for i, cell := range row {
			line += "  " + cell + strings.Repeat(" ", widths[i]-text.Width(cell))
		}
		p.Lines(strings.TrimRight(line, " "))
	}
}

func copyRow(c repair.CopyState) []string {
	state, held, cleaned, epoch, inSync := "damaged", "none", "-", "unknown", "unknown"
	switch {
	case c.Intact:
		state = "intact"
	case c.Held == nil:
		state = "missing"
	case c.Lacks > 0:
		state = "lacks " + text.Count(c.Lacks, "offset")
	}
	if c.Held != nil {
		held = fmt.Sprintf("%d-%d", c.Held.First, c.Held.Last)
	}
	if c.CleanedTo > 0 {
		cleaned = text.Int(c.CleanedTo)
	}
	if c.Epoch >= 0 {
		epoch = text.Int(c.Epoch)
	}
	if c.InSync != nil {
		if inSync = "no"; *c.InSync {
			inSync = "yes"
		}
	}
	return []string{text.Quote(c.Title), state, held, cleaned, epoch, inSync}
}
