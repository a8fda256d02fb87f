package ui

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/text"
)

// WrappedTable lays out an indented table whose last column has sentences. It returns the lines of each row, beginning
// with the header. The cells must be quoted already. On a terminal, the first column shrinks to make room for the last,
// which is wrapped. If that is still too narrow, each sentence goes below its row, after the name of the column.
func WrappedTable(header []string, rows [][]string, width int) (lines [][]string) {
	const narrowestName, narrowestSentence = 24, 20
	widths, total := ColumnWidths(header, rows)
	last := len(header) - 1
	between := total - widths[0] - widths[last] // the other columns, and all gaps
	needed := min(widths[last], max(narrowestSentence, longestWord(rows, last)))
	goesBelow := width > 0 && min(widths[0], narrowestName)+between+needed > width
	switch {
	case goesBelow:
		widths[0] = min(widths[0], max(narrowestName, width-between))
	case width > 0:
		widths[0] = min(widths[0], width-between-needed)
	}
	for i, row := range append([][]string{header}, rows...) {
		firstColumns := fmt.Sprintf("  %-*s  ", widths[0], text.Shorten(row[0], widths[0]))
		for column := 1; column < last; column++ {
			firstColumns += fmt.Sprintf("%-*s  ", widths[column], row[column])
		}
		layOut := func(sentence string) []string {
			return text.Wrap(firstColumns, strings.Repeat(" ", text.Width(firstColumns)), sentence, width)
		}
		if goesBelow {
			layOut = func(sentence string) []string {
				return slices.Insert(text.Wrap("    "+header[last]+": ", "      ", sentence, width), 0, firstColumns)
			}
		}
		wrapped := layOut(row[last])
		switch repeatsSentence := i > 1 && row[last] == rows[i-2][last]; {
		case i == 0:
			wrapped = wrapped[:1]
		case repeatsSentence && len(wrapped) > len(layOut("as above")):
			wrapped = layOut("as above")
		}
		wrapped[0] = strings.TrimRight(wrapped[0], " ")
		lines = append(lines, wrapped)
	}
	return lines
}

func longestWord(rows [][]string, column int) (width int) {
	for _, row := range rows {
		for word := range strings.FieldsSeq(row[column]) {
			width = max(width, text.Width(word))
		}
	}
	return width
}
