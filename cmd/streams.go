package cmd

import (
	"bytes"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/kafsck/kafsck/internal/ui"
)

// Streams are the three standard streams of a command. Data goes to Out;
// notes, progress and errors go to Err.
type Streams struct {
	In  io.Reader
	Out io.Writer
	Err io.Writer
}

// fileOf returns the file that w is or wraps, if any.
func fileOf(w io.Writer) (*os.File, bool) {
	switch t := w.(type) {
	case *os.File:
		return t, true
	case *guardedWriter:
		return fileOf(t.w)
	case interface{ Unwrap() io.Writer }:
		return fileOf(t.Unwrap())
	}
	return nil, false
}

// output shows the name of an archive in place of the directory it was unpacked to.
type output struct {
	*ui.Stream
	shown [][2]string // pairs: a text, and what to write instead
	held  []byte      // the end of the last write, which may be the beginning of such a text
}

func (o *output) Write(b []byte) (int, error) {
	if len(o.shown) == 0 {
		o.write(b)
		return len(b), nil
	}
	text := append(o.held, b...)
	keep := 0
	for _, s := range o.shown {
		text = bytes.ReplaceAll(text, []byte(s[0]), []byte(s[1]))
		for n := min(len(s[0])-1, len(text)); n > keep; n-- {
			if bytes.HasSuffix(text, []byte(s[0][:n])) {
				keep = n
			}
		}
	}
	o.write(text[:len(text)-keep])
	o.held = bytes.Clone(text[len(text)-keep:])
	return len(b), nil
}

func (o *output) write(b []byte) { _, _ = o.Stream.Write(b) }

// end writes the bytes held back.
func (o *output) end() {
	o.write(o.held)
	o.held = nil
}

// isTerminal reports whether w is a terminal.
func isTerminal(w io.Writer) bool {
	f, ok := fileOf(w)
	return ok && term.IsTerminal(int(f.Fd()))
}

// terminalWidth returns the width of the terminal that w writes to, or fallback if
// it is none.
func terminalWidth(w io.Writer, fallback int) int {
	f, ok := fileOf(w)
	if !ok {
		return fallback
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil || width <= 0 {
		return fallback
	}
	return width
}
