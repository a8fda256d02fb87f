package cmd

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/statefile"
)

// columns writes plain text in aligned columns, block by block. Text from records
// is quoted.
type columns struct {
	*emitter
	title string
	rows  [][]string
}

func (c *columns) header(cells ...string) { c.rows = [][]string{cells} }

func (c *columns) row(cells ...string) {
	for i := range cells {
		cells[i] = quoted(cells[i])
	}
	c.rows = append(c.rows, cells)
}

// section ends the previous block and begins one with a title, which is only
// written if a row follows.
func (c *columns) section(title string, header ...string) {
	c.endBlock()
	c.title = title
	c.header(header...)
}

// endBlock writes the block, or nothing if it has only a header.
func (c *columns) endBlock() {
	rows, title := c.rows, c.title
	c.rows, c.title = nil, ""
	if len(rows) < 2 {
		return
	}
	if title != "" {
		c.line("\n%s:", title)
	}
	widths := columnWidths(rows[0], rows[1:])
	if width := terminalWidth(c.global.streams.Out, 0); width > 0 && rowWidth(widths, 2) > width {
		c.keep(writeBlocks(c.out, "  ", rows[0], rows[1:], width))
		return
	}
	for _, row := range rows {
		line := "  "
		for i, cell := range row {
			line += cell + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+2)
		}
		c.line("%s", strings.TrimRight(line, " "))
	}
}

// sortedKeys returns the keys of a map in order.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

func orDash(s *string) string {
	if s == nil {
		return "-"
	}
	return *s
}

// topicText returns a topic's name, or its id if the name is unknown.
func topicText(name string, id *statefile.UUID) string {
	if name == "" && id != nil {
		return id.String()
	}
	return name
}

// clockText returns a time for a column, "-" for none.
func clockText(ms int64) string {
	if ms < 0 {
		return "-"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

const formatCSV = "csv"

func notNil[T any](list []T) []T { return append([]T{}, list...) }

func idList(ids []int32) string { return strings.Join(namesOf(ids), ",") }
