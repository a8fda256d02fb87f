package damageview

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/repair/impact"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// FewRows is the number of rows up to which a screen has room to explain each of them.
const FewRows = 3

// Options say what a command adds to the table.
type Options struct {
	// Width is that of the terminal, or 0.
	Width int
	// All gives the harmless rows their own lines, and shortens no name.
	All bool
	// ShowsCuts adds a column for the places at which startup truncates the logs.
	ShowsCuts bool
	// IsRepaired leaves out the column about a startup without the repair.
	IsRepaired bool
	// InFull is the flag or the command that shows the rows which were cut, or "" if the screen names it elsewhere.
	InFull string
	// Details returns the sentences below a row. It may be nil.
	Details func(*status.DamageRow) []string
}

// Table can be laid out with any number of its rows.
type Table struct {
	Options
	// rows get their own lines if there is room. The harmless ones share a sentence.
	rows, harmless status.Damage
}

// New returns the table for some damage.
func New(damage status.Damage, o Options) Table {
	t := Table{Options: o, rows: damage}
	if first := slices.IndexFunc(damage, (*status.DamageRow).IsHarmless); first > 0 && !o.All {
		t.rows, t.harmless = damage[:first], damage[first:]
	}
	return t
}

// Len counts the rows.
func (t Table) Len() int { return len(t.rows) }

// LossRows counts the rows in which records are lost, or may be. They come first.
func (t Table) LossRows() int { return len(t.rows.Where((*status.DamageRow).CostsRecords)) }

// Fitted lays out as many rows as fit into a number of lines, but at least one.
func (t Table) Fitted(room int) (lines []string, shown int) {
	for shown = min(t.Len(), max(1, room)); ; shown-- {
		if lines = t.Lines(shown); len(lines) <= room || shown <= 1 {
			return lines, shown
		}
	}
}

// Lines lays out the first rows. It counts the others, and includes them in the totals.
func (t Table) Lines(shown int) (lines []string) {
	if t.Len() == 0 {
		return nil
	}
	hasTotal := t.LossRows() > 1 || t.LossRows() > shown
	grid := t.cells(shown, hasTotal)
	laidOut := ui.FlowedTable(grid, t.Width)
	lines = laidOut[0]
	for i, row := range t.rows[:shown] {
		lines = slices.Concat(lines, laidOut[i+1], t.details(row))
	}
	harmless := harmlessText(t.harmless)
	if shown < t.Len() {
		lines = append(lines, t.sentence(t.aboutRest(slices.Concat(t.rows[shown:], t.harmless)))...)
		harmless = ""
	}
	if hasTotal {
		lines = append(lines, laidOut[shown+1]...)
	}
	return slices.Concat(lines, t.sentence(legend(grid, t.rows[:shown])), t.sentence(harmless))
}

// cells returns the header, the first rows, and perhaps the totals.
func (t Table) cells(shown int, hasTotal bool) [][]string {
	var header, totals []string
	rows := make([][]string, shown)
	for _, c := range t.columns() {
		header = append(header, c.header)
		totals = append(totals, c.total)
		for i, row := range t.rows[:shown] {
			rows[i] = append(rows[i], text.Quote(c.cell(row)))
		}
	}
	grid := slices.Concat([][]string{header}, rows)
	if hasTotal {
		grid = append(grid, totals)
	}
	return grid
}

type column struct {
	header, total string
	cell          func(*status.DamageRow) string
}

func (t Table) columns() []column {
	ifStarted, afterRepair := t.rows.Totals()
	isOutsidePartitions := func(row *status.DamageRow) bool { return row.Partition == nil }
	columns := []column{{"partition", "total", t.placeCell}, {"damage", "", damageCell}}
	if slices.ContainsFunc(t.rows, isOutsidePartitions) {
		columns[0].header = "where"
	}
	if t.ShowsCuts && slices.ContainsFunc(t.rows, func(row *status.DamageRow) bool { return row.Cut != nil }) {
		columns = append(columns, column{"cut at", "", cutCell})
	}
	isOpen := func(row *status.DamageRow) bool { return row.CostsRecords() && isUndecided(row.AfterRepair) }
	after := column{"after the repair", totalCell(afterRepair, slices.ContainsFunc(t.rows, isOpen)), afterRepairCell}
	if t.IsRepaired {
		after.cell = func(row *status.DamageRow) string { return impactText(row.AfterRepair) }
		return append(columns, after)
	}
	columns = append(columns, column{"if you start now", totalCell(ifStarted, false), ifStartedCell})
	isPlanned := func(row *status.DamageRow) bool { return row.AfterRepair.Outcome != impact.Unknown }
	if slices.ContainsFunc(t.rows.NeedingRepair(), isPlanned) {
		columns = append(columns, after)
	}
	return columns
}

func isUndecided(after impact.Impact) bool { return !after.CostsRecords() && !after.IsHarmless() }

func (t Table) placeCell(row *status.DamageRow) string {
	const longestName = 30
	if t.Width == 0 || t.All {
		return row.Place()
	}
	return text.Shorten(ui.ShortDirName(row.Place()), min(longestName, t.Width/3))
}

func cutCell(row *status.DamageRow) string {
	if row.Cut == nil {
		return "-"
	}
	return text.Int(row.Cut.BaseOffset) + ":" + text.Int(row.Cut.Position)
}

func (t Table) details(row *status.DamageRow) (lines []string) {
	if t.Details == nil {
		return nil
	}
	sentences := t.Details(row)
	if sentences == nil && row.IfStarted.Outcome == impact.CutsEnd && (t.All || t.Len() <= FewRows) {
		sentences = []string{logcheck.CutAtStartup("end")}
	}
	for _, sentence := range sentences {
		lines = append(lines, text.Wrap("    ", "      ", text.Quote(sentence), t.Width)...)
	}
	return lines
}

func (t Table) sentence(words string) []string {
	if words == "" {
		return nil
	}
	return text.Wrap("  ", "    ", text.Quote(words), t.Width)
}

func (t Table) hintAboutRest() string {
	if t.InFull == "" {
		return ""
	}
	return " (" + t.InFull + ")"
}

// aboutRest counts the rows that were cut, and fills the terminal's line with the names of those that have a loss.
func (t Table) aboutRest(rest status.Damage) string {
	const indent = 2
	counts := restText(rest)
	words := counts + t.hintAboutRest()
	losing := rest.Where((*status.DamageRow).CostsRecords)
	var names []string
	for _, row := range losing {
		names = append(names, row.Place())
		longer := counts + ": " + strings.Join(names, ", ")
		if len(names) < len(losing) {
			longer += ", ..."
		}
		longer += t.hintAboutRest()
		if indent+text.Width(text.Quote(longer)) > t.Width {
			break
		}
		words = longer
	}
	return words
}

// restText counts the rows that were cut.
func restText(rest status.Damage) string {
	more := "and " + text.Number(len(rest)) + " more"
	switch losing := len(rest.Where((*status.DamageRow).CostsRecords)); losing {
	case 0:
		return more + ", without a loss"
	case len(rest):
		return more + " with a loss"
	default:
		return more + ", " + text.Number(losing) + " of them with a loss"
	}
}

// legend explains the marks that some rows have.
func legend(grid [][]string, shown status.Damage) string {
	var parts []string
	if slices.Contains(grid[0], "cut at") {
		parts = append(parts, "cut at: segment and byte")
	}
	isMarked := func(cell string) bool { return strings.Contains(cell, unknownEnd) }
	if slices.ContainsFunc(grid, func(cells []string) bool { return slices.ContainsFunc(cells[1:], isMarked) }) {
		parts = append(parts, unknownEnd+" perhaps more")
	}
	if slices.ContainsFunc(shown, hasFurtherFaults) {
		parts = append(parts, "+N: further faults")
	}
	if slices.ContainsFunc(shown, func(row *status.DamageRow) bool { return row.AfterRepair.Outcome == impact.AwaitsOthers }) {
		parts = append(parts, outcomeTexts[impact.AwaitsOthers]+": depends on other brokers")
	}
	if parts == nil {
		return ""
	}
	return "(" + strings.Join(parts, "; ") + ")"
}

func harmlessText(harmless status.Damage) string {
	if len(harmless) == 0 {
		return ""
	}
	const mostNamed = 2
	which := text.Count(len(harmless), "other partition")
	if len(harmless) <= mostNamed {
		which = text.List(places(harmless), "and")
	}
	return "The broker deals with " + which + " by itself, without a loss."
}

func places(rows status.Damage) (names []string) {
	for _, row := range rows {
		names = append(names, ui.ShortDirName(row.Place()))
	}
	return names
}

// ReuseNote says where new records get the offsets of lost ones, or returns nil.
func (t Table) ReuseNote() []string {
	prevented := t.rows.Where((*status.DamageRow).PreventsReuse)
	remaining := t.rows.Where(func(row *status.DamageRow) bool {
		return row.AfterRepair.Outcome == impact.Loses && row.AfterRepair.ReusesOffsets
	})
	where := func(rows status.Damage) string {
		if t.Len() == 1 {
			return "this partition"
		}
		return text.FirstFew(places(rows))
	}
	switch {
	case len(prevented) > 0 && len(remaining) > 0:
		return t.sentence("The repair prevents the reuse of lost offsets in " + where(prevented) + ", but not in " + where(remaining) + ".")
	case len(prevented) > 0:
		return t.sentence("The repair prevents the reuse of lost offsets in " + where(prevented) + ".")
	case len(remaining) > 0:
		return t.sentence("Even after the repair, new records may reuse the lost offsets of " + where(remaining) + ".")
	}
	return nil
}
