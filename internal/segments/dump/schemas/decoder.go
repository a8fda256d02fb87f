package schemas

import (
	"encoding/binary"

	"github.com/kafsck/kafsck/recordbatch"
)

// Confluent's serializers put a frame before the data, or into a record header. Its first byte says
// whether an id or a GUID of the schema follows.
const (
	magicID   = 0
	magicGUID = 1

	idFrameSize = 5 // the magic byte and a 32-bit id

	longSize = 8 // a plain 64-bit integer often looks like a frame with a small record
)

// LooksFramed guesses without any schemas whether data is in the wire format of a registry.
func LooksFramed(data []byte) bool { return beginsLikeID(data) && len(data) != longSize }

// The record headers that may have the frame instead of the data.
const (
	keyFrameHeader   = "__key_schema_id"
	valueFrameHeader = "__value_schema_id"
)

// FrameID tells the frames of records apart. A positive one is the id of a schema.
type FrameID int32

// The other values of FrameID.
const (
	NoFrame       FrameID = 0
	FrameInHeader FrameID = -1
)

// GuessFrames returns the frames of a record's key and value, if they look framed or a header has their frame.
func GuessFrames(r *recordbatch.Record) (key, value FrameID) {
	key, value = guessFrame(r.Key), guessFrame(r.Value)
	for h := range r.Headers() {
		switch string(h.Key) {
		case keyFrameHeader:
			key = FrameInHeader
		case valueFrameHeader:
			value = FrameInHeader
		}
	}
	return key, value
}

func guessFrame(data []byte) FrameID {
	if !LooksFramed(data) {
		return NoFrame
	}
	return FrameID(frameIn(data).schemaID)
}

// Decoder decodes the records of one topic. It is for one goroutine.
type Decoder struct {
	key, value  sideDecoder
	record      Record
	valueHeader recordbatch.Header // of the current record; it may name the schema of the value
}

// sideDecoder decodes the keys or the values, with plain or with registry. If it has neither, they stay as they are.
type sideDecoder struct {
	plain    *Plain
	registry *Registry
	subject  string  // such as "orders-value"
	expected bool    // whether data without a schema is an error
	last     *stored // the schema that was last found by id, which the next record usually has too
	indexes  []int64 // for Protobuf, the path to the message type in the schema
	writer           // holds the input (data), the readPosition that errors report, and the JSON (out)
}

// Sources say where the schemas of records come from. Any of them may be nil.
type Sources struct {
	// Key and Value decide for their side, even if its data has a frame. The Registry serves a side without one of them.
	Key, Value *Plain
	Registry   *Registry
}

// Decoder returns a decoder for a topic, whose name is "" if it is unknown. With the registry, keys or
// values must decode if the topic has a subject for them; with allValues, values
// always must. Other data is decoded only if every byte fits a known schema.
func (s Sources) Decoder(topic string, allValues bool) *Decoder {
	d := &Decoder{key: s.side(s.Key, topic+"-key"), value: s.side(s.Value, topic+"-value")}
	d.value.expected = d.value.expected || allValues
	return d
}

func (s Sources) side(plain *Plain, subject string) sideDecoder {
	if plain != nil || s.Registry == nil {
		return sideDecoder{plain: plain, isStrict: true}
	}
	return sideDecoder{registry: s.Registry, subject: subject, expected: s.Registry.hasSubject(subject)}
}

// DecodeKey begins to decode a record. The result has only the key, and is valid until the next record.
func (d *Decoder) DecodeKey(r *recordbatch.Record) *Record {
	var keyHeader recordbatch.Header
	d.valueHeader = recordbatch.Header{}
	if r.HeaderCount > 0 {
		for h := range r.Headers() {
			switch string(h.Key) {
			case keyFrameHeader:
				keyHeader = h
			case valueFrameHeader:
				d.valueHeader = h
			}
		}
	}
	d.record = Record{}
	if r.HasKey {
		d.key.decode(&d.record.Key, r.Key, &keyHeader)
	}
	return &d.record
}

// DecodeValue completes the record that DecodeKey has begun. It returns nil if it has no schema, without any doubt.
func (d *Decoder) DecodeValue(r *recordbatch.Record) *Record {
	if r.HasValue {
		d.value.decode(&d.record.Value, r.Value, &d.valueHeader)
	}
	if d.record.HasNoSchema() && !d.record.HasDoubt() {
		return nil
	}
	return &d.record
}

func (d *sideDecoder) decode(to *Side, data []byte, header *recordbatch.Header) {
	switch {
	case d.plain != nil:
		d.decodePlain(to, data, header)
	case d.registry != nil:
		d.decodeFramed(to, data, header)
	}
}

// decodeFramed decodes a key or value, whose frame is in header if that has a value. The result is empty if the data has
// no schema and needs none. After a permanent deletion of the schema it sets both JSON and Err, because kafsck can still
// decode the data, but consumers can't.
func (d *sideDecoder) decodeFramed(to *Side, data []byte, header *recordbatch.Header) {
	guess := !d.expected && !header.HasValue
	// If nothing says that the data has a schema, skip data that can't be a frame, or may be a number.
	if guess && (len(data) < idFrameSize || len(data) == longSize || data[0] > magicGUID) {
		return
	}
	s, err := d.begin(data, header)
	if s != nil {
		to.ID, to.Format = s.ID, s.Format
	}
	if err == nil {
		to.Name, err = d.body(s)
	}
	switch {
	case guess && err != nil && (s != nil || d.hasPlausibleID(data)):
		*to = Side{Doubt: err}
	case guess && (err != nil || d.hasExtraBytes): // the data only happened to look like a frame
		*to = Side{}
	case err != nil:
		to.Err = err
	case s.hardDeleted:
		d.readPosition = 0
		to.JSON, to.PackedAny = d.out, d.packedAny
		to.Err = d.fail("schema %d was deleted permanently, so consumers can't get it", s.ID)
	default:
		to.JSON, to.PackedAny = d.out, d.packedAny
	}
}

// maxIDGap is how far above the highest known id an unknown one is still plausible. A registry counts its ids up from 1,
// or from 100,001 in Confluent Cloud. Random bytes begin with such a frame about once in five million times.
const maxIDGap = 200_000

// hasPlausibleID reports whether data of at least idFrameSize bytes begins with an id that a registry may have assigned.
// An unknown GUID is never plausible, because any 16 bytes could be one.
func (d *sideDecoder) hasPlausibleID(data []byte) bool {
	const lengthSize = 4
	beginsWithItsLength := int64(binary.BigEndian.Uint32(data)) == int64(len(data)-lengthSize)
	if data[0] != magicID || beginsWithItsLength {
		return false
	}
	id := int64(binary.BigEndian.Uint32(data[1:]))
	return id > 0 && id <= int64(d.registry.highestID)+maxIDGap
}

// begin reads the frame and returns the schema that it names. It leaves d.readPosition at the start of the encoded
// data.
func (d *sideDecoder) begin(data []byte, header *recordbatch.Header) (*stored, *Error) {
	if !header.HasValue {
		d.reset(data)
		return d.frame()
	}
	d.reset(header.Value)
	s, err := d.frame()
	if err != nil {
		err.Byte, err.Reason = 0, "header "+string(header.Key)+": "+err.Reason
	}
	d.reset(data)
	return s, err
}

// frame reads the id or the GUID of a schema, and Protobuf's message indexes.
func (d *sideDecoder) frame() (s *stored, err *Error) {
	switch b := d.data; {
	case len(b) == 0:
		return nil, d.fail("no schema id: it is empty")
	case b[0] > magicGUID:
		return nil, d.fail("no schema id: unknown magic byte 0x%02x", b[0])
	case b[0] == magicID && len(b) >= idFrameSize:
		id := int32(binary.BigEndian.Uint32(b[1:]))
		if d.last == nil || d.last.ID != id {
			d.last = d.registry.find(id, d.subject)
		}
		s = d.last
		d.readPosition = 1
		if s == nil {
			return nil, d.fail("schema %d is not among the schemas", id)
		}
		d.readPosition = idFrameSize
	case b[0] == magicGUID && len(b) > len(guid{}):
		id := guid(b[1:])
		// Any subject with this GUID will do, but pick prefers a version that wasn't deleted permanently.
		s = pick(d.registry.byGUID[id], func(*stored) bool { return true })
		d.readPosition = 1
		if s == nil {
			return nil, d.fail("schema %v is not among the schemas", id)
		}
		d.readPosition += len(id)
	default:
		d.readPosition = len(b)
		return nil, d.fail("it ends inside the schema id")
	}
	if s.Format == formatProtobuf {
		d.indexes, err = d.messageIndexes(d.indexes[:0])
	}
	return s, err
}

// messageIndexes reads a count and that many indexes, which it appends to an empty slice. They are zigzag varints, as
// Avro's longs are. No index means the first message.
func (w *writer) messageIndexes(indexes []int64) ([]int64, *Error) {
	count, err := w.long()
	for err == nil && count <= maxDepth && int64(len(indexes)) < count {
		var index int64
		index, err = w.long()
		indexes = append(indexes, index)
	}
	if err != nil || int64(len(indexes)) != count {
		return indexes, w.fail("the message indexes are malformed")
	}
	if count == 0 {
		indexes = append(indexes, 0)
	}
	return indexes, nil
}

// body converts the data after the frame to JSON in d.out. It returns the name of the record or message type, if any.
func (d *sideDecoder) body(s *stored) (name string, err *Error) {
	c, invalid := d.registry.codecOf(s)
	if invalid != nil {
		return "", d.fail("kafsck can't use schema %d: %v", s.ID, invalid)
	}
	if name, err = c.decode(&d.writer, d.indexes); err == nil && len(d.out) > maxText {
		err = d.tooLong()
	}
	return name, err
}
