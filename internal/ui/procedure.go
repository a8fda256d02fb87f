package ui

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file prints the numbered instructions with which the operator installs a result in a cluster.

// Procedure prints the steps, each with its commands right below it.
func (p *Printer) Procedure(steps []advice.ProcedureStep) {
	const belowText, belowStep = "     ", "       "
	for i, step := range steps {
		p.Wrap(fmt.Sprintf("%3d. ", i+1), belowText, step.Text)
		for _, chain := range step.Commands {
			p.Lines(p.chainedCommands(belowStep, chain)...)
		}
		for _, line := range step.FileLines {
			p.Lines(belowStep + text.Quote(line))
		}
	}
}
