package ui

import (
	"cmp"
	"os"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// Palette returns the colours of stdout, according to --color and NO_COLOR.
func (p *Printer) Palette() paint.Palette {
	ifAuto := p.terminal && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	return paint.Palette{Colours: p.Color.holds(ifAuto)}
}

// Paint colours a text, or returns it unchanged.
func (p *Printer) Paint(how paint.Style, s string) string { return p.Palette().Paint(how, s) }

// PaintVerdict colours the words before the colon of a summary, according to the exit code. flawless means that
// everything was checked, and that there isn't even a warning.
func (p *Printer) PaintVerdict(summary []string, flawless bool) []string {
	style := paint.BoldYellow
	switch {
	case p.outcome == outcome.Damage:
		style = paint.BoldRed
	case p.outcome == outcome.Fine && flawless:
		style = paint.Green
	}
	if verdict, rest, ok := strings.Cut(summary[0], ":"); ok {
		summary[0] = p.Paint(style, verdict) + ":" + rest
	}
	return summary
}

// PictureWidth returns how many columns a picture may use: the width of the terminal,
// or COLUMNS without one.
func (p *Printer) PictureWidth() int {
	columns, _ := strconv.Atoi(os.Getenv("COLUMNS"))
	return min(max(cmp.Or(p.width, max(columns, 0), 80), 40), 160)
}
