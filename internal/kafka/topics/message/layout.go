package message

import "encoding/binary"

// Layout is one version of a schema, prepared for finding the end of a message without building its values. That is
// several times as fast as Read.
type Layout struct {
	flexible bool
	message  shape
}

// shape describes the bytes of a value in one version.
type shape struct {
	size     int  // of a value with a fixed size, or of several such fields in a row; otherwise 0
	kind     Kind // of a value that has no fixed size, and is no array
	nullable bool
	element  *shape        // of an array; nil for other values
	fields   []shape       // of an Object, without the tagged ones
	tagged   []taggedShape // of an Object
}

// taggedShape is a tagged field. Its shape is nil if only other versions have the tag.
type taggedShape struct {
	tag int
	*shape
}

var fixedSizes = [Object + 1]int{Bool: 1, Int8: 1, Int16: 2, Uint16: 2, Int32: 4, Uint32: 4, Int64: 8, Float64: 8, UUID: 16}

// Layout returns the layout of a valid version.
func (s *Schema) Layout(version int16) *Layout {
	return &Layout{flexible: s.Flexible.Has(version), message: objectShape(s.Fields, version)}
}

func objectShape(fields []Field, version int16) shape {
	object := shape{kind: Object}
	for i := range fields {
		f := &fields[i]
		if f.Tagged.Has(version) {
			object.tagged = append(object.tagged, taggedShape{int(f.Tag), new(fieldShape(f, version))})
			continue
		}
		if f.Tagged != (Versions{}) {
			object.tagged = append(object.tagged, taggedShape{tag: int(f.Tag)})
		}
		if f.InVersions.Has(version) {
			object.addField(fieldShape(f, version))
		}
	}
	return object
}

// addField appends a field to an Object. Neighbours with fixed sizes become one.
func (s *shape) addField(field shape) {
	if last := len(s.fields) - 1; last >= 0 && s.fields[last].size > 0 && field.size > 0 {
		s.fields[last].size += field.size
		return
	}
	s.fields = append(s.fields, field)
}

func (s *shape) taggedField(tag int) (field *shape, isKnown bool) {
	for _, t := range s.tagged {
		if t.tag == tag {
			return t.shape, true
		}
	}
	return nil, false
}

func fieldShape(f *Field, version int16) shape {
	value := shape{kind: f.Kind, size: fixedSizes[f.Kind]}
	if f.Kind == Object {
		value = objectShape(f.Fields, version)
	}
	if f.Array {
		return shape{element: &value, nullable: f.Nullable.Has(version)}
	}
	value.nullable = f.Nullable.Has(version)
	return value
}

// Size returns the size of the message at the start of b, if Kafka can read it. If ok is false, only Read can tell
// whether the message is wrong, and why.
func (l *Layout) Size(b []byte) (size int, ok bool) {
	s := skipper{buf: b, flexible: l.flexible}
	ok = s.object(&l.message)
	return s.pos, ok
}

// skipper passes over the values of a message. Its methods follow those of decoder, and return false at any doubt.
type skipper struct {
	buf      []byte
	pos      int
	flexible bool
}

func (s *skipper) remaining() int { return len(s.buf) - s.pos }

func (s *skipper) skip(n int) bool {
	if n > s.remaining() {
		return false
	}
	s.pos += n
	return true
}

func (s *skipper) object(object *shape) bool {
	for i := range object.fields {
		field := &object.fields[i]
		if field.size > 0 && s.skip(field.size) { // this is inlined, which saves a call
			continue
		}
		if !s.value(field, asRegular) {
			return false
		}
	}
	return !s.flexible || s.tagged(object)
}

func (s *skipper) tagged(object *shape) bool {
	count, ok := s.uvarint()
	if !ok || count > min(s.remaining(), maxTagged) {
		return false
	}
	for range count {
		tag, hasTag := s.uvarint()
		size, hasSize := s.uvarint()
		switch field, isKnown := object.taggedField(tag); {
		case !hasTag || !hasSize:
			return false
		case isKnown:
			ok = field != nil && s.value(field, asTagged)
		default:
			ok = s.skip(size)
		}
		if !ok {
			return false
		}
	}
	return true
}

func (s *skipper) value(v *shape, kind fieldKind) bool {
	switch {
	case v.size > 0:
		return s.skip(v.size)
	case v.kind == Object && v.nullable:
		isNull, ok := s.isNull(kind)
		return ok && (isNull || s.object(v))
	case v.kind == Object:
		return s.object(v)
	}
	length, ok := s.length(v.kind)
	switch {
	case !ok:
		return false
	case length < 0:
		return v.nullable
	case v.element != nil:
		return s.elements(v.element, length)
	}
	return (v.kind != String || length <= maxString) && s.skip(length)
}

func (s *skipper) elements(element *shape, count int) bool {
	if count > min(s.remaining(), maxItems) {
		return false
	}
	if element.size > 0 {
		return s.skip(count * element.size)
	}
	for range count {
		if !s.value(element, asRegular) {
			return false
		}
	}
	return true
}

// isNull reads the mark before a nullable Object.
func (s *skipper) isNull(kind fieldKind) (isNull, ok bool) {
	if kind == asTagged {
		mark, ok := s.uvarint()
		return mark == 0, ok
	}
	if !s.skip(1) {
		return false, false
	}
	return int8(s.buf[s.pos-1]) < 0, true
}

// length reads the length of a String, of Bytes or of an array. It is negative for null.
func (s *skipper) length(kind Kind) (length int, ok bool) {
	rest := s.buf[s.pos:]
	switch {
	case s.flexible:
		length, ok = s.uvarint()
		return length - 1, ok
	case kind == String && s.skip(2):
		return int(int16(binary.BigEndian.Uint16(rest))), true
	case kind != String && s.skip(4):
		return int(int32(binary.BigEndian.Uint32(rest))), true
	}
	return 0, false
}

// uvarint reads a varint of up to 4 bytes. A longer one may overflow Java's int, which is left to the decoder.
func (s *skipper) uvarint() (int, bool) {
	n, size := binary.Uvarint(s.buf[s.pos:])
	if size <= 0 || size > 4 {
		return 0, false
	}
	s.pos += size
	return int(n), true
}
