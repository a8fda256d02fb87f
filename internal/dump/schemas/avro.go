package schemas

import (
	"errors"
	"strconv"

	"github.com/twmb/avro"
)

// The library decodes one primitive at a time, in the order of the schema. Given a
// whole record, it would build all of it in memory before a limit could apply, lose
// the order of fields, and not say at which byte it failed.
var (
	avroBoolean = avro.MustParse(`"boolean"`)
	avroInt     = avro.MustParse(`"int"`)
	avroLong    = avro.MustParse(`"long"`)
	avroFloat   = avro.MustParse(`"float"`)
	avroDouble  = avro.MustParse(`"double"`)
)

// avroValues receive the primitives, so that none is allocated.
type avroValues struct {
	boolean bool
	long    int64
	double  float64
}

var avroWriters = map[string]func(*writer, *avroType) *Error{
	"null":    func(w *writer, _ *avroType) *Error { w.literal("null"); return nil },
	"boolean": (*writer).avroBoolean,
	"int":     func(w *writer, t *avroType) *Error { return w.avroInteger(avroInt, t) },
	"long":    func(w *writer, t *avroType) *Error { return w.avroInteger(avroLong, t) },
	"float":   func(w *writer, _ *avroType) *Error { return w.avroFloat(avroFloat, 32) },
	"double":  func(w *writer, _ *avroType) *Error { return w.avroFloat(avroDouble, 64) },
	"string":  (*writer).avroString,
	"bytes":   (*writer).avroBytes,
	"fixed":   (*writer).avroFixed,
	"enum":    (*writer).avroEnum,
	"union":   (*writer).avroUnion,
	"record":  (*writer).avroRecord,
	"error":   (*writer).avroRecord,
	"array":   func(w *writer, t *avroType) *Error { return w.avroBlocks(t, '[', ']') },
	"map":     func(w *writer, t *avroType) *Error { return w.avroBlocks(t, '{', '}') },
}

func (t *avroType) decode(w *writer, _ []int64) (string, *Error) {
	if t.name == "bytes" { // Confluent's serializer writes these without a length
		return t.name, w.logicalBytes(w.data[w.at:], t.logical)
	}
	err := t.write(w, t)
	w.unused = w.at < len(w.data)
	return t.name, err
}

func (w *writer) primitive(s *avro.Schema, to any) *Error {
	rest, err := s.Decode(w.data[w.at:], to)
	if err == nil {
		w.at = len(w.data) - len(rest)
		return nil
	}
	if _, short := errors.AsType[*avro.ShortBufferError](err); short {
		return w.fail("the data ends too early")
	}
	return w.fail("%v", err)
}

// long reads a length, a count or an index. Nearly all of them have one byte.
func (w *writer) long() (int64, *Error) {
	if w.at < len(w.data) && w.data[w.at]&0x81 == 0 {
		w.at++
		return int64(w.data[w.at-1] >> 1), nil
	}
	err := w.primitive(avroLong, &w.avro.long)
	return w.avro.long, err
}

// sized reads a length and that many bytes.
func (w *writer) sized() ([]byte, *Error) {
	start := w.at
	n, err := w.long()
	if err != nil {
		return nil, err
	}
	if left := len(w.data) - w.at; n < 0 || n > int64(left) {
		w.at = start
		return nil, w.fail("the length is %d, and %d bytes are left", n, left)
	}
	w.at += int(n)
	return w.data[w.at-int(n) : w.at], nil
}

// choice reads the index of a symbol or a branch.
func (w *writer) choice(t *avroType, what string) (*avroMember, *Error) {
	start := w.at
	i, err := w.long()
	if err != nil {
		return nil, err
	}
	if i < 0 || i >= int64(len(t.members)) {
		w.at = start
		return nil, w.fail("there is no %s %d: the schema has %d", what, i, len(t.members))
	}
	return &t.members[i], nil
}

func (w *writer) avroBoolean(*avroType) *Error {
	err := w.primitive(avroBoolean, &w.avro.boolean)
	w.out = strconv.AppendBool(w.out, w.avro.boolean)
	return err
}

func (w *writer) avroInteger(s *avro.Schema, t *avroType) *Error {
	err := w.primitive(s, &w.avro.long)
	w.logicalInteger(w.avro.long, t.logical)
	return err
}

func (w *writer) avroFloat(s *avro.Schema, bits int) *Error {
	err := w.primitive(s, &w.avro.double)
	w.float(w.avro.double, bits)
	return err
}

func (w *writer) avroString(*avroType) *Error {
	b, err := w.sized()
	if err != nil {
		return err
	}
	return w.text(b)
}

func (w *writer) avroBytes(t *avroType) *Error {
	b, err := w.sized()
	if err != nil {
		return err
	}
	return w.logicalBytes(b, t.logical)
}

func (w *writer) avroFixed(t *avroType) *Error {
	if t.size > len(w.data)-w.at {
		return w.fail("the data ends too early")
	}
	w.at += t.size
	return w.logicalBytes(w.data[w.at-t.size:w.at], t.logical)
}

func (w *writer) avroEnum(t *avroType) *Error {
	symbol, err := w.choice(t, "symbol")
	if err == nil {
		w.literal(symbol.label)
	}
	return err
}

func (w *writer) avroUnion(t *avroType) *Error {
	branch, err := w.choice(t, "branch")
	if err != nil {
		return err
	}
	return branch.write(w, branch.avroType)
}

func (w *writer) avroRecord(t *avroType) *Error {
	if err := w.open('{'); err != nil {
		return err
	}
	for i := range t.members {
		field := &t.members[i]
		w.literal(field.label)
		if err := w.avroItem(field.avroType); err != nil {
			return err.in(field.name)
		}
	}
	w.close('}')
	return nil
}

func (w *writer) avroItem(t *avroType) *Error {
	if err := t.write(w, t); err != nil {
		return err
	}
	return w.next()
}

// avroBlocks writes an array or a map: blocks of items, up to an empty one.
func (w *writer) avroBlocks(t *avroType, opening, closing byte) *Error {
	if err := w.open(opening); err != nil {
		return err
	}
	for i := 0; ; {
		count, err := w.blockCount()
		if err != nil || count == 0 {
			w.close(closing)
			return err
		}
		for end := i + count; i < end; i++ {
			if opening == '{' {
				if err := w.avroString(nil); err != nil {
					return err.inItem(i)
				}
				w.literal(":")
			}
			if err := w.avroItem(t.members[0].avroType); err != nil {
				return err.inItem(i)
			}
		}
	}
}

func (w *writer) blockCount() (int, *Error) {
	start := w.at
	count, err := w.long()
	if err == nil && count < 0 { // the size of the block follows
		count = -count
		_, err = w.long()
	}
	if left := len(w.data) - w.at; err == nil && uint64(count) > uint64(max(left, maxText)) {
		w.at = start
		err = w.fail("the count is %d, and %d bytes are left", count, left)
	}
	return int(count), err
}
