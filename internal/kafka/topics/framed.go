package topics

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// decodeFramed decodes a record of a topic such as __cluster_metadata. It has no key, and its value is uvarint 1
// (the version of this frame), uvarint type, uvarint version and the message (AbstractApiMessageSerde).
//
// It reads d.RawValue, and sets either d.Value or d.Err. d.fail marks the record as damaged, and saves the error text
// of kafka-dump-log.sh, which kafsck dump reproduces. An unknown type or message version is an error, but not damage.
func (d *Decoded) decodeFramed() {
	if d.RawValue == nil {
		d.fail("value", errNoValue, "%s", d.nullValueError())
		return
	}
	rest := d.RawValue
	var frame [3]int16
	for i, what := range []string{"frame version", "type", "version"} {
		n, size, err := message.Uvarint(rest)
		switch {
		case err != nil:
			d.fail("value", fmt.Errorf("%s: %w", what, err), "Error while reading %s", what)
			return
		case n > math.MaxInt16:
			d.fail("value", fmt.Errorf("%s %d is too large", what, n), "Value for %s was too large.", what)
			return
		}
		frame[i], rest = int16(n), rest[size:]
		if i == 0 && !d.checkFrameVersion(frame[0]) {
			return
		}
	}
	d.TypeID, d.Version = frame[1], frame[2]
	t, ok := types[d.Topic][d.TypeID]
	if !ok {
		d.Err = &UnknownTypeError{d.TypeID}
		d.kafkaError = fmt.Sprintf("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id %d", d.TypeID)
		return
	}
	d.Type = t.name
	d.framedValue(t, rest)
}

// AppendFramed appends a message as the value of a record of such a topic
// (AbstractApiMessageSerde.write).
func AppendFramed(dst []byte, m *message.Message) []byte {
	for _, n := range []int16{1, m.Schema.APIKey, m.Version} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return m.Append(dst)
}

// framedValue decodes the message after the frame with the schema t.value. If that schema doesn't have the message's
// version, this is reported instead of any decoding error.
func (d *Decoded) framedValue(t recordType, rest []byte) {
	m := &d.buffers[1].Message // buffer 0 is for keys, and 1 for values
	n, err := t.value.ReadInto(&d.buffers[1], rest, d.Version)
	switch left := len(rest) - n; {
	case err != nil:
		d.fail("value", err, "Failed to deserialize record with type %d", d.TypeID)
	case left > 0:
		d.fail("value", fmt.Errorf("%d bytes are left over", left), "Found %d byte(s) of garbage after %d", left, d.TypeID)
	default:
		d.printed = m // Kafka's dump tool prints a message that it can read, even if its version is unknown
	}
	switch {
	case !t.value.Valid.Has(d.Version):
		d.Err = &message.UnknownVersionError{Type: t.name, Version: d.Version}
	case d.Err == nil:
		d.Value = m
	}
}

func (d *Decoded) checkFrameVersion(version int16) bool {
	cause := fmt.Errorf("frame version %d is not known", version)
	switch version {
	case 1:
		return true
	case 0:
		d.fail("value", errors.New("frame version 0, of the preview of 2.8, is not supported"), "Could not deserialize metadata record with frame version 0. "+
			"Note that upgrades from the preview release of KRaft in 2.8 to newer versions are not supported.")
	default:
		d.fail("value", cause, "Could not deserialize metadata record due to unknown frame version %d(only frame version 1 is supported)", version)
	}
	return false
}

// nullValueError returns the error that Kafka's dump tool prints for a record whose value is null.
func (d *Decoded) nullValueError() string {
	if d.Topic == ClusterMetadata {
		return "Error while reading frame version"
	}
	return `Cannot invoke "java.nio.ByteBuffer.remaining()" because the return value of "org.apache.kafka.common.record.internal.Record.value()" is null`
}
