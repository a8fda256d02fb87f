package triage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io"
	"iter"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

// baselineText gives a JSON decoder one line of a baseline at a time, so that an error can name its line. An object may
// have several lines, as after jq has indented it.
type baselineText struct {
	lines      limit.Lines
	number     int    // of the current line
	rest       []byte // of the current line
	objectSize int64  // the bytes of all lines since the last object
	err        error  // why no more lines can be read
}

func newBaselineText(r io.Reader) *baselineText {
	return &baselineText{lines: limit.BaselineObject.Lines(r)}
}

func (t *baselineText) Read(p []byte) (int, error) {
	for len(t.rest) == 0 && t.err == nil {
		t.nextLine()
	}
	if t.err != nil {
		return 0, t.err
	}
	n := copy(p, t.rest)
	t.rest = t.rest[n:]
	return n, nil
}

func (t *baselineText) nextLine() {
	if !t.lines.Scan() {
		t.err = cmp.Or(t.lines.Err(), io.EOF)
		if t.failure() != nil {
			t.number++
		}
		return
	}
	t.number++
	line := bytes.Trim(t.lines.Bytes(), " \t\r\ufeff") // each of several joined files may have a byte order mark
	if len(line) > 0 {
		t.objectSize += int64(len(line))
		t.err = limit.BaselineObject.Check(t.objectSize)
		t.rest = append(bytes.Clone(line), '\n')
	}
}

// objects yields the objects of the text, also from inside arrays such as jq --slurp makes. It ends after an error.
func (t *baselineText) objects() iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		decoder := jsontext.NewDecoder(t, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
		inArray := false
		for {
			var l line
			var err error
			next := decoder.PeekKind()
			isBracket := next == '[' && !inArray || next == ']' && inArray
			if isBracket {
				_, err = decoder.ReadToken()
				inArray = !inArray
			} else {
				l, err = nextObject(decoder)
			}
			switch isEnd := errors.Is(err, io.EOF); {
			case isEnd && inArray:
				yield(l, io.ErrUnexpectedEOF)
				return
			case isEnd:
				return
			case isBracket && err == nil:
			case !yield(l, err) || err != nil:
				return
			}
			t.objectSize = 0 // the limit applies to one object at a time
		}
	}
}

func nextObject(decoder *jsontext.Decoder) (l line, err error) {
	value, err := decoder.ReadValue()
	if err != nil {
		return l, err
	}
	fields := json.NewDecoder(bytes.NewReader(value))
	fields.UseNumber()
	err = fields.Decode(&l)
	return l, err
}

// failure returns why the text couldn't be read to its end, or nil.
func (t *baselineText) failure() error {
	if errors.Is(t.err, io.EOF) {
		return nil
	}
	return t.err
}
