package damageview

// This file puts the cells into columns. It never wraps a cell, or moves it out of its column.

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

const (
	gap = 2 // before each column
	// commonName is the length up to which names keep their place beside the cells, at the cost of an expendable column.
	commonName = 40
)

// column has a cell for each row, and then one for each line of the total.
type column struct {
	// above is a first line of the header. Neighbouring columns that have the same one share it.
	above, header string
	cells         []string
	isFigure      bool // it is aligned to the right, and always stays in its place
	isExpendable  bool
}

func (c column) width() int {
	width := text.Width(c.header)
	for _, cell := range c.cells {
		width = max(width, text.Width(cell))
	}
	return width
}

func (c column) isEmpty() bool { return strings.Join(c.cells, "") == "" }

func (c column) padded(cell string, width int) string {
	padding := strings.Repeat(" ", width-text.Width(cell))
	if c.isFigure {
		return padding + cell
	}
	return cell + padding
}

// grid is a table that has been fitted to a terminal.
type grid struct {
	names     column
	nameWidth int // a longer name stands alone above its cells
	columns   []column
	widths    []int
	// below are the columns for which even a line without a name has no room. Their cells follow their rows.
	below []column
}

// newGrid gives the names the room that the other columns leave. A width of 0 is unlimited.
func newGrid(names column, columns []column, width int) grid {
	g := grid{names: names, columns: slices.DeleteFunc(columns, column.isEmpty), nameWidth: names.width()}
	if width > 0 {
		g.fit(width)
	}
	for _, c := range g.columns {
		g.widths = append(g.widths, c.width())
	}
	return g
}

func (g *grid) fit(width int) {
	roomForNames := func() int {
		room := width - gap
		for _, c := range g.columns {
			room -= gap + c.width()
		}
		return room
	}
	for roomForNames() < g.longestName(commonName) {
		i := slices.IndexFunc(g.columns, func(c column) bool { return c.isExpendable })
		if i < 0 {
			break
		}
		g.columns = slices.Delete(g.columns, i, i+1)
	}
	for i := len(g.columns) - 1; i >= 0 && roomForNames() < text.Width(g.names.header); i-- {
		if !g.columns[i].isFigure {
			g.below = slices.Insert(g.below, 0, g.columns[i])
			g.columns = slices.Delete(g.columns, i, i+1)
		}
	}
	g.nameWidth = g.longestName(roomForNames())
}

// longestName returns the width of a column for the names that don't exceed a limit.
func (g *grid) longestName(limit int) int {
	longest := text.Width(g.names.header)
	for _, name := range g.names.cells {
		if text.Width(name) <= limit {
			longest = max(longest, text.Width(name))
		}
	}
	return longest
}

// header centres a first line above the figures that share it. If it is wider than they are, it extends to the left.
func (g *grid) header() (lines []string) {
	above, end := "", gap+g.nameWidth
	start := end + gap
	for i, c := range g.columns {
		end += gap + g.widths[i]
		if i+1 < len(g.columns) && g.columns[i+1].above == c.above {
			continue
		}
		if c.isFigure {
			spare := end - start - text.Width(c.above)
			start += min(spare, spare/2)
		}
		if c.above != "" {
			above += strings.Repeat(" ", start-text.Width(above)) + c.above
		}
		start = end + gap
	}
	if above != "" {
		lines = append(lines, above)
	}
	return append(lines, g.line(g.names.header, func(c column) string { return c.header }))
}

func (g *grid) row(i int) (lines []string) {
	name := g.names.cells[i]
	if text.Width(name) > g.nameWidth {
		lines, name = append(lines, strings.Repeat(" ", gap)+name), ""
	}
	if line := g.line(name, func(c column) string { return c.cells[i] }); line != "" {
		lines = append(lines, line)
	}
	for _, c := range g.below {
		if c.cells[i] != "" {
			lines = append(lines, "    "+c.header+": "+c.cells[i])
		}
	}
	return lines
}

func (g *grid) line(name string, cellOf func(column) string) string {
	cells := []string{"", g.names.padded(name, g.nameWidth)}
	for i, c := range g.columns {
		cells = append(cells, c.padded(cellOf(c), g.widths[i]))
	}
	return strings.TrimRight(strings.Join(cells, strings.Repeat(" ", gap)), " ")
}
