package schemas

import (
	"bytes"
	"slices"
	"strconv"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// This file writes Protobuf's well-known types, which have a JSON form of their own.

// jsonForm says how a message is written.
type jsonForm uint8

const (
	asFields jsonForm = iota // an object with its fields, as for any ordinary message
	asTimestamp
	asDuration
	asWrapped // the value of its only field
	asOneof   // the value of the one field that is set
	asAny
	asFieldMask // rare enough to be left to the libraries
)

// wellKnownForms has the form of each type whose standard definition is in one of these files. Struct and ListValue wrap
// a map and a list.
var wellKnownForms = map[protoreflect.FileDescriptor]jsonForm{
	timestamppb.File_google_protobuf_timestamp_proto:  asTimestamp,
	durationpb.File_google_protobuf_duration_proto:    asDuration,
	wrapperspb.File_google_protobuf_wrappers_proto:    asWrapped,
	structpb.File_google_protobuf_struct_proto:        asWrapped,
	anypb.File_google_protobuf_any_proto:              asAny,
	fieldmaskpb.File_google_protobuf_field_mask_proto: asFieldMask,
	emptypb.File_google_protobuf_empty_proto:          asFields,
}

// formOf returns the form of a message. A schema may have its own copy of a well-known type, which only gets the
// special form if it has the standard fields.
func formOf(d protoreflect.MessageDescriptor) jsonForm {
	if d.FullName().Parent() != "google.protobuf" {
		return asFields
	}
	for file, form := range wellKnownForms {
		switch standard := file.Messages().ByName(d.Name()); {
		case standard == nil || !haveSameFields(d.Fields(), standard.Fields()):
		case standard.Oneofs().Len() > 0: // Value, the only type with another form than the rest of its file
			return asOneof
		default:
			return form
		}
	}
	return asFields
}

func haveSameFields(a, b protoreflect.FieldDescriptors) bool {
	isSame := a.Len() == b.Len()
	for i := 0; isSame && i < a.Len(); i++ {
		x, y := a.Get(i), b.Get(i)
		isSame = x.Number() == y.Number() && x.Kind() == y.Kind() && x.IsList() == y.IsList() && x.IsMap() == y.IsMap() &&
			(x.Message() == nil || x.Message().FullName() == y.Message().FullName())
	}
	return isSame
}

// wellKnownMessages are for an Any that holds such a type, although its schema doesn't import it.
var wellKnownMessages = sync.OnceValue(func() map[protoreflect.FullName]*protoMessage {
	s := newProtoSchema()
	for file := range wellKnownForms {
		s.cacheMessages(file.Messages())
	}
	return s.messages
})

// inItsForm writes a message from the values of its fields. If they are out of range for the form of a well-known type,
// it writes them like those of an ordinary message.
func (w *writer) inItsForm(m *protoMessage, spans []span) *Error {
	switch m.form {
	case asTimestamp:
		if w.timestamp(lastOfTwoFields(spans)) {
			return nil
		}
	case asDuration:
		if w.duration(lastOfTwoFields(spans)) {
			return nil
		}
	case asWrapped:
		if f := &m.fields[0]; f.list || f.isMap || len(spans) <= 1 {
			return w.fieldValue(f, spans)
		}
	case asOneof:
		if len(spans) == 1 {
			return w.value(&m.fields[spans[0].field], spans[0])
		}
	case asAny:
		if isWritten, err := w.any(spans); isWritten || err != nil {
			return err
		}
	}
	return w.fields(m, spans)
}

// lastOfTwoFields returns the values that count in a message with two fields. An absent one is zero.
func lastOfTwoFields(spans []span) (first, second span) {
	var last [2]span
	for _, s := range spans {
		last[s.field] = s
	}
	return last[0], last[1]
}

const nanosPerSecond = 1e9

// timestamp writes RFC 3339 text. It writes nothing and returns false if the time is invalid or outside the years 1 to 9999.
func (w *writer) timestamp(secondsField, nanosField span) bool {
	seconds, nanos := int64(secondsField.number), int64(int32(nanosField.number))
	if seconds < firstSecond || seconds > lastSecond || nanos < 0 || nanos >= nanosPerSecond {
		return false
	}
	fraction, scale := shortestFraction(nanos)
	w.moment(seconds, fraction, logical{timestamp, scale})
	return true
}

// duration writes a text such as "-1.500s". It writes nothing and returns false if the duration is invalid.
func (w *writer) duration(secondsField, nanosField span) bool {
	const maxSeconds = 315_576_000_000 // 10,000 years
	seconds, nanos, opening := int64(secondsField.number), int64(int32(nanosField.number)), `"`
	if seconds < 0 || nanos < 0 {
		seconds, nanos, opening = -seconds, -nanos, `"-`
	}
	if seconds < 0 || seconds > maxSeconds || nanos < 0 || nanos >= nanosPerSecond { // also if their signs differ
		return false
	}
	w.literal(opening)
	w.out = strconv.AppendInt(w.out, seconds, 10)
	w.decimals(shortestFraction(nanos))
	w.literal(`s"`)
	return true
}

// shortestFraction converts nanoseconds to fraction/scale seconds with 0, 3, 6 or 9 decimals.
func shortestFraction(nanos int64) (fraction, scale int64) {
	fraction, scale = nanos, nanosPerSecond
	for scale > 1 && fraction%1000 == 0 {
		fraction, scale = fraction/1000, scale/1000
	}
	return fraction, scale
}

// any writes the message that an Any holds. If its type is unknown or doesn't fit, it writes nothing, and notes why in
// w.packedAny. That is no error, because a consumer can still decode the message around it.
func (w *writer) any(spans []span) (isWritten bool, err *Error) {
	isInvalidURL := func(s span) bool { return s.field == 0 && !utf8.Valid(w.data[s.start:s.end]) }
	if slices.ContainsFunc(spans, isInvalidURL) {
		return false, nil // writing its fields reports that
	}
	p := &w.protobuf
	url, content := lastOfTwoFields(spans)
	urlText, isEmpty := w.data[url.start:url.end], content.start == content.end
	if len(urlText) == 0 && isEmpty {
		w.literal("{}")
		return true, nil
	}
	name := urlText[bytes.LastIndexByte(urlText, '/')+1:]
	m := p.schema.messages[protoreflect.FullName(name)]
	if m == nil {
		m = wellKnownMessages()[protoreflect.FullName(name)]
	}
	if m == nil {
		if !isEmpty {
			w.leavePacked(content, name, "the schema doesn't define it")
		}
		return false, nil
	}
	start, depth, hadExtraBytes, wasInAny := len(w.out), w.depth, w.hasExtraBytes, p.inAny
	p.inAny = true
	invalid := w.unpack(urlText, m, content)
	p.inAny = wasInAny
	if invalid == nil {
		return true, nil
	}
	if p.discarded += len(w.out) - start; p.discarded > maxText {
		return false, w.tooLong()
	}
	w.out, w.depth, w.hasExtraBytes = w.out[:start], depth, hadExtraBytes
	w.leavePacked(content, name, invalid.Reason)
	return false, nil
}

func (w *writer) leavePacked(content span, typeName []byte, why string) {
	w.protobuf.packedAnys++
	w.unknownValues++
	if w.packedAny == nil {
		w.readPosition = int(content.start)
		w.packedAny = w.fail("an Any of the type %.200q can't be unpacked: %s", typeName, why)
	}
}

// unpack writes an object with the "@type", and then the fields of the content, or its special form as the "value".
func (w *writer) unpack(url []byte, m *protoMessage, content span) *Error {
	if err := w.open('{'); err != nil {
		return err
	}
	w.literal(`"@type":`)
	if err := w.text(url); err != nil {
		return err
	}
	if m.form != asFields {
		w.literal(`,"value":`)
	}
	start := len(w.out)
	if err := w.message(m, content); err != nil {
		return err
	}
	if m.form == asFields { // join the two objects: {"a":1} becomes ,"a":1
		w.out[start] = ','
		w.out = w.out[:len(w.out)-1]
	}
	w.close('}')
	return nil
}
