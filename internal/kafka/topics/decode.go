package topics

import (
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// Decoded is one record of one of Kafka's internal topics. If Err is set, it still
// has the parts that could be decoded.
type Decoded struct {
	Topic  Topic
	Offset int64
	// TypeID is the number of the record's type, -1 if it can't be read, and Type
	// its name, "UNKNOWN" if it has none.
	TypeID int16
	Type   string
	// Version is that of the value, -1 if there is no value or it can't be read.
	Version int16
	// Key and Value are nil if they are missing or could not be decoded.
	Key, Value *message.Message
	// RawKey and RawValue are the original bytes; nil is null. A nil RawValue in a
	// topic with keys is a tombstone.
	RawKey, RawValue []byte
	// Err is nil, an *Error, an *UnknownTypeError, a *message.UnknownVersionError
	// or ErrNoKey.
	Err error

	kafkaError string             // Err in the words of kafka-dump-log.sh, whose output kafsck dump reproduces
	printed    *message.Message   // what kafka-dump-log.sh prints: Value, or a message of an unknown version
	buffers    *[2]message.Buffer // for the key and the value
}

// Error describes which part of a record is damaged, and how.
type Error struct {
	Part  string // "key" or "value"
	Cause error
}

func (e *Error) Error() string { return e.Part + ": " + e.Cause.Error() }
func (e *Error) Unwrap() error { return e.Cause }

// UnknownTypeError means that a record has a type newer than kafsck knows, or one that never existed.
// That isn't damage, but only the bytes of the record can be shown.
type UnknownTypeError struct{ TypeID int16 }

func (e *UnknownTypeError) Error() string {
	return fmt.Sprintf("record type %d is not known", e.TypeID)
}

// ErrNoKey means that a record has no key in a topic that requires one. Kafka's
// dump tool stops there.
var ErrNoKey = errors.New("the record has no key")

// errNoValue means that a record has no value in a topic without keys.
var errNoValue = errors.New("the record has no value")

// errShort means that the bytes end before the version does.
var errShort = errors.New("shorter than a version")

// Decode decodes one record. offset is only used in texts; nil means null. The
// result aliases key and value. The topic None decodes nothing.
func (t Topic) Decode(offset int64, key, value []byte) *Decoded {
	return new(Decoder).decode(t, offset, key, value)
}

// Decoder decodes one record after the other in the same memory.
type Decoder struct {
	decoded Decoded
	buffers [2]message.Buffer
}

func (dec *Decoder) decode(t Topic, offset int64, key, value []byte) *Decoded {
	d := &dec.decoded
	*d = Decoded{Topic: t, Offset: offset, TypeID: -1, Type: "UNKNOWN", Version: -1, RawKey: key, RawValue: value, buffers: &dec.buffers}
	switch {
	case t == None:
	case t.isFramed():
		d.decodeFramed()
	default:
		d.decodeKeyed()
	}
	return d
}

// fail records that a part of the record is damaged, both in kafsck's words (cause) and in those of Kafka's dump tool.
func (d *Decoded) fail(part string, cause error, kafkaFormat string, args ...any) {
	d.Err = &Error{part, cause}
	d.kafkaError = fmt.Sprintf(kafkaFormat, args...)
}

// decodeKeyed decodes a coordinator's record: the key is an i16 type and a message of
// version 0, the value an i16 version and a message (CoordinatorRecordSerde). Bytes
// left over after either are ignored.
func (d *Decoded) decodeKeyed() {
	if d.RawKey == nil {
		d.Err = ErrNoKey
		return
	}
	id, rest, ok := cutInt16(d.RawKey)
	if !ok {
		d.fail("key", errShort, "Could not read version from key's buffer.")
		return
	}
	d.TypeID = id
	t, ok := types[d.Topic][id]
	if !ok {
		d.Err = &UnknownTypeError{id}
		return
	}
	d.Type = t.name
	keyBuffer := &d.buffers[0]
	const keyVersion = 0
	if _, err := t.key.ReadInto(keyBuffer, rest, keyVersion); err != nil {
		d.fail("key", err, "Could not read record with version %d from key's buffer due to: %s.", id, kafkaText(err))
		return
	}
	d.Key = &keyBuffer.Message
	if d.RawValue != nil {
		d.keyedValue(t)
	}
}

func (d *Decoded) keyedValue(t recordType) {
	version, rest, ok := cutInt16(d.RawValue)
	if !ok {
		d.fail("value", errShort, "Could not read version from value's buffer.")
		return
	}
	d.Version = version
	if !t.value.Valid.Has(version) {
		d.Err = &message.UnknownVersionError{Type: t.name, Version: version}
		d.kafkaError = fmt.Sprintf("Found an unknown record version %d for %d type", version, t.id)
		return
	}
	valueBuffer := &d.buffers[1]
	if _, err := t.value.ReadInto(valueBuffer, rest, version); err != nil {
		d.fail("value", err, "Could not read record with version %d from value's buffer due to: %s.", version, kafkaText(err))
		return
	}
	d.Value, d.printed = &valueBuffer.Message, &valueBuffer.Message
}

func cutInt16(b []byte) (int16, []byte, bool) {
	if len(b) < 2 {
		return 0, nil, false
	}
	return int16(b[0])<<8 | int16(b[1]), b[2:], true
}

func kafkaText(err error) string {
	if e, ok := errors.AsType[*message.Error](err); ok {
		return e.Kafka
	}
	return err.Error()
}
