package ui

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

// WrappedTable lays out an indented table whose last column has sentences. It returns the lines of each row, beginning
// with the header. The cells must be quoted already. On a terminal, the first column shrinks to make room for the last,
// which is wrapped. If that is too narrow, or takes more lines, each sentence goes below its row instead.
func WrappedTable(header []string, rows [][]string, width int) [][]string {
	const narrowestName, narrowestSentence = 24, 20
	widths, total := ColumnWidths(header, rows)
	if width == 0 {
		return wrappedRows(header, rows, widths, width, sentenceBeside)
	}
	last := len(header) - 1
	longestName := widths[0]
	between := total - longestName - widths[last] // the other columns, and all gaps
	needed := min(widths[last], max(narrowestSentence, longestWord(rows, last)))
	widths[0] = min(longestName, max(narrowestName, width-between))
	below := wrappedRows(header, rows, widths, width, sentenceBelow)
	if min(longestName, narrowestName)+between+needed > width {
		return below
	}
	widths[0] = min(longestName, width-between-needed)
	beside := wrappedRows(header, rows, widths, width, sentenceBeside)
	if len(slices.Concat(below...)) < len(slices.Concat(beside...)) {
		return below
	}
	return beside
}

// sentencePlace is where a table has the sentence of each row.
type sentencePlace int

const (
	sentenceBeside sentencePlace = iota
	sentenceBelow                // after the name of its column
)

func wrappedRows(header []string, rows [][]string, widths []int, width int, place sentencePlace) (lines [][]string) {
	last := len(header) - 1
	names := []string{header[0]}
	for _, row := range rows {
		names = append(names, row[0])
	}
	names = text.ShortenAll(names, widths[0])
	for i, row := range append([][]string{header}, rows...) {
		firstColumns := "  " + text.Pad(names[i], widths[0]) + "  "
		for column := 1; column < last; column++ {
			firstColumns += text.Pad(row[column], widths[column]) + "  "
		}
		layOut := func(sentence string) []string {
			return text.Wrap(firstColumns, strings.Repeat(" ", text.Width(firstColumns)), sentence, width)
		}
		if place == sentenceBelow {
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
