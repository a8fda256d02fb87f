package ui

// This file has the lines with which status, repair and sanity-check sum up their results.

import (
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Labelled wraps a sentence after a label. An empty sentence has no lines.
func Labelled(label, sentence string, width int) []string {
	if sentence == "" {
		return nil
	}
	return text.Wrap(PaddedLabel(label), PaddedLabel(""), text.Quote(sentence), width)
}

// Clauses lays out a verdict that has further clauses after semicolons. If it is too long for a line of the terminal,
// each of those gets its own line below the verdict.
func (p *Printer) Clauses(verdict string) (lines []string) {
	if p.width == 0 || text.Width(verdict) <= p.width {
		return []string{verdict}
	}
	indent := ""
	for clause := range strings.SplitSeq(verdict, "; ") {
		lines = append(lines, text.Wrap(indent, "    ", clause, p.width)...)
		indent = "  "
	}
	return lines
}

// PaddedLabel indents a label, and pads it to the width of all labels.
func PaddedLabel(label string) string {
	const width = 8
	return "  " + label + strings.Repeat(" ", width-len(label))
}

// ShortNames makes the names of partitions, or paths, fit a width. No two of them look alike afterwards.
func ShortNames(names []string, width int) []string {
	abbreviated := make([]string, len(names))
	uses := make(map[string]int)
	for i, name := range names {
		abbreviated[i] = ShortDirName(name)
		uses[abbreviated[i]]++
	}
	for i, name := range abbreviated {
		if uses[name] > 1 {
			abbreviated[i] = names[i]
		}
	}
	return text.ShortenAll(abbreviated, width)
}

// ShortDirName abbreviates the random id in the name of a -delete, -stray or -future directory, as in
// "orders-0.5c98…-delete". It returns other names as they are.
func ShortDirName(name string) string {
	const shownDigits = 4
	dir, _ := logdir.ParsePartitionDir(name)
	if !dir.Canonical || len(dir.UniqueID) <= shownDigits {
		return name
	}
	return strings.Replace(name, dir.UniqueID, dir.UniqueID[:shownDigits]+"…", 1)
}
