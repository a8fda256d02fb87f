package message

// Read reads a message of this version from the start of b and returns its size in
// bytes. The message aliases b. Unknown versions are read by the rules of the
// nearest known one, as Kafka's readers do; the caller must decide whether that
// makes sense.
//
// After an error, which is an *Error, the message holds the values read before.
func (s *Schema) Read(b []byte, version int16) (Message, int, error) {
	var m Message
	n, err := s.read(&m, b, version, nil, nil) // without buffers, the decoder allocates its own
	return m, n, err
}

// Buffer is a message with room for a few values, so that reading a small one into it
// allocates nothing.
type Buffer struct {
	Message
	items  [16]Value
	nested [4]Nested
}

// ReadInto is Read, but overwrites the message in a buffer.
func (s *Schema) ReadInto(to *Buffer, b []byte, version int16) (int, error) {
	return s.read(&to.Message, b, version, to.items[:], to.nested[:])
}

func (s *Schema) read(m *Message, b []byte, version int16, items []Value, nested []Nested) (int, error) {
	d := decoder{buf: b, version: version, flexible: s.Flexible.Has(version), lastVersion: int16(s.Valid.End - 1), items: items, nested: nested}
	m.Schema, m.Version = s, version
	d.object(&m.Value, s.Fields)
	if d.err != nil {
		return d.pos, d.err
	}
	return d.pos, nil
}

// decoder interprets a schema. It recurses only as deep as the schema: no message
// can nest further.
type decoder struct {
	reader      // keeps the first error in err, after which every read returns zero
	version     int16
	flexible    bool
	lastVersion int16 // the last version that the schema knows
	values      int   // number read so far; more than maxValues is an error, which limits the memory used

	// Buffers for objects and their fields, allocated in blocks.
	items  []Value
	nested []Nested
}

// newNested returns an empty object.
func (d *decoder) newNested(fields []Field) *Nested {
	if len(d.nested) == 0 {
		d.nested = make([]Nested, min(4+d.values/2, 512))
	}
	if len(d.items) < len(fields) {
		d.items = make([]Value, max(len(fields), min(d.values, 1024)))
	}
	n := &d.nested[0]
	n.Fields, n.Items, n.Unknown = fields, d.items[:len(fields):len(fields)], nil
	d.nested, d.items = d.nested[1:], d.items[len(fields):]
	return n
}

// object reads an Object into v. Like the methods field and value, it fills v because a Value is too large to return
// cheaply.
func (d *decoder) object(v *Value, fields []Field) {
	*v = Value{Kind: Object}
	v.Nested = d.newNested(fields)
	for i := range fields {
		f := &fields[i]
		if d.err == nil && f.InVersions.Has(d.version) && !f.Tagged.Has(d.version) {
			d.field(&v.Items[i], f, asRegular)
		} else {
			v.Items[i].setDefault(f)
		}
	}
	if d.err == nil && d.flexible {
		d.tagged(v)
	}
}

// tagged reads the section of tagged fields at the end of an object. Each field has a tag and a declared size.
// Like Kafka, it only uses that size for an unknown field, and reads a known one by its type.
func (d *decoder) tagged(v *Value) {
	n := d.uvarint()
	switch {
	case n < 0:
		d.fail("Invalid negative number of tagged fields %d", n)
	case int64(n) > int64(d.remaining()):
		d.fail("Tried to read %d tagged fields, but there are only %d bytes remaining.", n, d.remaining())
	case n > maxTagged:
		d.fail("Tried to read %d tagged fields, which exceeds the maximum allowed count of %d.", n, maxTagged)
	}
	for ; n > 0 && d.err == nil; n-- {
		tag, size := uint32(d.uvarint()), d.uvarint()
		if i := taggedField(v.Fields, tag); i < 0 {
			if data := d.bytes(size); d.err == nil {
				v.Unknown = append(v.Unknown, Tagged{tag, data})
			}
		} else if f := &v.Fields[i]; !f.Tagged.Has(d.version) {
			d.fail("Tag %d is not valid for version %d", tag, d.version)
		} else {
			d.field(&v.Items[i], f, asTagged)
		}
	}
}

func taggedField(fields []Field, tag uint32) int {
	for i := range fields {
		if f := &fields[i]; f.Tag == tag && f.Tagged != (Versions{}) {
			return i
		}
	}
	return -1
}

// fieldKind says whether a field is tagged, which changes how a null object is encoded.
type fieldKind int

const (
	asRegular fieldKind = iota
	asTagged
)

func (d *decoder) field(v *Value, f *Field, kind fieldKind) {
	switch {
	case f.Array:
		*v = d.array(f)
	case f.Kind == Object && f.Nullable.Has(d.version) && d.isNull(kind == asTagged):
		*v = Value{Kind: Object, Null: true, Nested: &Nested{Fields: f.Fields}}
	default:
		d.value(v, f, wholeField)
	}
}

// isNull reads the byte before a nullable Object that marks null.
func (d *decoder) isNull(tagged bool) bool {
	if tagged {
		return d.uvarint() <= 0
	}
	return d.int8() < 0
}

func (d *decoder) array(f *Field) Value {
	v := Value{Kind: f.Kind, Array: true, Nested: d.newNested(nil)}
	v.Fields = f.Fields
	n := d.length(d.int32)
	switch {
	case d.err != nil:
		return v
	case n < 0:
		v.Null = true
		d.checkNullAllowed(f, wholeField)
		return v
	case int64(n) > int64(d.remaining()):
		d.fail("Tried to allocate a collection of size %d, but there are only %d bytes remaining.", n, d.remaining())
		return v
	case n > maxItems:
		d.fail("Tried to read a collection of size %d, which exceeds the maximum allowed size of %d.", n, maxItems)
		return v
	}
	// Every element takes at least a byte, so the list grows only with the data
	// read.
	v.Items = make([]Value, 0, min(n, 16))
	for ; n > 0 && d.err == nil; n-- {
		v.Items = append(v.Items, Value{})
		d.value(&v.Items[len(v.Items)-1], f, arrayElement)
	}
	return v
}

// Kafka's error messages add one of these suffixes to a field's name.
const wholeField, arrayElement = "", " element"

// value reads a wholeField or an arrayElement, as suffix says.
func (d *decoder) value(v *Value, f *Field, suffix string) {
	*v = Value{}
	v.Kind = f.Kind
	if d.values++; d.values > maxValues {
		d.failTooLarge()
	}
	switch f.Kind {
	case Bool:
		if d.int8() != 0 {
			v.Int = 1
		}
	case Int8:
		v.Int = int64(d.int8())
	case Int16:
		v.Int = int64(d.int16())
	case Uint16:
		v.Int = int64(uint16(d.int16()))
	case Int32:
		v.Int = int64(d.int32())
	case Uint32:
		v.Int = int64(uint32(d.int32()))
	case Int64, Float64:
		v.Int = d.int64() // a Float64 is kept as its bits
	case UUID:
		if v.Bytes = d.take(16); v.Bytes == nil {
			v.Bytes = zeroUUID[:]
		}
	case String:
		n := d.length(func() int32 { return int32(d.int16()) })
		v.Null = n < 0
		switch {
		case n < 0:
			d.checkNullAllowed(f, suffix)
		case n > maxString:
			d.fail("string field %s%s had invalid length %d", f.Name, suffix, n)
		default:
			v.Bytes = d.bytes(n)
		}
	case Bytes:
		n := d.length(d.int32)
		if v.Null = n < 0; v.Null {
			d.checkNullAllowed(f, suffix)
		} else {
			v.Bytes = d.bytes(n)
		}
	case Object:
		// Kafka refuses to read some nested types in a version that it doesn't know. Closed is then the type's name.
		if f.Closed != "" && d.version > d.lastVersion {
			d.fail("Can't read version %d of %s", d.version, f.Closed)
		}
		d.object(v, f.Fields)
	}
}

// length reads a length. A flexible version stores the length plus one as a varint; in other versions, the function
// fixed reads it. A negative length means null.
func (d *decoder) length(fixed func() int32) int32 {
	if d.flexible {
		return d.uvarint() - 1
	}
	return fixed()
}

// checkNullAllowed reports an error for a null that isn't allowed.
func (d *decoder) checkNullAllowed(f *Field, suffix string) {
	if suffix != wholeField || !f.Nullable.Has(d.version) {
		d.fail("non-nullable field %s%s was serialized as null", f.Name, suffix)
	}
}
