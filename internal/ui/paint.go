package ui

import (
	"cmp"
	"os"
	"strconv"
)

// style is a colour or weight of text on a terminal: the numbers of an SGR sequence.
type style string

const (
	bold     style = "1"
	faint    style = "2"
	red      style = "31"
	green    style = "32"
	yellow   style = "33"
	gold     style = "38;5;178"
	blue     style = "38;5;33"    // entries that a search compared
	grey     style = "38;5;240"   // cells that were not read
	boldGold style = "1;38;5;220" // the result of a lookup
)

// coloured reports whether stdout gets colours, according to --color and NO_COLOR.
func (p *Printer) coloured() bool {
	ifAuto := p.terminal && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	return p.Color.holds(ifAuto)
}

// paint colours a text, or returns it unchanged.
func (p *Printer) paint(how style, s string) string {
	if s == "" || !p.coloured() {
		return s
	}
	return "\x1b[" + string(how) + "m" + s + "\x1b[0m"
}

// pictureWidth returns how many columns a picture may use: the width of the terminal,
// or COLUMNS without one.
func (p *Printer) pictureWidth() int {
	columns, _ := strconv.Atoi(os.Getenv("COLUMNS"))
	return min(max(cmp.Or(p.width, max(columns, 0), 80), 40), 160)
}
