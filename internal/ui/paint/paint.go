// Package paint colours text for a terminal.
package paint

// Style is a colour or weight of text: the numbers of an SGR sequence.
type Style string

// The styles.
const (
	Bold       Style = "1"
	Faint      Style = "2"
	Red        Style = "31"
	Green      Style = "32"
	Yellow     Style = "33"
	Gold       Style = "38;5;178"
	Blue       Style = "38;5;33"
	Grey       Style = "38;5;240"
	BoldRed    Style = "1;31"
	BoldYellow Style = "1;33"
	BoldCyan   Style = "1;36"
	BoldGold   Style = "1;38;5;220"
)

// Palette applies styles. The zero Palette has no colours, and leaves text as it is.
type Palette struct{ Colours bool }

// Paint returns a text in a style.
func (p Palette) Paint(how Style, s string) string {
	if s == "" || !p.Colours {
		return s
	}
	return "\x1b[" + string(how) + "m" + s + "\x1b[0m"
}
