package schemas

import "encoding/binary"

// This file decodes plain keys and values, which have no frame that names their schema. Since only the user says what
// the schema is, it is stricter than a registry's deserializer, so that a wrong schema is noticed.

// Plain is the one type of all keys or all values. Several goroutines may use it.
type Plain struct {
	format, name string
	decode       func(*writer) *Error // appends all of the writer's data to its JSON
	// IgnoresDecimal means that an Avro decimal has invalid parameters, so that it is read as bytes.
	IgnoresDecimal bool
}

// plainAvro returns the decoder for t, which is the schema or one of its types.
func plainAvro(schema, t *avroType) *Plain {
	return &Plain{format: formatAvro, name: t.name, IgnoresDecimal: schema.ignoresDecimal, decode: func(w *writer) *Error {
		if err := t.write(w, t); err != nil {
			return err
		}
		if w.readPosition < len(w.data) {
			return w.fail("the schema only accounts for %d of its %d bytes", w.readPosition, len(w.data))
		}
		return nil
	}}
}

func plainProtobuf(s *protoSchema, m *protoMessage) *Plain {
	return &Plain{format: formatProtobuf, name: m.name, decode: func(w *writer) *Error {
		whole := span{end: int32(len(w.data))}
		if err := s.write(w, m, whole); err != nil || !w.hasExtraBytes {
			return err
		}
		// A newer version of the type may have added some fields, but a message without any known one is of another type.
		if known, _, _ := w.split(m, whole); len(known) == 0 {
			w.readPosition = 0
			return w.fail("it has only fields that %s doesn't know", m.name)
		}
		return nil
	}}
}

// decodePlain decodes a key or value with d.plain.
func (d *sideDecoder) decodePlain(to *Side, data []byte) {
	// Framed Avro can fit the schema by accident, because the zeros of a frame are also nulls and empty strings.
	if beginsLikeID(data) {
		d.reset(data[idFrameSize:])
		to.LooksFramed = d.plain.decode(&d.writer) == nil
	}
	d.reset(data)
	to.Format, to.Name, to.IsFromFile = d.plain.format, d.plain.name, true
	to.Err = d.plain.decode(&d.writer)
	if to.Err == nil && len(d.out) > maxText {
		to.Err = d.tooLong()
	}
	if to.Err != nil {
		to.LooksFramed = beginsLikeID(data) || beginsLikeGUID(data)
		return
	}
	to.JSON, to.HasUnknownFields = d.out, d.hasExtraBytes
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
