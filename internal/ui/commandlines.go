package ui

import (
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file lays out the commands of a suggested step, so that the operator can paste them into a shell.

const (
	// continued ends a line whose command goes on in the next line.
	continued = ` \`
	// canContinueLines is false on Windows, whose shells don't agree on how a line continues.
	canContinueLines = runtime.GOOS != "windows"
)

// spellings returns the paths as the user typed them. For a segment's file, it adds the segment's
// log and directory, so that commands spell those the same way.
func (p *Printer) spellings() []string {
	paths := slices.Clone(p.Paths)
	if p.ConfigFile != "" && p.ConfigFile != "-" {
		paths = append(paths, p.ConfigFile)
	}
	for _, path := range p.Paths {
		if logdir.ParseName(filepath.Base(path)).Kind.IsSegment() {
			log := strings.TrimSuffix(path, filepath.Ext(path)) + logdir.KindLog.String()
			paths = append(paths, log, filepath.Dir(path))
		}
	}
	return paths
}

// CommandLines returns the commands of a step after a prefix, with paths as the user
// typed them. On a narrow terminal they take several lines, and can still be pasted.
func (p *Printer) CommandLines(prefix string, s advice.Step) []string {
	return p.commandLines(prefix, s.Commands...)
}

func (p *Printer) commandLines(prefix string, commands ...advice.Command) []string {
	var words []string
	for i, c := range commands {
		if i > 0 {
			words = append(words, "&&")
		}
		words = append(words, c.Quoted(p.spellings()...)...)
	}
	words = joinAnswers(words)
	width := p.width - len(continued)
	if !canContinueLines {
		width = 0
	}
	indent := prefix[:len(prefix)-len(strings.TrimLeft(prefix, " "))] + "  "
	lines := text.Fill(prefix, indent, words, width)
	for i := range len(lines) - 1 {
		lines[i] += continued
	}
	return lines
}

// joinAnswers keeps each flag that answers a question of repair on one line with its value, because the operator must
// check these pairs, and may have to change one.
func joinAnswers(words []string) (joined []string) {
	for i, word := range words {
		if i > 0 && slices.Contains([]string{"--abort", "--commit", "--accept-loss"}, words[i-1]) {
			joined[len(joined)-1] += " " + word
		} else {
			joined = append(joined, word)
		}
	}
	return joined
}

// chainedCommands is like CommandLines, but begins a new line for each command, which makes long commands easier to
// tell apart:
//
//	next: first command \
//	      && second command
func (p *Printer) chainedCommands(label string, s advice.Step) (lines []string) {
	if !canContinueLines {
		return p.CommandLines(label, s)
	}
	prefix := label
	for i, command := range s.Commands {
		if i > 0 {
			lines[len(lines)-1] += continued
			prefix = strings.Repeat(" ", text.Width(label)) + "&& "
		}
		lines = append(lines, p.commandLines(prefix, command)...)
	}
	return lines
}

// separateCommands returns the commands of a step one below the other, for the operator to run one by one
// if that is safe.
func (p *Printer) separateCommands(indent string, s advice.Step) (lines []string) {
	if s.MustBeChained() {
		return p.chainedCommands(indent, s)
	}
	for _, command := range s.Commands {
		lines = append(lines, p.commandLines(indent, command)...)
	}
	return lines
}
