package cmd

import (
	"io"

	"github.com/kafsck/kafsck/internal/ui"
)

// These serve explain, which doesn't use the frame.
const formatJSON, formatTable = ui.JSON, ui.Table

func (g *globalOptions) textTableJSON() (ui.Format, error) {
	return g.printing.Format, (&command{formats: commonFormats, paths: pathRules{none: true}}).checkRequest(&request{format: g.printing.Format})
}

func (g *globalOptions) writeTable(w io.Writer, header []string, rows [][]string) error {
	p := ui.New(w, io.Discard, ui.Options{})
	p.Table(header, rows)
	p.Flush()
	return p.Err()
}
