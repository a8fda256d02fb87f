package message

import (
	"math"

	"github.com/kafsck/kafsck/internal/base/text/javatext"
)

// Value is the value of one field, or one element of an array.
type Value struct {
	Kind  Kind // of the value, or of the elements of an array
	Array bool
	Null  bool
	// Int is a number or, for Float64, its bits; 1 or 0 for a Bool.
	Int int64
	// Bytes is the content of a String or Bytes, or the 16 bytes of a UUID. It
	// aliases the input.
	Bytes []byte
	// Nested is set for arrays and Objects, even if they are null, and nil for
	// everything else.
	*Nested
}

// Nested is the content of arrays and Objects.
type Nested struct {
	// Items are the elements of an array, or the fields of an Object: one for each
	// of Fields, which has its default if the message doesn't contain it.
	Items  []Value
	Fields []Field
	// Unknown are an Object's tagged fields that the schema doesn't know.
	Unknown []Tagged
}

// maxValues limits the nested values of a message, because a value takes far more
// space in memory than on disk. Reading a message with more fails with an error.
const maxValues = 1_000_000

// Tagged is a tagged field as stored in a message. Data aliases the input.
type Tagged struct {
	Tag  uint32
	Data []byte
}

// Float returns the value of a Float64.
func (v *Value) Float() float64 { return math.Float64frombits(uint64(v.Int)) }

// Bool returns the value of a Bool.
func (v *Value) Bool() bool { return v.Int != 0 }

// Text returns the value of a String, "" for null. Invalid UTF-8 becomes U+FFFD.
func (v *Value) Text() string { return string(javatext.AppendUTF8(nil, v.Bytes)) }

// TextOrNil returns the value of a String that may be null.
func (v *Value) TextOrNil() *string {
	if v.Null {
		return nil
	}
	s := v.Text()
	return &s
}

// Texts returns the elements of an array of Strings.
func (v *Value) Texts() []string {
	s := make([]string, len(v.Items))
	for i := range v.Items {
		s[i] = v.Items[i].Text()
	}
	return s
}

// Ints returns the elements of an array of Int32.
func (v *Value) Ints() []int32 {
	n := make([]int32, len(v.Items))
	for i := range v.Items {
		n[i] = int32(v.Items[i].Int)
	}
	return n
}

// UUID returns the value of a UUID.
func (v *Value) UUID() (id [16]byte) {
	copy(id[:], v.Bytes)
	return id
}

// Get returns the field of an Object with this name. It panics if there is none.
func (v *Value) Get(name string) *Value {
	if field := v.Find(name); field != nil {
		return field
	}
	panic("message: no field " + name)
}

// Find is Get for a field that the type may not have: it returns nil then.
func (v *Value) Find(name string) *Value {
	for i := range v.Fields {
		if v.Fields[i].Name == name {
			return &v.Items[i]
		}
	}
	return nil
}

// Message is a message that was read.
type Message struct {
	Schema  *Schema
	Version int16
	Value   // an Object
}

// defaultValue returns the value of a field that a message doesn't contain.
func defaultValue(f *Field) (v Value) {
	v.setDefault(f)
	return v
}

func (v *Value) setDefault(f *Field) {
	*v = Value{}
	v.Kind, v.Array, v.Null, v.Int = f.Kind, f.Array, f.DefaultNull, f.Default
	switch {
	case f.Array || f.Kind == Object && f.DefaultNull:
		v.Nested = &Nested{Fields: f.Fields}
	case f.DefaultNull:
	case f.Kind == UUID:
		v.Bytes = zeroUUID[:]
	case f.Kind == Object:
		v.Nested = &Nested{Fields: f.Fields, Items: make([]Value, len(f.Fields))}
		for i := range f.Fields {
			v.Items[i].setDefault(&f.Fields[i])
		}
	}
}

var zeroUUID [16]byte

// isDefault reports whether the value is the default. Kafka writes a tagged field
// only if it isn't.
func (v *Value) isDefault(f *Field) bool {
	if v.Null || f.DefaultNull {
		return v.Null == f.DefaultNull
	}
	switch {
	case f.Array:
		return len(v.Items) == 0
	case f.Kind == UUID:
		return string(v.Bytes) == string(zeroUUID[:])
	case f.Kind == String || f.Kind == Bytes:
		return len(v.Bytes) == 0
	case f.Kind == Object:
		for i := range f.Fields {
			if !v.Items[i].isDefault(&f.Fields[i]) {
				return false
			}
		}
		return len(v.Unknown) == 0
	}
	return v.Int == f.Default
}
