package ui

import (
	"cmp"
	"os"
	"strconv"

	"github.com/kafsck/kafsck/internal/ui/paint"
)

// palette returns the colours of stdout, according to --color and NO_COLOR.
func (p *Printer) palette() paint.Palette {
	ifAuto := p.terminal && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	return paint.Palette{Colours: p.Color.holds(ifAuto)}
}

// paint colours a text, or returns it unchanged.
func (p *Printer) paint(how paint.Style, s string) string { return p.palette().Paint(how, s) }

// pictureWidth returns how many columns a picture may use: the width of the terminal,
// or COLUMNS without one.
func (p *Printer) pictureWidth() int {
	columns, _ := strconv.Atoi(os.Getenv("COLUMNS"))
	return min(max(cmp.Or(p.width, max(columns, 0), 80), 40), 160)
}
