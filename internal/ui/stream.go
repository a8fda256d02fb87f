package ui

import (
	"errors"
	"io"
	"os"
	"syscall"

	"golang.org/x/term"
)

// Stream is stdout or stderr. Commands finish their work on files even if nobody reads
// the output: after the first failed write the rest is dropped. Write never fails,
// so the caller checks Err at the end.
type Stream struct {
	// Lost, if it is set, is called at the first error, so that a command that only prints can stop early.
	Lost func()

	original io.Writer // the writer that NewStream was given
	w        io.Writer // original; for a terminal, wrapped so that control characters are escaped
	err      error
}

// NewStream returns a stream that writes to w.
func NewStream(w io.Writer) *Stream {
	if isTerminal(w) {
		return &Stream{original: w, w: &terminalWriter{w: w}}
	}
	return &Stream{original: w, w: w}
}

func (s *Stream) Write(b []byte) (int, error) {
	if s.err == nil && len(b) > 0 {
		if _, s.err = s.w.Write(b); s.err != nil && s.Lost != nil {
			s.Lost()
		}
	}
	return len(b), nil
}

// Unwrap returns the writer below the stream.
func (s *Stream) Unwrap() io.Writer { return s.original }

// Err returns why output was lost. A reader that went away, as head does, is not an error.
func (s *Stream) Err() error {
	if errors.Is(s.err, syscall.EPIPE) || errors.Is(s.err, io.ErrClosedPipe) {
		return nil
	}
	return s.err
}

// Screen is a writer that gets the output for a terminal of its size, without being one. It serves to draw pictures
// of the output, and to test layouts.
type Screen struct {
	io.Writer
	Columns, Rows int
}

// terminalSize returns the size of the terminal that w writes to, which is 0 if it is unknown.
func terminalSize(w io.Writer) (columns, rows int, isTerminal bool) {
	switch w := w.(type) {
	case Screen:
		return w.Columns, w.Rows, true
	case interface{ Unwrap() io.Writer }:
		return terminalSize(w.Unwrap())
	case *os.File:
		descriptor := int(w.Fd())
		columns, rows, err := term.GetSize(descriptor)
		if err != nil {
			return 0, 0, term.IsTerminal(descriptor)
		}
		return max(columns, 0), max(rows, 0), term.IsTerminal(descriptor)
	}
	return 0, 0, false
}

func isTerminal(w io.Writer) bool {
	_, _, is := terminalSize(w)
	return is
}

// TerminalWidth returns the columns of the terminal that w writes to, or 0 if w isn't a terminal.
func TerminalWidth(w io.Writer) int {
	columns, _, _ := terminalSize(w)
	return columns
}

// terminalHeight returns the rows of the terminal that w writes to, or 0 if w isn't a terminal.
func terminalHeight(w io.Writer) int {
	_, rows, _ := terminalSize(w)
	return rows
}
