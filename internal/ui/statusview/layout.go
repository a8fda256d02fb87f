package statusview

// This file has the fixed layout of status, and decides how much of each part fits the terminal.

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// part is a place on the screen. Its forms are ordered from the shortest to the most complete. The first form is the
// least that is shown, and is empty if the part may be left out.
type part struct {
	forms [][]string
	shown int
}

func required(lines []string) *part { return &part{forms: [][]string{lines}} }

func optional(lines []string) *part {
	if len(lines) == 0 {
		return required(nil)
	}
	return &part{forms: [][]string{nil, lines}}
}

func (p *part) isComplete() bool { return p.shown == len(p.forms)-1 }

func linesOf(parts ...*part) (lines []string) {
	for _, p := range parts {
		lines = append(lines, p.forms[p.shown]...)
	}
	return lines
}

// layout has the parts of the screen, from top to bottom.
type layout struct {
	p             *ui.Printer
	title, ids    *part
	state, answer *part
	ifStarted     *part
	cause         *part
	risks         []*part
	graveRisks    int   // so many of the first risks matter more than the rows without a loss
	table         *part // its first form has one row, and each further form one more
	lossRows      int   // so many of its first rows include all losses
	reuse         *part
	unchecked     *part
	notes         *part
	// The advice is what the commands do, an optional explanation, the choices, and an optional hint.
	costs, explanation *part
	choices            ui.Choices
	hint               *part
	isDense            bool // no empty lines separate the sections

	// What only --all shows, however much room there is.
	omitsRows, omitsDetails bool
	omittedChoices          string
}

// fit gives the rows that the required parts leave to the others, in the order of their importance. A room of 0 is
// unlimited.
func (l *layout) fit(room int) {
	// grow shows the longest form of a part that fits, up to a limit.
	grow := func(limit int, parts ...*part) {
		for _, p := range parts {
			shorter := p.shown
			for p.shown = max(shorter, min(limit, len(p.forms)-1)); p.shown > shorter; p.shown-- {
				if room == 0 || l.p.Rows(l.lines()) <= room {
					break
				}
			}
		}
	}
	const firstRows = 3
	const complete = math.MaxInt
	grow(complete, l.largestRisk()...)
	grow(l.lossRows-1, l.table)
	grow(complete, l.risks[:l.graveRisks]...)
	grow(1, l.hint)
	grow(firstRows-1, l.table)
	grow(complete, l.ifStarted, l.table, l.reuse)
	grow(complete, l.risks...)
	grow(complete, l.cause, l.hint, l.explanation, l.notes, l.ids)
}

// largestRisk returns the first risk that could be left out, or none.
func (l *layout) largestRisk() []*part {
	if i := slices.IndexFunc(l.risks, func(p *part) bool { return len(p.forms) > 1 }); i >= 0 {
		return l.risks[i : i+1]
	}
	return nil
}

// showsLosses reports whether a fitted layout has every row with a loss, and all that is more important.
func (l *layout) showsLosses(room int) bool {
	isCutShort := func(p *part) bool { return !p.isComplete() }
	hasLossRows := l.table.shown+1 >= l.lossRows || l.table.isComplete() && !l.omitsRows
	return l.p.Rows(l.lines()) <= room && hasLossRows && !slices.ContainsFunc(l.largestRisk(), isCutShort)
}

// showsDamage reports whether a fitted layout also has room for the other rows, and for what explains them.
func (l *layout) showsDamage(room int) bool {
	isCutShort := func(p *part) bool { return !p.isComplete() }
	important := slices.Concat(l.risks[:l.graveRisks], []*part{l.ifStarted, l.table, l.cause})
	hasHint := l.hint.shown > 0 || l.hint.isComplete()
	return l.showsLosses(room) && hasHint && !slices.ContainsFunc(important, isCutShort)
}

func (l *layout) lines() []string {
	lines := linesOf(slices.Concat([]*part{l.title, l.ids, l.state, l.answer, l.ifStarted, l.cause}, l.risks)...)
	advice := slices.Concat(linesOf(l.costs, l.explanation), l.choices.Lines(), linesOf(l.hint))
	lines = ui.Sections(lines, linesOf(l.table, l.reuse, l.unchecked), linesOf(l.notes), advice)
	if l.isDense {
		lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	}
	return append(lines, l.p.Paragraph("", l.omissions())...)
}

// omissions says what --all would add, or returns "".
func (l *layout) omissions() string {
	var omitted []string
	switch {
	case l.omitsRows || !l.table.isComplete():
		omitted = append(omitted, "every row")
	case l.omitsDetails:
		omitted = append(omitted, "details")
	}
	if risks := slices.DeleteFunc(slices.Clone(l.risks), (*part).isComplete); len(risks) > 0 {
		omitted = append(omitted, text.Count(len(risks), "more risk"))
	}
	if l.omittedChoices != "" {
		omitted = append(omitted, l.omittedChoices)
	}
	if omitted == nil {
		return ""
	}
	return "Add --all to see " + text.List(omitted, "and") + "."
}
