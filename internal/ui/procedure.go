package ui

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/text"
)

// This file prints the numbered instructions with which the operator installs a result in a cluster.

// whyDeleteSuffix explains the temporary name in the commands that install a directory.
const whyDeleteSuffix = "The name that ends in -delete is only temporary, and keeps Kafka from loading a half-finished copy."

// procedureStep is one item of such a list.
type procedureStep struct {
	text string
	// commands carry the step out. Each element is a chain of commands that the operator pastes as a whole.
	commands []advice.Step
	// fileLines are the contents of a file that the operator must create.
	fileLines []string
}

// procedure prints the steps, each with its commands right below it.
func (p *Printer) procedure(steps []procedureStep) {
	const belowText, belowStep = "     ", "       "
	for i, step := range steps {
		p.Wrap(fmt.Sprintf("%3d. ", i+1), belowText, step.text)
		for _, chain := range step.commands {
			p.Lines(p.chainedCommands(belowStep, chain)...)
		}
		for _, line := range step.fileLines {
			p.Lines(belowStep + text.Quote(line))
		}
	}
}
