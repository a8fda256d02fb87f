package message

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// control is a type of control record whose value is encoded by one of Kafka's message schemas.
type control struct {
	name   string
	text   string // the text before the JSON in the output of Kafka's dump tool
	schema *Schema
}

// controls are the types of control records of the metadata quorum, by the id in their key. The ids 0 and 1 are the
// ABORT and COMMIT markers of transactions, whose values aren't decoded here.
var controls = map[int16]control{
	2: {"LEADER_CHANGE", " LeaderChange: ", Named(common, "LeaderChangeMessage")},
	3: {"SNAPSHOT_HEADER", " SnapshotHeader ", Named(common, "SnapshotHeaderRecord")},
	4: {"SNAPSHOT_FOOTER", " SnapshotFooter ", Named(common, "SnapshotFooterRecord")},
	5: {"KRAFT_VERSION", " KRaftVersion ", Named(common, "KRaftVersionRecord")},
	6: {"KRAFT_VOTERS", " KRaftVoters ", Named(common, "VotersRecord")},
}

// Named returns the schema of this name in a table. It panics if there is none.
func Named(table []Schema, name string) *Schema {
	for i := range table {
		if table[i].Name == name {
			return &table[i]
		}
	}
	panic("message: no schema " + name)
}

// ControlText appends what Kafka's dump tool prints after the line of a control
// record, including the leading space: the value as JSON for the types 2 to 6, the
// name and number of others. After an error, at which Kafka's tool would crash,
// nothing is appended.
//
// To match that tool's output, it decodes every value with the layout of version 0, but prints the fields of the
// version that the value declares (ControlRecordUtils, DumpLogSegments).
func ControlText(dst []byte, typeID int16, value []byte) ([]byte, error) {
	c, ok := controls[typeID]
	if !ok {
		dst = append(dst, " controlType: UNKNOWN("...)
		dst = strconv.AppendInt(dst, int64(typeID), 10)
		return append(dst, ')'), nil
	}
	m, _, err := c.schema.Read(value, 0)
	if err != nil {
		return dst, err
	}
	m.Version = int16(m.Get("version").Int)
	return m.AppendJSON(append(dst, c.text...)), nil
}

// ReadControl reads the value of a control record of the types 2 to 6. Unlike ControlText, it decodes the version that
// the first two bytes declare, and rejects an unknown version and leftover bytes.
func ReadControl(typeID int16, value []byte) (Message, error) {
	c, ok := controls[typeID]
	if !ok {
		return Message{}, fmt.Errorf("control record type %d is not known", typeID)
	}
	r := reader{buf: value}
	version := r.int16()
	if r.err != nil {
		return Message{}, r.err
	}
	m, n, err := c.schema.Read(value, version)
	switch {
	case err != nil:
	case !c.schema.Valid.Has(version):
		err = &UnknownVersionError{Type: c.name, Version: version}
	case n < len(value):
		err = &Error{Position: n, Kafka: fmt.Sprintf("%d bytes are left over", len(value)-n)}
	}
	return m, err
}

// CheckControl returns an error if the value of a control record is malformed. A type without a schema here, or an
// unknown version, may be valid, so it is no error.
func CheckControl(typeID int16, value []byte) error {
	if _, known := controls[typeID]; !known {
		return nil
	}
	_, err := ReadControl(typeID, value)
	if _, unknown := errors.AsType[*UnknownVersionError](err); unknown {
		return nil
	}
	return err
}

// ControlBody returns the value of a control record of the types 2 to 6 as a JSON
// object. After an error, only the raw bytes of the value are usable.
func ControlBody(typeID int16, value []byte) (json.RawMessage, error) {
	m, err := ReadControl(typeID, value)
	if err != nil {
		return nil, err
	}
	return m.AppendJSON(nil), nil
}
