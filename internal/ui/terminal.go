package ui

import (
	"fmt"
	"io"
	"unicode/utf8"
)

// terminalWriter writes to a terminal, and replaces the characters that a terminal would act on by \uXXXX. This is
// needed for JSON, which allows them unescaped in strings, and in which \uXXXX means the same character. In the other
// output formats, text is already quoted when it gets here.
type terminalWriter struct {
	w    io.Writer
	rest []byte // the beginning of an incomplete rune
	out  []byte // a buffer that is reused
}

func (t *terminalWriter) Write(b []byte) (int, error) {
	data := append(t.rest, b...)
	t.out = t.out[:0]
	for len(data) > 0 && utf8.FullRune(data) {
		r, n := utf8.DecodeRune(data)
		if actsOnTerminal(r) {
			t.out = fmt.Appendf(t.out, `\u%04x`, r)
		} else {
			t.out = append(t.out, data[:n]...)
		}
		data = data[n:]
	}
	t.rest = append([]byte(nil), data...)
	if _, err := t.w.Write(t.out); err != nil {
		return 0, err
	}
	return len(b), nil
}

func actsOnTerminal(r rune) bool {
	switch {
	case 0x7f <= r && r <= 0x9f, // DEL and the C1 controls; U+009B begins a sequence as ESC [ does
		r == 0x61c, r == 0x200e, r == 0x200f, // marks of the text direction
		0x2028 <= r && r <= 0x202e, // line and paragraph separators, and embeddings and overrides of the direction
		0x2066 <= r && r <= 0x2069: // isolates of the direction
		return true
	}
	return false
}
