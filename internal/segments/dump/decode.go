package dump

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// decoding says what the keys and values of a file mean.
type decoding struct {
	topic     topics.Topic // the internal topic of Kafka whose format the records have, or None
	ownTopic  bool         // the file belongs to that topic, so a record that doesn't decode is damage
	printsRaw bool         // the records are only decoded for the patterns of a search

	schemas schemas.Sources // the schemas for a topic that isn't internal; may be empty
	name    string          // the name of that topic

	// lacksRegistry means that the user has asked for the schemas of a registry, but none were found.
	lacksRegistry bool
}

// decodes reports whether records go through a decoder, which gives them a text or an error.
func (d *decoding) decodes() bool {
	return d.givesText() || d.schemas.Keys.LeastSize > 0 || d.schemas.Values.LeastSize > 0
}

// givesText reports whether keys and values may be more than their bytes.
func (d *decoding) givesText() bool {
	return d.topic != topics.None || d.schemas.Key != nil || d.schemas.Value != nil || d.schemas.Registry != nil
}

// internalTopicOf returns the internal topic that a file belongs to, or None. A KRaft checkpoint always holds cluster
// metadata.
func internalTopicOf(e *logdir.Entry) topics.Topic {
	if e.ParsedName.Kind != logdir.KindLog {
		return topics.ClusterMetadata
	}
	return topics.ForDirectory(dirname.Above(e.FS().UnpackedPath(e.Path)))
}

// decodingOf chooses how to decode a file.
func (r *run) decodingOf(e *logdir.Entry, log *schemas.Log) (d decoding, err error) {
	if !r.PrintData || !r.NeedsDecodedText() {
		return d, nil
	}
	byDirectory := internalTopicOf(e)
	d.topic = r.Decode // the format that the user has named, if any
	if d.topic == topics.None && (r.DecodeAuto || r.SearchDecoded) {
		d.topic = byDirectory
		d.printsRaw = !r.DecodeAuto && byDirectory != topics.None
	}
	d.ownTopic = d.topic == byDirectory
	if wrongDecoder := d.topic != topics.None && byDirectory != topics.None && !d.ownTopic; wrongDecoder {
		r.sink.out.Note("note: %s: this decoder is for another internal topic, so decoding errors are expected, and don't show damage. "+
			"--decode auto chooses the right one", e.Path)
	}
	if d.topic == topics.None && byDirectory == topics.None && r.DecodesWithSchemas() {
		d.name = e.Partition().ParsedName.Topic
		d.schemas, err = r.schemasOf(e.Partition())
		d.lacksRegistry = d.schemas.Registry == r.registries.empty
	}
	d.schemas.Keys, d.schemas.Values = r.stated(r.KeyFraming, &r.KeyText), r.stated(r.ValueFraming, &r.ValueText)
	d.schemas.Log = log
	return d, err
}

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

// hasContents reports whether a decoder has taken the record for one of its own.
func (d decoded) hasContents() bool {
	s := cmp.Or(d.schema, &noSchema)
	return d.internal != nil || s.Key.JSON != nil || s.Value.JSON != nil || s.Failed()
}

// keyText returns the decoded key, or nil.
func (d decoded) keyText() []byte {
	if d.internal != nil {
		text, _ := d.internal.AppendKey(nil)
		return text
	}
	return cmp.Or(d.schema, &noSchema).Key.JSON
}

// valueText returns the decoded value, or nil.
func (d decoded) valueText() []byte {
	if d.internal != nil {
		text, _ := d.internal.AppendPayload(nil)
		return text
	}
	return cmp.Or(d.schema, &noSchema).Value.JSON
}

// decodeKey begins to decode a record according to the decoding of its file, whose fields are available through w.
// Control records are left alone. A record of an internal topic is decoded completely, because a damaged value also
// changes the text of its key.
func (w *renderer) decodeKey(b *recordbatch.Batch, r *recordbatch.Record) (d decoded) {
	switch {
	case b.IsControl():
	case w.topic != topics.None:
		d.internal = w.internal.Decode(w.topic, r)
	case w.decodes():
		if w.schemaDecoder == nil {
			// With --only-undecodable, a value that fits no schema is an error even if the topic has no subject.
			w.schemaDecoder = w.schemas.Decoder(w.name, w.OnlyUndecodable && !w.lacksRegistry)
		}
		d.schema = w.schemaDecoder.DecodeKey(r)
	}
	return d
}

// decodeValue completes the result of decodeKey.
func (w *renderer) decodeValue(d decoded) decoded {
	if d.schema != nil {
		d.schema = w.schemaDecoder.DecodeValue()
	}
	return d
}

// printable returns what may be printed of d. A ValueFormat such as redacted hides the decoded
// contents, and keeps only the errors that --only-undecodable asks for.
func (w *renderer) printable(d decoded) decoded {
	switch {
	case w.printsRaw, d.schema != nil && d.schema.HasNoSchema():
		return decoded{}
	case w.ValueFormat == ValueDecoded:
		return d
	case d.schema == nil || !w.OnlyUndecodable:
		return decoded{}
	case w.IsRedacted():
		d.schema.Redact() // the reason in an error could reveal the contents too
	}
	d.schema.Key.JSON, d.schema.Value.JSON = nil, nil
	return d
}

// appendInternalText appends the contents as Kafka's decoder for the topic prints them.
func (d *logDump) appendInternalText(dst []byte, prefix string, decoded *topics.Decoded) []byte {
	start := len(dst)
	if with, ok := decoded.AppendKey(append(append(dst, prefix...), "key: "...)); ok {
		dst, prefix = with, " "
	}
	if with, ok := decoded.AppendPayload(append(append(dst, prefix...), "payload: "...)); ok {
		dst = with
	}
	if d.Terminal {
		return quoteFrom(dst, start)
	}
	return dst
}

// keyOrValue appends a key or a value. s is the result of decoding it with a schema, and its JSON is used if there
// is any. Otherwise asText turns the raw bytes into text. quoteFrom and quoted escape control characters. JSON needs
// that on a terminal. Bytes that failed to decode always need it, so that the error stays on the same line.
func (w *recordWriter) keyOrValue(dst, raw []byte, asText *Decoder, s *schemas.Side) []byte {
	switch {
	case s.JSON != nil && w.Terminal:
		return quoteFrom(append(dst, s.JSON...), len(dst))
	case s.JSON != nil:
		return append(dst, s.JSON...)
	case s.Err != nil:
		return w.value(dst, raw, new(quoted(*asText)))
	}
	return w.value(dst, raw, asText)
}
