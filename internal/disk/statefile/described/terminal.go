package described

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text"
)

// This file reads saved terminal output, whichever tool printed it.

// line is a line of output without colours and without its line break.
type line struct {
	number int
	text   string
	// unterminated means that no line break follows, so the line may be cut short.
	unterminated bool
}

// redirectAdvice is the advice for output that a terminal or a person has changed.
const redirectAdvice = "redirect the whole output to a file instead of copying it from a terminal"

var errBareCR = errors.New("it ends with CR alone; convert the line ends to LF or CRLF")

var colour = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]")

// isLogged reports whether text is a message of a client's log: one of its words is a log level.
func isLogged(s string) bool {
	separatesWords := func(r rune) bool {
		return r >= utf8.RuneSelf || !isWordByte(byte(r))
	}
	for word := range strings.FieldsFuncSeq(s, separatesWords) {
		switch word {
		case "TRACE", "DEBUG", "INFO", "WARN", "ERROR":
			return true
		}
	}
	return false
}

func isWordByte(c byte) bool { return isLetter(c) || isDigit(c) || c == '_' }

// eachLine calls visit for each line that isn't blank. The text may be UTF-8 or UTF-16.
func eachLine(r io.Reader, sizeLimit limit.Limit, visit func(line) error) error {
	input := &errorTracker{Reader: text.Decode(sizeLimit.Reader(r))}
	lines := bufio.NewScanner(input)
	lines.Buffer(nil, int(limit.AnswerLine.Bytes()))
	lines.Split(afterLineBreak)
	for number := 1; lines.Scan() && input.err == nil; number++ {
		content, hasLF := strings.CutSuffix(lines.Text(), "\n")
		content, hasCR := strings.CutSuffix(content, "\r")
		content = stripFormatting(content)
		if strings.TrimSpace(content) == "" {
			continue
		}
		if err := visit(line{number: number, text: content, unterminated: !hasLF && !hasCR}); err != nil {
			return err
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return limit.Error{Limit: limit.AnswerLine}
	}
	return lines.Err()
}

// errorTracker remembers a read error, so that the line that the error cut short isn't reported as malformed.
type errorTracker struct {
	io.Reader
	err error
}

func (f *errorTracker) Read(p []byte) (int, error) {
	n, err := f.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		f.err = err
	}
	return n, err
}

// afterLineBreak is a bufio.SplitFunc that keeps the line breaks.
func afterLineBreak(data []byte, atEOF bool) (advance int, token []byte, err error) {
	if i := bytes.IndexByte(data, '\n'); i >= 0 {
		return i + 1, data[:i+1], nil
	}
	if atEOF && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}

// stripFormatting removes the colours that grep adds, and the no-break spaces that web pages make of tabs.
func stripFormatting(s string) string {
	if strings.Contains(s, "\x1b") {
		s = colour.ReplaceAllString(s, "")
	}
	return strings.ReplaceAll(s, "\u00a0", " ")
}

// withoutPrefix removes prefix from the line s, if s begins with it. The prefix is what an earlier line had before
// its content, such as "> " or "kafka-2 | ". A timestamp differs from line to line, so any digit matches any other.
func withoutPrefix(s, prefix string) string {
	if len(s) < len(prefix) {
		return s
	}
	for i := range len(prefix) {
		bothDigits := isDigit(s[i]) && isDigit(prefix[i])
		if s[i] != prefix[i] && !bothDigits {
			return s
		}
	}
	return s[len(prefix):]
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isLetter(c byte) bool { return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' }

// withLineNumber returns the refusal of a line. If that is really several lines, err only follows from joining them.
func (l line) withLineNumber(err error) error {
	if strings.Contains(strings.TrimSpace(l.text), "\r") {
		err = errBareCR
	}
	return fmt.Errorf("line %d: %w", l.number, err)
}
