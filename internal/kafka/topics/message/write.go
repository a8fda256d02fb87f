package message

import (
	"encoding/binary"
	"slices"
)

// New returns a message of this version in which every field has its default. Set
// the fields of its Value, then call Append.
func (s *Schema) New(version int16) Message {
	return Message{Schema: s, Version: version, Value: defaultValue(&Field{Kind: Object, Fields: s.Fields})}
}

// SetText sets v to a String that isn't null.
func (v *Value) SetText(s string) { v.Null, v.Bytes = false, []byte(s) }

// SetInts sets v to an array of numbers.
func (v *Value) SetInts(list []int32) {
	v.setItems(len(list), func(i int) Value { return Value{Kind: v.Kind, Int: int64(list[i])} })
}

// SetUUIDs sets v to an array of ids.
func SetUUIDs[ID ~[16]byte](v *Value, list []ID) {
	v.setItems(len(list), func(i int) Value {
		id := [16]byte(list[i])
		return Value{Kind: UUID, Bytes: id[:]}
	})
}

func (v *Value) setItems(n int, item func(i int) Value) {
	v.Null, v.Items = false, make([]Value, n)
	for i := range v.Items {
		v.Items[i] = item(i)
	}
}

// Append appends the message to dst in Kafka's format. Fields that the version
// doesn't have are left out, and so are tagged fields with their default.
func (m *Message) Append(dst []byte) []byte {
	w := writer{m.Version, m.Schema.Flexible.Has(m.Version)}
	return w.object(dst, &m.Value)
}

// writer encodes the values of one version of a message.
type writer struct {
	version  int16
	flexible bool
}

// object appends a struct. In a flexible version (KIP-482), the tagged fields follow the others, sorted by tag.
func (w writer) object(dst []byte, v *Value) []byte {
	tagged := slices.Clone(v.Unknown) // tagged fields that the schema doesn't know are written back
	for i := range v.Fields {
		switch f, item := &v.Fields[i], &v.Items[i]; {
		case !f.InVersions.Has(w.version): // this version doesn't have the field
		case !f.Tagged.Has(w.version):
			dst = w.field(dst, f, item, asRegular)
		case !item.isDefault(f):
			tagged = append(tagged, Tagged{f.Tag, w.field(nil, f, item, asTagged)})
		}
	}
	if !w.flexible {
		return dst
	}
	slices.SortStableFunc(tagged, func(a, b Tagged) int { return int(a.Tag) - int(b.Tag) })
	dst = binary.AppendUvarint(dst, uint64(len(tagged)))
	for _, t := range tagged {
		dst = binary.AppendUvarint(dst, uint64(t.Tag))
		dst = binary.AppendUvarint(dst, uint64(len(t.Data)))
		dst = append(dst, t.Data...)
	}
	return dst
}

func (w writer) field(dst []byte, f *Field, v *Value, kind fieldKind) []byte {
	switch {
	case f.Array && v.Null:
		return w.length(dst, -1, 4)
	case f.Array:
		dst = w.length(dst, len(v.Items), 4)
		for i := range v.Items {
			dst = w.value(dst, &v.Items[i])
		}
		return dst
	case f.Kind == Object && f.Nullable.Has(w.version):
		// A nullable object begins with a byte: 1 if it is present, and otherwise −1, or 0 in a tagged field.
		switch {
		case v.Null && kind == asTagged:
			return append(dst, 0)
		case v.Null:
			return append(dst, 0xff)
		}
		dst = append(dst, 1)
	}
	return w.value(dst, v)
}

func (w writer) value(dst []byte, v *Value) []byte {
	switch v.Kind {
	case Bool, Int8:
		return append(dst, byte(v.Int))
	case Int16, Uint16:
		return binary.BigEndian.AppendUint16(dst, uint16(v.Int))
	case Int32, Uint32:
		return binary.BigEndian.AppendUint32(dst, uint32(v.Int))
	case Int64, Float64: // Int has the bits of a float
		return binary.BigEndian.AppendUint64(dst, uint64(v.Int))
	case UUID:
		return append(dst, v.Bytes...)
	case String:
		return w.bytes(dst, v, 2)
	case Bytes:
		return w.bytes(dst, v, 4)
	}
	return w.object(dst, v)
}

func (w writer) bytes(dst []byte, v *Value, size int) []byte {
	if v.Null {
		return w.length(dst, -1, size)
	}
	return append(w.length(dst, len(v.Bytes), size), v.Bytes...)
}

// length appends the length n. A flexible version stores n plus one as a varint, and other versions store n in size
// bytes. −1 means null.
func (w writer) length(dst []byte, n, size int) []byte {
	switch {
	case w.flexible:
		return binary.AppendUvarint(dst, uint64(n+1))
	case size == 2:
		return binary.BigEndian.AppendUint16(dst, uint16(n))
	}
	return binary.BigEndian.AppendUint32(dst, uint32(n))
}
