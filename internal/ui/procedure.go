package ui

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/text"
)

// This file prints the numbered instructions with which the operator installs a result in a cluster.

// WhyDeleteSuffix explains the temporary name in the commands that install a directory.
const WhyDeleteSuffix = "The name that ends in -delete is only temporary, and keeps Kafka from loading a half-finished copy."

// IfInstallationFails says what to do after an error in the commands that install a result.
const IfInstallationFails = "The first mkdir refuses to run them twice. If a later command fails, remove the cause, and continue from that command."

// ProcedureStep is one item of such a list.
type ProcedureStep struct {
	Text string
	// Commands carry the step out. Each element is a chain of commands that the operator pastes as a whole.
	Commands []advice.Step
	// FileLines are the contents of a file that the operator must create.
	FileLines []string
}

// Procedure prints the steps, each with its commands right below it.
func (p *Printer) Procedure(steps []ProcedureStep) {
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
