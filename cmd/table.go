package cmd

import (
	"bufio"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/renderer"
	"github.com/olekukonko/tablewriter/tw"
)

// writeTable draws a table to w, which leads to stdout. Use it only for as many
// rows as there are files or partitions, never for batches or records: the library
// keeps all rows in memory. Cells are quoted, because the library passes control
// characters through.
//
// If the terminal is too narrow, each row is written as a block instead.
func (g *globalOptions) writeTable(w io.Writer, header []string, rows [][]string) error {
	for i, row := range rows {
		rows[i] = quotedCells(row)
	}
	if width := terminalWidth(g.streams.Out, 0); width > 0 && rowWidth(columnWidths(header, rows), 2) > width {
		return writeBlocks(w, "", header, rows, width)
	}
	table := tablewriter.NewTable(w,
		tablewriter.WithRenderer(renderer.NewBlueprint(tw.Rendition{
			Borders:  tw.BorderNone,
			Settings: tw.Settings{Separators: tw.Separators{BetweenColumns: tw.Off}},
		})),
		// Names in tables are those in JSON, so their case is kept.
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAlignment(tw.AlignLeft),
		tablewriter.WithRowAutoWrap(tw.WrapNone),
	)
	table.Header(header)
	for _, row := range rows {
		if err := table.Append(row); err != nil {
			return err
		}
	}
	return table.Render()
}

func quotedCells(row []string) []string {
	cells := make([]string, len(row))
	for i, cell := range row {
		cells[i] = quoted(cell)
	}
	return cells
}

// columnWidths returns the width of the widest cell of each column.
func columnWidths(header []string, rows [][]string) []int {
	widths := make([]int, len(header))
	measure := func(row []string) {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	measure(header)
	for _, row := range rows {
		measure(row)
	}
	return widths
}

// rowWidth returns how many columns a row takes on a terminal if each cell has so
// many spaces around it.
func rowWidth(widths []int, spaces int) (n int) {
	for _, width := range widths {
		n += width + spaces
	}
	return n
}

// writeBlocks writes each row as a block: the first cell on its own line, then the
// others with their names, as many per line as fit. Empty cells are left out.
func writeBlocks(w io.Writer, indent string, header []string, rows [][]string, width int) error {
	out := bufio.NewWriter(w)
	for _, row := range rows {
		_, _ = out.WriteString(indent + row[0])
		at := width // start the other cells on a new line
		for i, cell := range row[1:] {
			if cell == "" {
				continue
			}
			pair := "  " + header[i+1] + " " + cell
			n := utf8.RuneCountInString(pair)
			if at+n > width {
				_, _ = out.WriteString("\n" + indent)
				at = len(indent)
			}
			_, _ = out.WriteString(pair)
			at += n
		}
		_ = out.WriteByte('\n')
	}
	return out.Flush()
}

// offsetOrDash returns a number for a cell, or a dash for none.
func offsetOrDash(n int64) string {
	if n < 0 {
		return "-"
	}
	return strconv.FormatInt(n, 10)
}
