package ui

// This file has the lines with which status, repair and sanity-check sum up their results.

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui/diagnostic"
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

// Fault is a kind of problem in one place.
type Fault struct {
	Place string // the name of a partition's directory, or a path
	Title string
}

// FaultOf describes a finding as the heading of its block in sanity-check does.
func FaultOf(place string, f *finding.Finding) Fault { return Fault{place, diagnostic.Title(f)} }

// LostEndIn describes a log whose end a crash has taken, whatever the codes of its findings are.
func LostEndIn(place string) Fault {
	return Fault{place, "a power cut or a crash has cut off the end of the log"}
}

// SumUp returns a sentence for each of the first kinds of fault, and one that counts the other kinds.
func SumUp(faults []Fault, mostKinds int) (sentences []string) {
	const mostPlaces = 2
	var titles []string
	placesOf := make(map[string][]string)
	isListed := make(map[Fault]bool)
	for _, f := range faults {
		if placesOf[f.Title] == nil {
			titles = append(titles, f.Title)
		}
		if !isListed[f] {
			isListed[f] = true
			placesOf[f.Title] = append(placesOf[f.Title], ShortDirName(f.Place))
		}
	}
	for i, title := range titles {
		if others := len(titles) - i; i == mostKinds && others > 1 {
			return append(sentences, text.Number(others)+" more kinds of problem")
		}
		sentences = append(sentences, firstNames(placesOf[title], mostPlaces)+": "+title)
	}
	return sentences
}

// FirstFew lists up to four names. Of more, it lists three and counts the others.
func FirstFew(names []string) string { return firstNames(names, 3) }

// firstNames lists some names, and counts the others. A single other one is named too, because that takes no more room.
func firstNames(names []string, most int) string {
	if others := len(names) - most; others > 1 {
		names = append(slices.Clone(names[:most]), text.Number(others)+" more")
	}
	return text.List(names, "and")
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
