// Package paste decodes bytes that somebody has written as text, for example in a bug report. It reads plain hex,
// base64, and listings. A listing has a position at the start of each line, like the output of xxd and hexdump -C:
//
//	00000000: 0000 0000 0000 01c2 0000 0049 0000 0000  ...........I....
//	00000000  00 00 00 00 00 00 01 c2  00 00 00 49 00 00 00 00  |...........I....|
//
// The package doesn't know what the bytes mean. Many words are valid base64, so the caller must check the result.
package paste

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"github.com/kafsck/kafsck/internal/text"
)

// Notation is a way to write bytes as text. Its value fits into a sentence.
type Notation string

// The notations.
const (
	Hex     Notation = "hex"
	Listing Notation = "a hex dump"
	Base64  Notation = "base64"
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
	if beginsListing(lines[0].text) {
		data, err := decodeListing(lines)
		return Bytes{data, Listing}, err
	}
	// Hex digits are valid base64 too. But it is most unlikely that base64 begins with 16 of them, unless they are all
	// the letter A, which stands for zeros.
	const enoughBytes = 8
	data, err := decodeHex(lines)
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
	for content := range strings.Lines(all) {
		number++
		content = strings.Map(plainSpace, content)
		content = strings.TrimLeft(content, " >") // indentation, and the marks of a quoted mail
		content = strings.TrimRight(content, " ")
		if !isFraming(content) {
			lines = append(lines, line{number, content})
		}
	}
	return lines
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
