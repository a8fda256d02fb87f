package statefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
)

// decodeObject reads the JSON object at the beginning of a quorum-state or .kafka_cleanshutdown file. Like Jackson,
// with which Kafka reads these files, it ignores what follows the object, and uses the last of several equal keys.
// With an error, position is where in data the fault is.
func decodeObject(data []byte) (object map[string]json.RawMessage, position int64, err error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	if err := decoder.Decode(&object); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, syntax.Offset, errors.New("not valid JSON") // err quotes the text
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, int64(len(data)), errors.New("the JSON text ends early")
		}
		return nil, 0, errors.New("not a JSON object")
	}
	if object == nil {
		return nil, 0, errors.New("not a JSON object")
	}
	return object, 0, nil
}

// jsonInteger reads a number that is written as an integer.
func jsonInteger(raw json.RawMessage, bits int) (int64, error) {
	return strconv.ParseInt(string(raw), 10, bits)
}

// jsonString reads a string. It rejects null, which json.Unmarshal would accept.
func jsonString(raw json.RawMessage) (string, error) {
	if len(raw) == 0 || raw[0] != '"' {
		return "", errors.New("no string")
	}
	var s string
	err := json.Unmarshal(raw, &s)
	return s, err
}
