package statefile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
)

// MaxTextSize is the maximum size of a text file to read.
var MaxTextSize = limit.TextFile.Bytes()

// maxWords limits the words and lines of a text file. Each takes memory, even an empty one.
const maxWords = 1 << 21

// readText reads a whole text file. Its buffer grows with the data read.
func readText(r io.ReaderAt, size int64) ([]byte, error) {
	if err := limit.TextFile.Check(size); err != nil {
		return nil, tooLarge(err)
	}
	data, err := io.ReadAll(io.NewSectionReader(r, 0, size))
	if err != nil {
		return data, &Error{Position: int64(len(data)), Kind: ErrRead, Cause: err}
	}
	words := 0
	for _, separator := range []byte(" \t\n\v\f\r,") {
		words += bytes.Count(data, []byte{separator})
	}
	if words > maxWords {
		return nil, tooLarge(fmt.Errorf("exceeds kafsck's limit of %d words and lines", maxWords))
	}
	return data, nil
}

func tooLarge(cause error) *Error { return &Error{Position: -1, Kind: ErrTooLarge, Cause: cause} }

// line is one line of a text file without its terminator.
type line struct {
	text     string
	number   int
	position int64
}

// splitLines splits text like Java's BufferedReader.readLine: a line ends with \n,
// \r or \r\n, and a terminator at the end of the file begins no further line.
func splitLines(data []byte) []line {
	var lines []line
	start := 0
	add := func(end int) {
		lines = append(lines, line{text: string(data[start:end]), number: len(lines) + 1, position: int64(start)})
	}
	for i := 0; i < len(data); i++ {
		if data[i] != '\n' && data[i] != '\r' {
			continue
		}
		add(i)
		if data[i] == '\r' && i+1 < len(data) && data[i+1] == '\n' {
			i++
		}
		start = i + 1
	}
	if start < len(data) {
		add(len(data))
	}
	return lines
}

// checkUTF8 finds the first invalid byte in UTF-8. Kafka reads these files with a
// strict decoder, which throws before any line of its buffer is parsed. So this
// fault is reported before all others.
func checkUTF8(data []byte) *Error {
	if utf8.Valid(data) {
		return nil
	}
	position, number := 0, 1
	for position < len(data) {
		r, n := utf8.DecodeRune(data[position:])
		if r == utf8.RuneError && n <= 1 {
			break
		}
		if r == '\n' || r == '\r' && (position+1 == len(data) || data[position+1] != '\n') {
			number++
		}
		position += n
	}
	return &Error{
		Line: number, Position: int64(position), Kind: ErrMalformed,
		Cause:  errors.New("the text is not valid UTF-8"),
		broker: javaException("MalformedInputException", ""),
	}
}

// isJavaSpace reports whether r matches \s in a Java regular expression.
func isJavaSpace(r rune) bool {
	return r == ' ' || r >= '\t' && r <= '\r'
}

// isNot returns the error for a part of a file that has the wrong form. It never quotes that text, because a crash or a
// file system repair can leave a piece of a record in any file. For the same reason, Kafka's messages have … in its place.
func isNot(part, form, text string) error {
	if len(text) > 1 && strings.Trim(text, "\x00") == "" { // a crash often leaves a file of zeros
		return fmt.Errorf("%s is not %s: it has %d zero bytes", part, form, len(text))
	}
	return fmt.Errorf("%s is not %s", part, form)
}

// shownVersion formats an unknown version, unless it is too far from the known ones to come from Kafka.
func shownVersion(version int64) string {
	if version < -9 || version > 9 {
		return spelled.LeftOut
	}
	return strconv.FormatInt(version, 10)
}

// maxSnapshotSize is the size of the largest producer snapshot that a broker can load, because it reads the file
// into one Java array.
const maxSnapshotSize = math.MaxInt32
