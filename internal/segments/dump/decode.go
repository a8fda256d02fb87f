package dump

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file decodes a record with the decoders that decoding.go has chosen for its file.

// decoded is a record that was decoded, either as one of an internal topic or with a schema. At most one field is set.
type decoded struct {
	internal *topics.Decoded
	schema   *schemas.Record
}

func (d decoded) failed() bool {
	internalFailed := d.internal != nil && d.internal.Err != nil
	schemaFailed := d.schema != nil && d.schema.Failed()
	return internalFailed || schemaFailed
}

// failure says why a record has failed, or is empty if it hasn't.
func (d decoded) failure() string {
	if d.internal != nil && d.internal.Err != nil {
		return d.internal.Err.Error()
	}
	return cmp.Or(d.schema, &noSchema).Failure()
}

// hasFields reports whether it is a record of an internal topic, and has been decoded.
func (d decoded) hasFields() bool { return d.internal != nil && d.internal.Err == nil }

// hasContents reports whether a decoder has taken the record for one of its own.
func (d decoded) hasContents() bool {
	s := cmp.Or(d.schema, &noSchema)
	return d.internal != nil || s.Key.JSON != nil || s.Value.JSON != nil || s.Failed()
}

// searchedKey returns the decoded key, or nil. Unlike decodedKey, it has what Kafka's tool prints for an error. It is valid
// until the next use of w.part.
func (w *renderer) searchedKey(d decoded) []byte {
	if d.internal == nil {
		return cmp.Or(d.schema, &noSchema).Key.JSON
	}
	var hasText bool
	if w.part, hasText = d.internal.AppendKey(w.part[:0]); !hasText {
		return nil
	}
	return w.part
}

// searchedValue is the same for the value.
func (w *renderer) searchedValue(d decoded) []byte {
	if d.internal == nil {
		return cmp.Or(d.schema, &noSchema).Value.JSON
	}
	var hasText bool
	if w.part, hasText = d.internal.AppendPayload(w.part[:0]); !hasText {
		return nil
	}
	return w.part
}

// decodeKey begins to decode a record, unless it is a control record. A record of an internal topic is decoded
// completely, because a damaged value also changes the text of its key.
func (w *renderer) decodeKey(b *recordbatch.Batch, r *recordbatch.Record) (d decoded) {
	switch {
	case b.IsControl():
	case w.topic != topics.None:
		d.internal = w.internal.Decode(w.topic, r)
	case w.decodes():
		d.schema = w.schemaDecoderOfLog().DecodeKey(r)
	}
	return d
}

func (w *renderer) schemaDecoderOfLog() *schemas.Decoder {
	if w.schemaDecoder == nil {
		// With --only-undecodable, a value that fits no schema is an error even if the topic has no subject.
		w.schemaDecoder = w.schemas.Decoder(w.name, w.OnlyUndecodable && !w.lacksRegistry)
	}
	return w.schemaDecoder
}

// decodeValue completes the result of decodeKey.
func (w *renderer) decodeValue(d decoded) decoded {
	if d.schema != nil {
		d.schema = w.schemaDecoder.DecodeValue()
	}
	return d
}
