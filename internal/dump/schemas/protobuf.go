package schemas

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// This file converts Protobuf messages to JSON. The libraries dynamicpb and protojson define that JSON, but
// they have no limit on memory, don't say where the data is wrong, and are slow. So this file reads every
// message itself with protowire, which finds the faults and gives the same JSON for an ordinary message.
// It uses the libraries only for well-known types, and for messages in which a later value of a field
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
	unpacked    int    // bytes of JSON that the libraries will write for the contents of Any values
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
	m := s.choose(indexes)
	if m == nil {
		return "", w.fail("the schema has no message with the indexes %v", indexes)
	}
	return m.name, s.write(w, m, span{start: int32(w.readPosition), end: int32(len(w.data))})
}

// write writes the outermost message of a key or value.
func (s *protoSchema) write(w *writer, m *protoMessage, whole span) *Error {
	w.protobuf = protobufState{schema: s, spans: w.protobuf.spans[:0]}
	return w.message(m, whole)
}

// message writes the message that is in the bytes of whole. It first writes the plain fields, which also checks them.
// If the message needs the libraries, their JSON then replaces that text. Of nested messages that need them, only the
// outermost is rewritten, because its JSON includes the others.
func (w *writer) message(m *protoMessage, whole span) *Error {
	p := &w.protobuf
	start := len(w.out)
	outerSpans := len(p.spans)
	outerIsRewritten := p.inRewritten
	defer func() {
		p.spans = p.spans[:outerSpans]
		p.inRewritten = outerIsRewritten
	}()
	spans, replaced, err := w.split(m, whole)
	if err != nil {
		return err
	}
	// Timestamps are so common that they are written without the libraries where possible.
	if m.name == "google.protobuf.Timestamp" {
		if written := w.timestamp(spans); written {
			return nil
		}
	}
	needsLibraries := replaced || m.wellKnown
	isRewritten := needsLibraries && whole.end-whole.start <= maxDynamic
	p.inRewritten = outerIsRewritten || isRewritten
	if isRewritten && m.name == "google.protobuf.Any" {
		if err := w.tryAny(spans, outerIsRewritten); err != nil && outerIsRewritten {
			return err
		} else if err != nil {
			isRewritten = false // the content is invalid or too large, so write only the Any's plain fields
		}
	}
	if err := w.fields(m, spans); err != nil {
		return err
	}
	if isRewritten && !outerIsRewritten {
		w.rewrite(m, w.data[whole.start:whole.end], start)
	}
	return nil
}

// tryAny checks that the content of an Any is within the limits before protojson unpacks it. To do so, it writes the
// content, and discards the text again. With outerIsRewritten, that text counts toward the limit of the outer message.
func (w *writer) tryAny(spans []span, outerIsRewritten bool) *Error {
	var last [2]span // type_url and value
	for _, s := range spans {
		last[s.field%2] = s // a schema may have its own definition of Any, with more than two fields
	}
	url := w.data[last[0].start:last[0].end]
	m := w.protobuf.schema.messages[protoreflect.FullName(url[bytes.LastIndexByte(url, '/')+1:])]
	if m == nil {
		return nil
	}
	start, depth := len(w.out), w.depth
	err := w.open('[') // the Any counts as a level of nesting
	if err == nil {
		err = w.message(m, last[1])
	}
	if outerIsRewritten {
		w.protobuf.unpacked += len(w.out) - start
	}
	w.out, w.depth = w.out[:start], depth
	if err == nil && w.protobuf.unpacked > maxText {
		return w.tooLong()
	}
	return err
}

// rewrite replaces the text from start on with the JSON that protojson gives for the message. If
// protojson fails, as for an Any of an unknown type, the text with the message's plain fields stays.
func (w *writer) rewrite(m *protoMessage, data []byte, start int) {
	defer func() { _ = recover() }() // protojson can panic if a schema has its own definition of a well-known type
	value := dynamicpb.NewMessage(m.descriptor)
	if proto.Unmarshal(data, value) != nil {
		return
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true, Resolver: w.protobuf.schema.types}.Marshal(value)
	var compact bytes.Buffer
	if err == nil && json.Compact(&compact, text) == nil {
		w.out = append(w.out[:start], compact.Bytes()...)
	}
}

// split returns the values of a message's known fields in the order of the schema, and whether one may replace another.
// It skips unknown fields, and notes them in w.hasExtraBytes: if kafsck only guessed that the data has a schema, it
// then takes the guess to be wrong, and discards the JSON.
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
		if n == 0 && f.required && !w.protobuf.inRewritten {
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
func (w *writer) field(f *protoField, spans []span) (err *Error) {
	w.literal(f.label)
	switch {
	case f.list:
		return w.collection(f, spans, '[', ']')
	case f.isMap:
		return w.collection(f, spans, '{', '}')
	case len(spans) == 0:
		var zeroValue span
		return w.item(f, zeroValue)
	}
	for err = w.item(f, spans[0]); err == nil && len(spans) > 1; spans = spans[1:] {
		w.literal(f.label) // in JSON too, the last value of a name counts
		err = w.item(f, spans[1])
	}
	return err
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
	return cmp.Or(err, w.next())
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
