package schemas

import (
	"encoding/binary"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the layout of what may come before the data of a key or value. Whether it is really there is for framing.go
// to decide.

// Confluent's serializers put a frame before the data, or into a record header. Its first byte says
// whether an id or a GUID of the schema follows.
const (
	magicID   = 0
	magicGUID = 1

	idFrameSize   = 5 // the magic byte and a 32-bit id
	guidFrameSize = 1 + len(guid{})
)

// The record headers that may have the frame instead of the data.
const (
	keyFrameHeader   = "__key_schema_id"
	valueFrameHeader = "__value_schema_id"
)

// frame is the id or the GUID of a schema. For Protobuf, message indexes follow it. The zero value is no frame.
type frame struct {
	size     int                 // without the message indexes
	schemaID int32               // 0 for a GUID
	header   *recordbatch.Header // has the frame; nil if the data begins with it
}

// frameAt reads the beginning of data as a frame, if it has a magic byte and is long enough.
func frameAt(data []byte) frame {
	switch {
	case len(data) >= idFrameSize && data[0] == magicID:
		return frame{size: idFrameSize, schemaID: int32(binary.BigEndian.Uint32(data[1:]))}
	case len(data) >= guidFrameSize && data[0] == magicGUID:
		return frame{size: guidFrameSize}
	}
	return frame{}
}

func (f frame) exists() bool { return f.size > 0 }

func (f frame) isGUID() bool { return f.size == guidFrameSize }

// positionInData returns the position in the data that corresponds to a position in or after the frame.
func (f frame) positionInData(position int) int {
	if f.header != nil {
		return 0
	}
	return position
}

// part is a key or a value as it is stored.
type part struct {
	data      []byte
	isPresent bool
	header    recordbatch.Header // has the frame if it has a value
}

// holderOfFrame returns the bytes that begin with the frame, if the part has one.
func (p *part) holderOfFrame() []byte {
	if p.header.HasValue {
		return p.header.Value
	}
	return p.data
}

// frame returns the frame of a part that is known to have one.
func (p *part) frame() frame {
	f := frameAt(p.holderOfFrame())
	if p.header.HasValue {
		f.header = &p.header
	}
	return f
}

// parts are the key and the value of a record.
type parts struct {
	key, value part
	offset     int64
}

// set takes the parts of r. It runs for every record, so it only marks the old headers as absent.
func (p *parts) set(r *recordbatch.Record) {
	p.key.data, p.key.isPresent, p.key.header.HasValue = r.Key, r.HasKey, false
	p.value.data, p.value.isPresent, p.value.header.HasValue = r.Value, r.HasValue, false
	p.offset = r.Offset
	if r.HeaderCount == 0 {
		return
	}
	for h := range r.Headers() { // the last one counts
		switch string(h.Key) {
		case keyFrameHeader:
			p.key.header = h
		case valueFrameHeader:
			p.value.header = h
		}
	}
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
