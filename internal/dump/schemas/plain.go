package schemas

import (
	"encoding/binary"
	"fmt"
)

// This file decodes keys and values with the schema that the user has given. Since nothing else says that it is the
// right one, it is stricter than a registry's deserializer, so that a wrong schema is noticed.

// Plain is the type of all keys or all values, in one or more versions. Several goroutines may use it.
type Plain struct {
	versions []*version
	// IgnoredDecimals are the paths of the versions in which an Avro decimal has invalid parameters, so that it is read as bytes.
	IgnoredDecimals []string
}

// version is one version of a Plain.
type version struct {
	format, name   string
	decode         func(*writer) *Error // appends the writer's data from its readPosition on to its JSON
	fingerprint    uint64               // of an Avro schema
	ignoresDecimal bool
}

// avroVersion returns the decoder for a whole schema.
func avroVersion(t *avroType) *version {
	decode := func(w *writer) *Error {
		if err := t.write(w, t); err != nil {
			return err
		}
		if w.readPosition < len(w.data) {
			return w.fail("the schema only accounts for %d of its %d bytes", w.readPosition, len(w.data))
		}
		return nil
	}
	return &version{format: formatAvro, name: t.name, decode: decode, fingerprint: t.fingerprint, ignoresDecimal: t.ignoresDecimal}
}

func protobufVersion(s *protoSchema, m *protoMessage) *version {
	return &version{format: formatProtobuf, name: m.name, decode: func(w *writer) *Error {
		whole := span{start: int32(w.readPosition), end: int32(len(w.data))}
		if err := s.write(w, m, whole); err != nil || !w.hasExtraBytes {
			return err
		}
		// A newer version of the type may have added some fields, but a message without any known one is of another type.
		if known, _, _ := w.split(m, whole); len(known) == 0 {
			w.readPosition = int(whole.start)
			return w.fail("it has only fields that %s doesn't know", m.name)
		}
		return nil
	}}
}

// In Avro's single-object encoding, a marker and the fingerprint of the schema come before the data.
const (
	singleObjectMarker     = "\xc3\x01"
	singleObjectHeaderSize = len(singleObjectMarker) + 8
)

// attempt is the result of decoding a key or value with one version. Its JSON is in the writer until the next attempt.
type attempt struct {
	*version
	err *Error
}

// decodePlain decodes a key or value with d.plain.
func (d *sideDecoder) decodePlain(to *Side, data []byte) {
	var result attempt
	switch {
	case len(data) >= singleObjectHeaderSize && string(data[:len(singleObjectMarker)]) == singleObjectMarker:
		result = d.singleObject(data)
	case beginsLikeID(data):
		result, to.LooksFramed = d.withOrWithoutID(data)
	default:
		if result = d.bestVersion(data, 0); result.err != nil && beginsLikeGUID(data) {
			if framed := d.bestVersion(data, 1+len(guid{})); framed.err == nil {
				result = framed
			} else { // any data that begins with true looks like this, so the first error is more likely to help
				to.LooksFramed = true
			}
		}
	}
	to.Format, to.Name, to.Err, to.IsFromFile = result.format, result.name, result.err, true
	if to.Err == nil {
		to.JSON, to.HasUnknownFields, to.PackedAny = d.out, d.hasExtraBytes, d.packedAny
	}
}

// singleObject decodes data that begins with the marker, using the version that has its fingerprint.
func (d *sideDecoder) singleObject(data []byte) attempt {
	fingerprint := data[len(singleObjectMarker):singleObjectHeaderSize]
	for _, v := range d.plain.versions {
		if v.format == formatAvro && v.fingerprint == binary.LittleEndian.Uint64(fingerprint) {
			d.reset(data)
			d.readPosition = singleObjectHeaderSize
			return attempt{v, d.decodeVersion(v)}
		}
	}
	result := d.bestVersion(data, 0) // the marker is also the number -98
	if result.err != nil && result.format == formatAvro {
		d.readPosition = len(singleObjectMarker)
		result.err = d.fail("it is in Avro's single-object encoding, and was written with another schema, whose fingerprint is %x", fingerprint)
	}
	return result
}

// withOrWithoutID decodes data that begins like the id of a schema. Plain Avro can do so too, because the zeros of a
// frame are also nulls and empty strings. If the data fits both ways, it is taken as it is, and looksFramed is set.
func (d *sideDecoder) withOrWithoutID(data []byte) (result attempt, looksFramed bool) {
	fitsAsItIs := d.bestVersion(data, 0).err == nil
	result = d.bestVersion(data, idFrameSize)
	if fitsAsItIs {
		return d.bestVersion(data, 0), result.err == nil
	}
	if result.err != nil {
		result.err.Reason += fmt.Sprintf(", after what looks like a frame with the schema id %d", binary.BigEndian.Uint32(data[1:]))
	}
	return result, result.err != nil
}

// bestVersion decodes data after a registry's frame of this size, which may be 0, with the first version that explains
// all bytes. Without such a version, data that has no frame may have unknown Protobuf fields. If all versions fail, the
// result is that of the one that got furthest.
func (d *sideDecoder) bestVersion(data []byte, frameSize int) (best attempt) {
	for _, v := range d.plain.versions {
		err := d.try(v, data, frameSize)
		if err == nil && !d.hasExtraBytes {
			return attempt{v, nil}
		}
		if best.version == nil || best.err != nil && (err == nil || err.Byte > best.err.Byte) {
			best = attempt{v, err}
		}
	}
	if isOverwritten := best.err == nil && best.version != d.plain.versions[len(d.plain.versions)-1]; isOverwritten {
		best.err = d.try(best.version, data, frameSize)
	}
	return best
}

func (d *sideDecoder) try(v *version, data []byte, frameSize int) (err *Error) {
	d.reset(data)
	if frameSize == 0 {
		return d.decodeVersion(v)
	}
	d.readPosition = frameSize
	if v.format == formatProtobuf { // the indexes count in the registry's text of the schema, so only the user's type counts
		if d.indexes, err = d.messageIndexes(d.indexes[:0]); err != nil {
			return err
		}
	}
	if err = d.decodeVersion(v); err == nil && d.hasExtraBytes {
		d.readPosition = len(data)
		return d.fail("it has fields that the schema doesn't know")
	}
	return err
}

func (w *writer) decodeVersion(v *version) *Error {
	err := v.decode(w)
	if err == nil && len(w.out) > maxText {
		return w.tooLong()
	}
	return err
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
