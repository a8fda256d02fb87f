package ui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/text"
)

const columnGap = 2 // also before the first column

// FlowedTable lays out an indented table of short phrases, and returns the lines of each row. The cells must be quoted
// already. If the table is too wide for the terminal, it narrows the columns in which that adds the fewest lines. A cell that
// is then too long uses the spare room of its row, and is only wrapped if there is none.
func FlowedTable(rows [][]string, width int) (lines [][]string) {
	widths, total := ColumnWidths(rows[0], rows[1:])
	for ; width > 0 && total > width; total-- {
		narrowed := cheapestNarrowing(rows, widths, width)
		if narrowed == nil {
			break
		}
		widths = narrowed
	}
	for _, row := range rows {
		lines = append(lines, flowedRow(row, widths, width))
	}
	return lines
}

// cheapestNarrowing makes one column narrower, or returns nil if each is only as wide as its header or its longest word.
func cheapestNarrowing(rows [][]string, widths []int, width int) []int {
	type option struct {
		widths                []int
		lines, overhang, from int
	}
	var options []option
	for column := range widths {
		if widths[column] <= max(text.Width(rows[0][column]), longestWord(rows, column)) {
			continue
		}
		o := option{widths: slices.Clone(widths), from: widths[column]}
		o.widths[column]--
		for _, row := range rows {
			o.lines += len(flowedRow(row, o.widths, width))
			if text.Width(row[column]) > o.widths[column] {
				o.overhang++
			}
		}
		options = append(options, o)
	}
	if options == nil {
		return nil
	}
	return slices.MinFunc(options, func(a, b option) int {
		return cmp.Or(cmp.Compare(a.lines, b.lines), cmp.Compare(a.overhang, b.overhang), cmp.Compare(b.from, a.from))
	}).widths
}

func flowedRow(row []string, widths []int, width int) (lines []string) {
	starts := make([]int, len(row))
	next := columnGap
	for column := range row {
		starts[column] = next
		next += widths[column] + columnGap
	}
	if shifted := startsInOneLine(row, starts, width); shifted != nil {
		line := ""
		for column, cell := range row {
			line = withCell(line, shifted[column], cell)
		}
		return []string{line}
	}
	for column, cell := range row {
		for i, part := range text.Wrap("", "", cell, widths[column]) {
			if i == len(lines) {
				lines = append(lines, "")
			}
			lines[i] = withCell(lines[i], starts[column], part)
		}
	}
	return lines
}

// startsInOneLine moves the cells of a row as little as possible, so that none needs a second line. It returns nil if the row is
// too long for that. It first moves each cell left of the next one, because the last column is the one that people read down.
func startsInOneLine(row []string, aligned []int, width int) []int {
	starts := slices.Clone(aligned)
	if width == 0 {
		return starts
	}
	limit := width
	for column, cell := range slices.Backward(row) {
		starts[column] = min(starts[column], limit-text.Width(cell))
		limit = starts[column] - columnGap
	}
	end := 0
	for column, cell := range row {
		starts[column] = max(starts[column], end+columnGap)
		end = starts[column] + text.Width(cell)
	}
	if end > width {
		return nil
	}
	return starts
}

func withCell(line string, start int, cell string) string {
	if cell == "" {
		return line
	}
	return line + strings.Repeat(" ", start-text.Width(line)) + cell
}
