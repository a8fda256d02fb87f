package schemas

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file recognises what may come before the data of a key or value, without knowing the schemas of a registry.

// frame is the id or the GUID of a schema. For Protobuf, message indexes follow it. The zero value is no frame.
type frame struct {
	size     int                 // without the message indexes
	schemaID int32               // 0 for a GUID
	header   *recordbatch.Header // has the frame; nil if the data begins with it
}

// frameIn returns the frame that data seems to begin with.
func frameIn(data []byte) frame {
	switch {
	case beginsLikeID(data):
		return frame{size: idFrameSize, schemaID: int32(binary.BigEndian.Uint32(data[1:]))}
	case beginsLikeGUID(data):
		return frame{size: 1 + len(guid{})}
	}
	return frame{}
}

// frameInHeader returns the frame in the value of a header such as __value_schema_id.
func frameInHeader(header *recordbatch.Header) frame {
	f := frameIn(header.Value)
	f.header = header
	return f
}

func (f frame) exists() bool { return f.size > 0 }

func (f frame) isGUID() bool { return f.exists() && f.schemaID == 0 }

// positionInData returns the position in the data that corresponds to a position in or after the frame.
func (f frame) positionInData(position int) int {
	if f.header != nil {
		return 0
	}
	return position
}

// beginsLikeID reports whether data could begin with the id of a schema in some registry.
func beginsLikeID(data []byte) bool {
	if len(data) < idFrameSize || data[0] != magicID {
		return false
	}
	// Plain Avro often begins with a zero byte too, for a null. But the next byte is rarely zero, as it is for such an id.
	const highestLikelyID = 1<<24 - 1
	id := binary.BigEndian.Uint32(data[1:])
	return id > 0 && id <= highestLikelyID
}

func beginsLikeGUID(data []byte) bool { return len(data) > len(guid{}) && data[0] == magicGUID }

// hasTextAsGUID reports whether data begins like a GUID whose second half is ASCII, which is rare for a hash. Any plain Avro
// that begins with true or -1 looks as if it had a GUID, and the letters of a string also pass for numbers and lengths.
func hasTextAsGUID(data []byte) bool {
	const size = len(guid{})
	return beginsLikeGUID(data) && !slices.ContainsFunc(data[1:][size/2:size], func(b byte) bool { return b >= utf8.RuneSelf })
}

// In Avro's single-object encoding, a marker and the fingerprint of the schema come before the data.
const (
	singleObjectMarker     = "\xc3\x01"
	singleObjectHeaderSize = len(singleObjectMarker) + 8
)

// fingerprintIn returns the fingerprint of data that begins like a single object, or nil.
func fingerprintIn(data []byte) []byte {
	if len(data) < singleObjectHeaderSize || string(data[:len(singleObjectMarker)]) != singleObjectMarker {
		return nil
	}
	return data[len(singleObjectMarker):singleObjectHeaderSize]
}
