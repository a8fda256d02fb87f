package schemas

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
	format, name string
	decode       func(*writer) *Error // appends the writer's data from its readPosition on to its JSON

	// Only for Avro:
	fingerprint    uint64
	ignoresDecimal bool

	// Only for Protobuf:
	schema      *protoSchema
	message     *protoMessage
	topMessages []*protoMessage // of the file that defines the message; the indexes of a frame count in them
}

// avroVersion returns the decoder for a whole schema.
func avroVersion(t *avroType) *version {
	decode := func(w *writer) (err *Error) {
		if w.isProbe {
			err = w.skipAvro(t, 0)
		} else {
			err = t.write(w, t)
		}
		if err == nil && w.readPosition < len(w.data) {
			return w.fail("the schema only accounts for %d of its %d bytes", w.readPosition, len(w.data))
		}
		return err
	}
	return &version{format: formatAvro, name: t.name, decode: decode, fingerprint: t.fingerprint, ignoresDecimal: t.ignoresDecimal}
}

func protobufVersion(s *protoSchema, m *protoMessage) *version {
	decode := func(w *writer) *Error {
		whole := w.rest()
		if err := s.write(w, m, whole); err != nil || !w.hasExtraBytes {
			return err
		}
		// A newer version of the type may have added some fields, but a message without any known one is of another type.
		if known, _, _ := w.split(m, whole); len(known) == 0 {
			w.readPosition = int(whole.start)
			return w.fail("it has only fields that %s doesn't know", m.name)
		}
		return nil
	}
	top := s.cacheMessages(m.descriptor.ParentFile().Messages())
	return &version{format: formatProtobuf, name: m.name, decode: decode, schema: s, message: m, topMessages: top}
}

// messageAt returns the message that the indexes of a frame name in this version, or nil.
func (v *version) messageAt(indexes []int64) *protoMessage { return messageAt(v.topMessages, indexes) }

// decodePlain decodes the key or the value of the record at an offset with d.plain.
func (d *sideDecoder) decodePlain(to *Side, p *part, stated Framing, offset int64) {
	r := d.chooseReading(p, stated, offset)
	to.Format, to.Name, to.IsFromFile = r.format, r.name, true
	to.Err, to.LooksFramed = r.err, r.looksFramed
	if to.Err == nil {
		to.JSON, to.ID, to.HasUnknownFields, to.PackedAny = d.out, r.schemaID, d.hasExtraBytes, d.packedAny
	}
}
