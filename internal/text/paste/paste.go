// Package paste decodes a log that somebody has written as text, for example in a bug report. It reads plain hex,
// base64, lists of numbers, strings with escapes, and listings. A listing has a position at the start of each line, like
// the output of xxd, hexdump -C and Netty:
//
//	00000000: 0000 0000 0000 01c2 0000 0049 0000 0000  ...........I....
//	00000000  00 00 00 00 00 00 01 c2  00 00 00 49 00 00 00 00  |...........I....|
//	|00000000| 00 00 00 00 00 00 01 c2 00 00 00 49 00 00 00 00 |...........I....|
//
// The package only knows that a batch begins with an offset, whose first bytes are zeros, and a length. Many words are
// valid base64, so the caller must check the result.
package paste

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/text"
)

// Notation is a way to write bytes as text. Its value fits into a sentence.
type Notation string

// The notations.
const (
	Hex     Notation = "hex"
	Listing Notation = "a hex dump"
	Base64  Notation = "base64"
	List    Notation = "a list of numbers"
	Escaped Notation = "a string with escapes"
)

// MaxSize limits both the text and the decoded bytes, because they are held in memory.
const MaxSize = 64 << 20

// ErrTooLarge means that the text or its bytes exceed MaxSize.
var ErrTooLarge = fmt.Errorf("it has more than %d MiB", MaxSize>>20)

// Bytes is the result of decoding a text.
type Bytes struct {
	Data     []byte
	Notation Notation
}

// LineError says at which line the decoding stopped.
type LineError struct {
	Line int // the first is 1
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }

// Unwrap returns the cause.
func (e *LineError) Unwrap() error { return e.Err }

// Decode returns the bytes that a text stands for. With an error, it returns the bytes before the fault.
//
// The beginning of the text decides its notation, so that a typing error further down is reported as such.
func Decode(saved []byte) (Bytes, error) {
	if len(saved) > MaxSize {
		return Bytes{}, ErrTooLarge
	}
	lines := linesOf(saved)
	if len(lines) == 0 {
		return Bytes{}, errors.New("it has no bytes")
	}
	if rows := listingIn(lines); rows != nil {
		data, err := decodeListing(rows)
		return Bytes{data, Listing}, err
	}
	joined := unwrapped(lines)
	if beginsString(joined[0].text) {
		data, err := decodeString(joined)
		return Bytes{data, Escaped}, err
	}
	if numbers := insideBrackets(joined); isList(numbers) {
		data, err := decodeList(numbers)
		return Bytes{data, List}, err
	}
	// Hex digits are valid base64 too. But it is most unlikely that base64 begins with 16 of them, unless they are all
	// the letter A, which stands for zeros.
	const enoughBytes = 8
	data, err := decodeHex(insideBrackets(lines))
	if len(data) >= enoughBytes && data[0] != 0xaa {
		return Bytes{data, Hex}, err
	}
	data, err = decodeBase64(lines)
	return Bytes{data, Base64}, err
}

// line is a line of the text that has bytes.
type line struct {
	number int
	text   string
	// untrimmed lacks only the indentation of the first line.
	untrimmed string
}

func (l line) errorf(format string, args ...any) error {
	return &LineError{Line: l.number, Err: fmt.Errorf(format, args...)}
}

// colourCode matches what xxd -R and terminals add to colour the bytes.
var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")

// linesOf splits a text into lines, and removes what editors, mail programs and web pages add.
func linesOf(saved []byte) (lines []line) {
	decoded, _ := io.ReadAll(text.Decode(bytes.NewReader(saved))) // reading from memory can't fail
	all := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(decoded))
	all = colourCode.ReplaceAllString(all, "")
	number := 0
	margin := ""
	for untrimmed := range strings.Lines(all) {
		number++
		untrimmed = strings.Map(plainSpace, strings.TrimSuffix(untrimmed, "\n"))
		content := strings.TrimLeft(untrimmed, " >") // indentation, and the marks of a quoted mail
		if len(lines) == 0 {
			margin = strings.TrimSuffix(untrimmed, content)
		}
		if content = strings.TrimRight(content, " "); !isFraming(content) {
			lines = append(lines, line{number, content, strings.TrimPrefix(untrimmed, margin)})
		}
	}
	return lines
}

// unwrapped joins the lines if a terminal has wrapped one long line, perhaps inside a number or an escape. All lines but
// the last then have the same width.
func unwrapped(lines []line) []line {
	const narrowest = 40
	width := utf8.RuneCountInString(lines[0].untrimmed)
	if len(lines) < 3 || width < narrowest {
		return lines
	}
	var whole strings.Builder
	for i, l := range lines {
		isFull := utf8.RuneCountInString(l.untrimmed) == width
		if l.number != lines[0].number+i || !isFull && i < len(lines)-1 {
			return lines
		}
		whole.WriteString(l.untrimmed)
	}
	return []line{{number: lines[0].number, text: whole.String()}}
}

// splitAt returns the words between any of the separators.
func splitAt(s, separators string) []string {
	return strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

// plainSpace replaces tabs and no-break spaces by a space, and drops invisible characters.
func plainSpace(r rune) rune {
	const endOfFileInDOS = '\x1a'
	switch {
	case unicode.IsSpace(r):
		return ' '
	case r == endOfFileInDOS, r > unicode.MaxASCII && unicode.Is(unicode.Cf, r):
		return -1
	}
	return r
}

// isFraming reports whether a line is one that often surrounds pasted bytes: an empty line, a code fence of Markdown,
// a comment, or the shell command that printed the bytes.
func isFraming(line string) bool {
	// A line of base64 may begin with two slashes, but has no space after them.
	for _, start := range []string{"```", "~~~", "#", "// ", "$ "} {
		if strings.HasPrefix(line, start) {
			return true
		}
	}
	return line == ""
}
