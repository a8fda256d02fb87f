package schemas

import (
	"encoding/binary"
	"math"
	"strconv"
)

// avroWriters convert a value of each Avro type to JSON. The Avro library is only used to parse the schema.
// Its decoder would build the whole record in memory before a limit could apply, wouldn't say at which byte
// it failed, and is much slower.
//
// The members of an avroType are its fields, branches or symbols, or the one type of an array's or map's items. A
// member's label is its ready-made JSON: a quoted symbol, or a field's quoted name with the colon. A type's write
// function is its entry in this map.
var avroWriters = map[string]func(*writer, *avroType) *Error{
	"null":    func(w *writer, _ *avroType) *Error { w.literal("null"); return nil },
	"boolean": (*writer).avroBoolean,
	"int":     (*writer).avroInteger,
	"long":    (*writer).avroInteger,
	"float":   func(w *writer, _ *avroType) *Error { return w.avroFloat(32) },
	"double":  func(w *writer, _ *avroType) *Error { return w.avroFloat(64) },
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

// decode reads one Avro value from w.data, and appends its JSON to w.out. It ignores the message indexes, which only
// Protobuf has. It returns the name of the type.
func (t *avroType) decode(w *writer, _ []int64) (string, *Error) {
	if t.name == "bytes" { // Confluent's serializer writes these without a length
		return t.name, w.logicalBytes(w.data[w.readPosition:], t.logical)
	}
	err := t.write(w, t)
	w.hasExtraBytes = w.readPosition < len(w.data)
	return t.name, err
}

// take reads n bytes.
func (w *writer) take(n int) ([]byte, *Error) {
	if n > len(w.data)-w.readPosition {
		return nil, w.fail("the data ends too early")
	}
	w.readPosition += n
	return w.data[w.readPosition-n : w.readPosition], nil
}

// long reads a zigzag varint.
func (w *writer) long() (int64, *Error) {
	u, n := binary.Uvarint(w.data[w.readPosition:])
	if n == 0 {
		return 0, w.fail("the data ends too early")
	} else if n < 0 {
		return 0, w.fail("the number has more than 64 bits")
	}
	w.readPosition += n
	return int64(u>>1) ^ -int64(u&1), nil
}

// sized reads a length and that many bytes. For a wrong length it rewinds, so that the error reports the position of
// that length.
func (w *writer) sized() ([]byte, *Error) {
	start := w.readPosition
	n, err := w.long()
	if err != nil {
		return nil, err
	}
	if left := len(w.data) - w.readPosition; n < 0 || n > int64(left) {
		w.readPosition = start
		return nil, w.fail("the length is %d, and %d bytes are left", n, left)
	}
	w.readPosition += int(n)
	return w.data[w.readPosition-int(n) : w.readPosition], nil
}

// choice reads the index of a symbol or a branch.
func (w *writer) choice(t *avroType, what string) (*avroMember, *Error) {
	start := w.readPosition
	i, err := w.long()
	if err != nil {
		return nil, err
	}
	if i < 0 || i >= int64(len(t.members)) {
		w.readPosition = start
		return nil, w.fail("there is no %s %d: the schema has %d", what, i, len(t.members))
	}
	return &t.members[i], nil
}

func (w *writer) boolean() (bool, *Error) {
	b, err := w.take(1)
	if err == nil && b[0] > 1 && w.isStrict {
		w.readPosition--
		return false, w.fail("a boolean can't be %d", b[0])
	}
	return err == nil && b[0] == 1, err // as in Java, other bytes are false
}

// integer reads an int or a long.
func (w *writer) integer(t *avroType) (int64, *Error) {
	start := w.readPosition
	n, err := w.long()
	if (n != int64(int32(n)) || w.readPosition-start > binary.MaxVarintLen32) && t.name == "int" {
		w.readPosition = start
		return 0, w.fail("the number has more than 32 bits")
	}
	return n, err
}

func (w *writer) avroBoolean(*avroType) *Error {
	b, err := w.boolean()
	w.out = strconv.AppendBool(w.out, b)
	return err
}

func (w *writer) avroInteger(t *avroType) *Error {
	n, err := w.integer(t)
	w.logicalInteger(n, t.logical)
	return err
}

func (w *writer) avroFloat(bits int) *Error {
	b, err := w.take(bits / 8)
	switch len(b) {
	case 4:
		w.float(float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), bits)
	case 8:
		w.float(math.Float64frombits(binary.LittleEndian.Uint64(b)), bits)
	}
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
	b, err := w.take(t.size)
	if err != nil {
		return err
	}
	return w.logicalBytes(b, t.logical)
}

func (w *writer) avroEnum(t *avroType) *Error {
	symbol, err := w.choice(t, "enum symbol")
	if err == nil {
		w.literal(symbol.label)
	}
	return err
}

func (w *writer) avroUnion(t *avroType) *Error {
	branch, err := w.choice(t, "union branch")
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
	return w.next() // fails if the JSON is too large; appends a comma, which close drops after the last item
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
			if isMap := opening == '{'; isMap {
				if err := w.avroString(nil); err != nil { // the key; a string needs no type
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
	start := w.readPosition
	count, err := w.long()
	if err == nil && count < 0 { // a negative count means that the block's size in bytes follows
		count = -count
		_, err = w.long()
	}
	// Items such as null take no bytes, so the count may exceed the bytes left, up to the size limit of the JSON.
	if left := len(w.data) - w.readPosition; err == nil && uint64(count) > uint64(max(left, maxText)) {
		w.readPosition = start
		err = w.fail("the count is %d, and %d bytes are left", count, left)
	}
	return int(count), err
}
