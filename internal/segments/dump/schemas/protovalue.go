package schemas

import (
	"math"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// value writes one value of a field in Protobuf's standard JSON, in which integers
// of 64 bits are strings. The span s is the value on the wire: a number, or a range of w.data.
func (w *writer) value(f *protoField, s span) *Error {
	switch n := s.number; f.kind {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return w.message(f.message, s)
	case protoreflect.StringKind:
		w.readPosition = int(s.start)
		if f.utf8 && !utf8.Valid(w.data[s.start:s.end]) {
			return w.fail("the string is not UTF-8")
		}
		return w.text(w.data[s.start:s.end])
	case protoreflect.BytesKind:
		return w.bytes(w.data[s.start:s.end])
	case protoreflect.BoolKind:
		w.out = strconv.AppendBool(w.out, n != 0)
	case protoreflect.EnumKind:
		w.enum(f.enum, protoreflect.EnumNumber(n))
	case protoreflect.FloatKind:
		w.float(float64(math.Float32frombits(uint32(n))), 32)
	case protoreflect.DoubleKind:
		w.float(math.Float64frombits(n), 64)
	case protoreflect.Int32Kind, protoreflect.Sfixed32Kind:
		w.out = strconv.AppendInt(w.out, int64(int32(n)), 10)
	case protoreflect.Sint32Kind:
		w.out = strconv.AppendInt(w.out, protowire.DecodeZigZag(n&math.MaxUint32), 10)
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		w.out = strconv.AppendUint(w.out, n&math.MaxUint32, 10)
	case protoreflect.Int64Kind, protoreflect.Sfixed64Kind:
		w.out = append(strconv.AppendInt(append(w.out, '"'), int64(n), 10), '"')
	case protoreflect.Sint64Kind:
		w.out = append(strconv.AppendInt(append(w.out, '"'), protowire.DecodeZigZag(n), 10), '"')
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		w.out = append(strconv.AppendUint(append(w.out, '"'), n, 10), '"')
	}
	return nil
}

func (w *writer) enum(d protoreflect.EnumDescriptor, n protoreflect.EnumNumber) {
	switch v := d.Values().ByNumber(n); {
	case d.FullName() == "google.protobuf.NullValue":
		w.literal("null")
	case v == nil:
		w.unknownValues++
		w.out = strconv.AppendInt(w.out, int64(n), 10)
	default:
		w.out = append(append(append(w.out, '"'), v.Name()...), '"')
	}
}
