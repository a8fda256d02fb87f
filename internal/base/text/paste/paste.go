package paste

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/base/text"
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
	printed := lines
	if joined, sameWidth := unwrapped(lines); joined != nil {
		// The lines could as well be broken between words. Usually, the lengths of the batches show which it was.
		for _, reading := range [][]line{joined, lines} {
			if decoded, err := decodePrinted(reading); err == nil && new(batchEnds).isAtEnd(decoded.Data, 0) {
				return decoded, nil
			}
		}
		if sameWidth {
			printed = joined
		}
	}
	if decoded, err := decodePrinted(printed); decoded.Notation != "" {
		return decoded, err
	}
	for i := range lines {
		lines[i].text = strings.TrimPrefix(lines[i].text, "b'") // as Python prints the result of hexlify and b64encode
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

// decodePrinted decodes a string or a list. For any other text, the result has no notation.
func decodePrinted(lines []line) (Bytes, error) {
	if beginsString(lines[0].beginning()) {
		data, err := decodeString(lines)
		return Bytes{data, Escaped}, err
	}
	if numbers := insideBrackets(lines); isList(numbers) {
		data, err := decodeList(numbers)
		return Bytes{data, List}, err
	}
	return Bytes{}, nil
}

// batchEnds follows the lengths of the batches in data that grows.
type batchEnds struct {
	next int64 // the position of the first batch whose length hasn't been read
}

// isAtEnd reports whether a batch ends exactly after data and some further bytes.
func (e *batchEnds) isAtEnd(data []byte, further int) bool {
	const lengthAt, afterLength = 8, 12
	for e.next+afterLength <= int64(len(data)) {
		e.next += afterLength + int64(binary.BigEndian.Uint32(data[e.next+lengthAt:]))
	}
	return e.next > 0 && e.next == int64(len(data)+further)
}

// line is a line of the text that has bytes.
type line struct {
	number int
	text   string
	// untrimmed lacks only the indentation of the first line.
	untrimmed string
}

// beginning returns as much of the line as a label and the first bytes take. A line may have millions of characters.
func (l line) beginning() string { return l.text[:min(len(l.text), 1024)] }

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

// unwrapped returns the one long line that a terminal may have wrapped, perhaps inside a number or an escape, or nil.
// All lines but the last are then equally wide, except where a space at the end was trimmed. sameWidth reports whether
// several lines are full, and none is trimmed.
func unwrapped(lines []line) (joined []line, sameWidth bool) {
	const narrowest = 40
	width := 0
	for _, l := range lines {
		width = max(width, utf8.RuneCountInString(l.untrimmed))
	}
	if width < narrowest || len(lines) == 1 {
		return nil, false
	}
	sameWidth = len(lines) > 2
	var whole strings.Builder
	for i, l := range lines {
		whole.WriteString(l.untrimmed)
		switch lacking := width - utf8.RuneCountInString(l.untrimmed); {
		case l.number != lines[0].number+i:
			return nil, false
		case lacking == 0, i == len(lines)-1:
		case lacking == 1:
			whole.WriteByte(' ')
			sameWidth = false
		default:
			return nil, false
		}
	}
	return []line{{number: lines[0].number, text: whole.String()}}, sameWidth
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
