package schemas

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

// This file converts Protobuf messages to JSON. The libraries dynamicpb and protojson define that JSON, but
// they have no limit on memory, don't say where the data is wrong, and are slow. So this file reads every
// message itself with protowire, which finds the faults and gives the same JSON for an ordinary message.
// It uses the libraries only for what is rare: a FieldMask, and a message in which a later value of a field
// replaces an earlier one.
//
// A writer reads the Protobuf bytes in w.data, and appends their JSON to w.out. A protoMessage describes a message type
// of the schema, and a protoField one of its fields.

const (
	maxDynamic = 256 << 10 // larger messages keep their plain fields: dynamicpb needs hundreds of times their size
	maxSpans   = 1 << 20   // decoding fails if more values wait to be written
)

// protobufState is the part of a writer for Protobuf.
type protobufState struct {
	schema      *protoSchema
	spans       []span // of all messages that are open
	inRewritten bool   // the current message, or one around it, will be written again by dynamicpb
	inAny       bool   // it is inside an Any, where required fields may be missing
	packedAnys  int    // how many Any values couldn't be unpacked
	discarded   int    // bytes of JSON that were written for their contents before that was clear
}

// span is one value on the wire: a number, or the bytes from start to end.
type span struct {
	field      int32 // the index in the message's fields, not the field number
	packed     bool  // the bytes hold several numbers of a repeated field
	start, end int32
	number     uint64
}

// decode writes a record's message, and returns the name of its type. indexes is the path to that type in the
// schema, from the record's Schema Registry prefix.
func (s *protoSchema) decode(w *writer, indexes []int64) (string, *Error) {
	m := messageAt(s.top, indexes)
	if m == nil {
		return "", w.fail("the schema has no message with the indexes %v", indexes)
	}
	return m.name, s.write(w, m, w.rest())
}

// rest returns the bytes from the readPosition on.
func (w *writer) rest() span { return span{start: int32(w.readPosition), end: int32(len(w.data))} }

// write writes the outermost message of a key or value.
func (s *protoSchema) write(w *writer, m *protoMessage, whole span) *Error {
	w.protobuf = protobufState{schema: s, spans: w.protobuf.spans[:0]}
	return w.message(m, whole)
}

// message writes the message that is in the bytes of whole.
func (w *writer) message(m *protoMessage, whole span) *Error {
	p := &w.protobuf
	outerSpans := len(p.spans)
	spans, replaced, err := w.split(m, whole)
	needsLibraries := replaced || m.form == asFieldMask
	switch {
	case err != nil:
	case needsLibraries && !p.inRewritten && whole.end-whole.start <= maxDynamic:
		err = w.withLibraries(m, spans, whole)
	default:
		err = w.inItsForm(m, spans)
	}
	p.spans = p.spans[:outerSpans]
	return err
}

// withLibraries first writes a message without the libraries, which checks it against the limits. It then replaces
// that text with their JSON, which includes all nested messages.
func (w *writer) withLibraries(m *protoMessage, spans []span, whole span) *Error {
	p := &w.protobuf
	start, packedAnys := len(w.out), p.packedAnys
	p.inRewritten = true
	err := w.inItsForm(m, spans)
	p.inRewritten = false
	if isChecked := err == nil && p.packedAnys == packedAnys; isChecked {
		w.rewrite(m, w.data[whole.start:whole.end], start)
	}
	return err
}

// rewrite replaces the text from start on with the JSON that protojson gives for the message, unless that fails.
func (w *writer) rewrite(m *protoMessage, data []byte, start int) {
	defer func() { _ = recover() }() // protojson can panic if a schema has its own definition of a well-known type
	value := dynamicpb.NewMessage(m.descriptor)
	if (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(data, value) != nil {
		return
	}
	options := protojson.MarshalOptions{AllowPartial: true, UseProtoNames: true, EmitDefaultValues: true, Resolver: w.protobuf.schema.types}
	text, err := options.Marshal(value)
	var compact bytes.Buffer
	// unpack relies on an object for an ordinary message, which protojson may take for a well-known type of its name.
	if err == nil && json.Compact(&compact, text) == nil && (m.form != asFields || text[0] == '{') {
		w.out = append(w.out[:start], compact.Bytes()...)
	}
}

// split returns the values of a message's known fields in the order of the schema, and whether one may replace another.
// It skips unknown fields, and notes them in w.hasExtraBytes.
func (w *writer) split(m *protoMessage, whole span) (spans []span, replaced bool, err *Error) {
	p := &w.protobuf
	first, oneofs, sorted := len(p.spans), uint64(0), true
	for w.readPosition = int(whole.start); w.readPosition < int(whole.end); {
		number, wire, n := protowire.ConsumeTag(w.data[w.readPosition:whole.end])
		if n < 0 || number > protowire.MaxValidNumber {
			return nil, false, w.fail("a field's tag is malformed")
		}
		w.readPosition += n
		s, err := w.wireValue(number, wire, whole.end)
		i, known := slices.BinarySearch(m.numbers, number)
		if !known {
			w.hasExtraBytes = true
			if err != nil {
				return nil, false, err
			}
			continue
		}
		f := m.byNumber[i]
		s.field, s.packed = int32(f.index), wire != f.wire
		mayBePacked := wire == protowire.BytesType && f.list && f.message == nil
		switch {
		case err != nil:
			return nil, false, err.in(f.name) // adds the field to the path that the error reports
		case s.packed && !mayBePacked:
			w.hasExtraBytes = true // a value of another wire type is an unknown field
			continue
		case len(p.spans) == maxSpans:
			return nil, false, w.fail("it exceeds kafsck's limit of %d values", maxSpans)
		}
		// A second field of the same oneof replaces the first. Those fields share one bit in f.oneof; others have 0.
		replaced = replaced || oneofs&f.oneof != 0
		oneofs |= f.oneof
		sorted = sorted && (len(p.spans) == first || p.spans[len(p.spans)-1].field <= s.field)
		p.spans = append(p.spans, s)
	}
	spans = p.spans[first:]
	if !sorted {
		slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(a.field, b.field) })
	}
	for i := 1; i < len(spans) && !replaced; i++ {
		f := &m.fields[spans[i].field]
		replaced = spans[i].field == spans[i-1].field && !f.list && !f.isMap
	}
	return spans, replaced, nil
}

// wireValue reads one value of a wire type.
func (w *writer) wireValue(number protowire.Number, wire protowire.Type, end int32) (s span, err *Error) {
	b, n := w.data[w.readPosition:end], 0
	var content []byte
	switch wire {
	case protowire.VarintType:
		s.number, n = protowire.ConsumeVarint(b)
	case protowire.Fixed64Type:
		s.number, n = protowire.ConsumeFixed64(b)
	case protowire.Fixed32Type:
		var bits uint32
		bits, n = protowire.ConsumeFixed32(b)
		s.number = uint64(bits)
	case protowire.BytesType:
		content, n = protowire.ConsumeBytes(b)
		s.start = int32(w.readPosition + n - len(content))
	case protowire.StartGroupType:
		content, n = protowire.ConsumeGroup(number, b)
		s.start = int32(w.readPosition)
	default:
		return s, w.fail("no value has the wire type %d", wire)
	}
	if n < 0 {
		return s, w.fail("the value is cut short or malformed")
	}
	w.readPosition += n
	s.end = s.start + int32(len(content))
	return s, nil
}

// fields writes a message as an object. A field that is absent has its default,
// unless the schema distinguishes an absent field from its default.
func (w *writer) fields(m *protoMessage, spans []span) *Error {
	if err := w.open('{'); err != nil {
		return err
	}
	for i := range m.fields {
		f, n := &m.fields[i], 0
		for n < len(spans) && int(spans[n].field) == i {
			n++
		}
		// dynamicpb merges the values of a message field that occurs twice, so the other one may have the required field.
		if n == 0 && f.required && !w.protobuf.inRewritten && !w.protobuf.inAny {
			return w.fail("the required field is missing").in(f.name)
		}
		if n == 0 && f.optional {
			continue
		}
		if err := w.field(f, spans[:n]); err != nil {
			return err.in(f.name)
		}
		spans = spans[n:]
	}
	w.close('}')
	return nil
}

// field writes the name and the value of a field, and a comma after it (w.next). w.close removes the last comma.
func (w *writer) field(f *protoField, spans []span) *Error {
	for ; len(spans) > 1 && !f.list && !f.isMap; spans = spans[1:] {
		if err := w.field(f, spans[:1]); err != nil { // in JSON too, the last value of a name counts
			return err
		}
	}
	w.literal(f.label)
	if err := w.fieldValue(f, spans); err != nil {
		return err
	}
	return w.next()
}

// fieldValue writes a list, a map, a single value, or the default if spans is empty.
func (w *writer) fieldValue(f *protoField, spans []span) *Error {
	switch {
	case f.list:
		return w.collection(f, spans, '[', ']')
	case f.isMap:
		return w.collection(f, spans, '{', '}')
	case len(spans) == 0:
		var zeroValue span
		return w.value(f, zeroValue)
	}
	return w.value(f, spans[0])
}

func (w *writer) collection(f *protoField, spans []span, opening, closing byte) *Error {
	err := w.open(opening)
	for i := 0; err == nil && i < len(spans); i++ {
		switch s := spans[i]; {
		case f.isMap:
			err = w.entry(f.message, s)
		case s.packed:
			if err := w.packed(f, s); err != nil {
				return err
			}
		default:
			err = w.item(f, s)
		}
		if err != nil {
			return err.inItem(i)
		}
	}
	w.close(closing)
	return err
}

func (w *writer) packed(f *protoField, whole span) (err *Error) {
	const noFieldNumber = 0 // only a group needs one
	for w.readPosition = int(whole.start); err == nil && w.readPosition < int(whole.end); {
		var s span
		if s, err = w.wireValue(noFieldNumber, f.wire, whole.end); err == nil {
			err = w.item(f, s)
		}
	}
	return err
}

// entry writes the key and the value of a map's entry.
func (w *writer) entry(m *protoMessage, whole span) *Error {
	spans, _, err := w.split(m, whole)
	var pair [2]span
	keyPosition := len(w.out)
	outerSpans := len(w.protobuf.spans) - len(spans)
	for i, s := range spans {
		if err == nil && i > 0 && spans[i-1].field == s.field { // a value that a later one replaces must be valid too
			err = w.value(&m.fields[s.field], pair[s.field])
			w.out = w.out[:keyPosition]
		}
		pair[s.field] = s
	}
	w.protobuf.spans = w.protobuf.spans[:outerSpans]
	if err == nil {
		err = w.value(&m.fields[0], pair[0])
	}
	if err != nil {
		return err
	}
	if w.out[keyPosition] != '"' { // a JSON key must be a string, even if the map's key is a number
		w.out = append(slices.Insert(w.out, keyPosition, '"'), '"')
	}
	w.literal(":")
	return w.item(&m.fields[1], pair[1])
}

func (w *writer) item(f *protoField, s span) *Error {
	if err := w.value(f, s); err != nil {
		return err
	}
	return w.next() // appends a comma, and checks the size limit of the JSON
}
