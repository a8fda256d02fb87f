package ui

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
)

func TestEveryTableAlignsWideCharacters(t *testing.T) {
	header := []string{"name", "city", "last"}
	for name, draw := range map[string]func(p *Printer, rows [][]string){
		"Table":        func(p *Printer, rows [][]string) { p.Table(header, rows) },
		"Columns":      func(p *Printer, rows [][]string) { p.Columns("", header, rows) },
		"WrappedTable": func(p *Printer, rows [][]string) { p.Lines(slices.Concat(WrappedTable(header, rows, 80)...)...) },
	} {
		var out strings.Builder
		p := New(&out, io.Discard, Options{})
		draw(p, [][]string{{"倉庫から", "東京都", "last"}, {"e\u0301", "Kyoto", "last"}})
		p.Flush()
		var columns []int
		for line := range strings.Lines(out.String()) {
			if before, _, ok := strings.Cut(line, "last"); ok {
				columns = append(columns, text.Width(before))
			}
		}
		if len(columns) != 3 || slices.Min(columns) != slices.Max(columns) {
			t.Errorf("%s:\n%s", name, &out)
		}
	}
}
