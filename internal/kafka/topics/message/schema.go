package message

//go:generate go run -tags gen ./gen

// Kind is the type of a field, or of the elements of an array.
type Kind uint8

// Sizes on disk; all numbers are big-endian two's complement.
const (
	Bool    Kind = iota + 1 // 1 byte, true unless 0
	Int8                    // 1 byte
	Int16                   // 2 bytes
	Uint16                  // 2 bytes
	Int32                   // 4 bytes
	Uint32                  // 4 bytes
	Int64                   // 8 bytes
	Float64                 // 8 bytes, IEEE 754
	UUID                    // 16 bytes
	String                  // length, UTF-8
	Bytes                   // length, bytes
	Object                  // the fields of Field.Fields
)

// Versions is a range of message versions, including Begin but not End. The zero
// value is empty.
type Versions struct{ Begin, End int32 }

// Has reports whether version v is in the range.
func (r Versions) Has(v int16) bool { return int32(v) >= r.Begin && int32(v) < r.End }

// first and last are the bounds of an open-ended range. If a field is in the oldest or the newest known version of its
// message, Kafka's readers also expect it in all versions beyond that one, and so do the tables.
const (
	first = -1 << 15
	last  = 1 << 15
)

var all = Versions{first, last}

// Schema describes the layout of a message type.
type Schema struct {
	Name     string // Kafka's, such as "OffsetCommitValue"
	APIKey   int16  // -1 for types without one
	Valid    Versions
	Flexible Versions // versions with compact lengths and tagged fields
	Fields   []Field  // in the order of Kafka's schema file
}

// Field describes the layout of a field. Fields are stored in the order of the
// schema, and tagged ones in a section at the end.
type Field struct {
	Name  string // as in Kafka's JSON
	Kind  Kind
	Array bool // a length and elements of Kind
	// InVersions holds the versions that have the field.
	InVersions Versions
	// Nullable holds the versions in which the value may be null.
	Nullable Versions
	// Tagged holds the versions in which the field is in the tagged section, with
	// the number Tag.
	Tagged Versions
	Tag    uint32
	// Default is the value of a number or bool in messages without the field.
	// Strings, bytes and arrays are empty and UUIDs zero by default, or null with
	// DefaultNull.
	Default     int64
	DefaultNull bool
	// MapKey marks the field that Kafka uses as the key of the elements. The format
	// on disk doesn't depend on it.
	MapKey bool
	// Fields are those of an Object.
	Fields []Field
	// Closed is set if Kafka refuses to read the Object in a version newer than the schema knows, as it does for
	// structs that are defined inline. It is the name of the Object's type, for the error message.
	Closed string
}

// The tables, each sorted by APIKey. A coordinator's topic has two schemas for each APIKey, one for record keys and one
// for record values.

// Offsets are the record keys and values of __consumer_offsets.
func Offsets() []Schema { return offsets }

// Transactions are the record keys and values of __transaction_state.
func Transactions() []Schema { return transactions }

// Shares are the record keys and values of __share_group_state.
func Shares() []Schema { return shares }

// Metadata are the record values of __cluster_metadata.
func Metadata() []Schema { return metadata }

// Tiers are the record values of __remote_log_metadata.
func Tiers() []Schema { return tiers }

// Common are the messages in control records of the metadata quorum, and those that
// consumers store in the metadata of their group.
func Common() []Schema { return common }
