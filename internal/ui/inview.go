package ui

// This file keeps the answer and the next command visible if the output is taller than the terminal.

import (
	"bufio"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

// smallestScreen is the height of a classic terminal.
const smallestScreen = 24

// Room returns how many rows of output stay visible on the terminal, or 0 if stdout isn't a terminal.
func (p *Printer) Room() int {
	if p.height == 0 {
		return 0
	}
	return max(p.height, smallestScreen) - 1 // the prompt takes a row
}

var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*m")

// Rows counts the rows that lines take on the terminal, which breaks those that are too long.
func (p *Printer) Rows(lines []string) (rows int) {
	for _, line := range lines {
		rows += text.Rows([]string{colourCode.ReplaceAllString(line, "")}, p.width)
	}
	return rows
}

// Collect returns the lines that write prints to stdout, instead of printing them.
func (p *Printer) Collect(write func()) []string {
	var collected strings.Builder
	stdout := p.out
	p.Flush() // what write prints to stderr must not overtake earlier output
	p.out = bufio.NewWriter(&collected)
	write()
	p.Flush()
	p.out = stdout
	return splitLines(collected.String())
}

// Rehearse counts the rows that write takes on a terminal that shows both streams. It gives write a copy of the printer, so
// nothing is printed, and the exit code stays as it is.
func (p *Printer) Rehearse(write func(*Printer)) (rows int) {
	trial := *p
	trial.bar = nil
	trial.faults = slices.Clip(p.faults)
	trial.explained = slices.Clip(p.explained)
	var output strings.Builder
	trial.out, trial.stderr = bufio.NewWriter(&output), &output
	write(&trial)
	trial.Flush()
	return p.Rows(splitLines(output.String()))
}

func splitLines(output string) []string {
	if output == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(output, "\n"), "\n")
}

// Sections joins the parts of a screen, with exactly one empty line between those that have text.
func Sections(parts ...[]string) (lines []string) {
	for _, part := range parts {
		for _, line := range slices.Concat(part, []string{""}) {
			followsText := len(lines) > 0 && lines[len(lines)-1] != ""
			if line != "" || followsText {
				lines = append(lines, line)
			}
		}
	}
	return lines[:max(0, len(lines)-1)]
}

// EndWithAnswer returns the lines of a screen. If its answer or its next command would scroll out of a number of rows,
// it repeats them at the end. answer and next are parts of the lines, and next may be empty. A room of 0 is unlimited.
func (p *Printer) EndWithAnswer(lines, answer, next []string, room int) []string {
	isInView := func(screen, part []string) bool {
		return len(part) == 0 || p.Rows(screen[max(0, slices.Index(screen, part[0])):]) <= room
	}
	if room == 0 || isInView(lines, answer) {
		return lines
	}
	repeated := append([]string{"--- repeated from above ---"}, answer...)
	screen := slices.Concat(lines, repeated)
	if isInView(screen, next) || p.Rows(answer)+p.Rows(next) > room {
		return screen
	}
	return append(screen, next...)
}
