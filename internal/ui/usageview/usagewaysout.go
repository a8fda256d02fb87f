package usageview

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file lists the other ways to get space, if the script of kafsck usage --free frees too little. The list is a
// comment in that script.

// usageWaysOut writes the ways to get space as a numbered list.
func usageWaysOut(p *ui.Printer, u Usage) {
	ways := u.WaysOut()
	p.Line("#")
	comment(p, "To get more space, try these steps in order until you have enough:")
	for i, step := range ways.Steps {
		if i == ways.Insufficient {
			comment(p, "The remaining steps free at most "+text.Size(ways.AtMost)+" in total:")
		}
		commentStep(p, fmt.Sprintf("%d. ", i+1), step)
	}
	if ways.Omitted > 0 {
		comment(p, fmt.Sprintf("To see %s, run kafsck usage with --all.", text.Count(ways.Omitted, "more suggestion")))
	}
}

// commentStep writes an item of a list as lines that a shell ignores. The commands of the step and of step.More
// follow its text.
func commentStep(p *ui.Printer, label string, step advice.Step) {
	indent := "# " + strings.Repeat(" ", len(label))
	var commands, placeholders []string
	for _, s := range append([]advice.Step{step}, step.More...) {
		if len(s.Commands) > 0 {
			commands = append(commands, indent+"  "+text.Quote(s.Line(p.Paths...)))
			placeholders = append(placeholders, p.PlaceholderLines("", s)...)
		}
	}
	punctuation := "."
	if len(commands) > 0 {
		punctuation = ":"
	}
	p.Lines(text.Wrap("# "+label, indent, text.Quote(ui.AsSentence(ui.StepPhrase(step), punctuation)), commentWidth)...)
	p.Lines(commands...)
	for _, line := range placeholders {
		p.Lines(indent + line)
	}
}
