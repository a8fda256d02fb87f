package dump

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/base/text/javatext"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file prints records in the shape of a Template.

// rawText prints bytes as they are. A long value is split only between characters, because on a
// terminal each part is escaped separately.
var rawText = Decoder{append: func(dst, b []byte) []byte { return append(dst, b...) }, cut: javatext.Boundary}

// boundTemplate is a Template that is ready for the records of one file.
type boundTemplate struct {
	parts                   []templatePart
	key, value, headerValue Decoder
	plain                   Decoder // for other text from the files, such as the names of headers
	// cutsHeaders means that names and values of headers end at their first zero byte, as in kcat.
	cutsHeaders bool
	raw         bool // keys and values that no decoder understands are printed as they are
}

// bindTemplate prepares the format string for the records of a partition. It fails if the string has %t or %p, and
// the directory's name gives no topic and partition.
func (o *Options) bindTemplate(p *logdir.Partition) (t boundTemplate, err error) {
	t.plain = o.forTerminal(rawText)
	t.key = o.forTerminal(o.rawDecoderOr(o.KeyText))
	t.value = o.forTerminal(o.rawDecoderOr(o.ValueText))
	t.headerValue = o.forTerminal(o.rawDecoderOr(StringText))
	// The output only imitates kcat if it needs no escaping for a terminal, and no format such as hex was chosen.
	likeKcat := !o.Terminal && o.ValueFormat == ValueDecoded
	t.cutsHeaders = likeKcat
	t.raw = likeKcat && o.KeyText.verbatim && o.ValueText.verbatim
	t.parts, err = o.Template.partsFor(p, t.plain)
	return t, err
}

// forTerminal returns a decoder that escapes control and other invisible characters, if the output is a terminal.
func (o *Options) forTerminal(decoder Decoder) Decoder {
	if o.Terminal {
		return quoted(decoder)
	}
	return decoder
}

// rawDecoderOr is like decoderOr, but keeps the bytes where Kafka's tool would replace invalid UTF-8. class is the decoder
// from a flag such as --key-decoder-class.
func (o *Options) rawDecoderOr(class Decoder) Decoder {
	if class.verbatim {
		class = rawText
	}
	return o.decoderOr(class)
}

// separator returns the text after %s, if the template has nothing else, as in '%s\n'.
func (t *boundTemplate) separator() (text string, onlyValues bool) {
	const longest = 16 // keeps the text of a batch about as small as the batch
	if !t.raw || len(t.parts) == 0 || t.parts[0] != (templatePart{token: valueToken}) {
		return "", false
	}
	if len(t.parts) == 1 {
		return "", true
	}
	after := t.parts[1]
	return after.text, after.token == noToken && len(after.text) <= longest
}

// appendedValues is a short cut for exporting all values, which should cost little more than
// copying the log. It returns false if the records of b must be rendered one by one.
func (w *renderer) appendedValues(b *recordbatch.Batch) (done bool) {
	if w.Format != Formatted || b.Size > pieceSize || w.batchIsUnchecked || w.OnlyDamaged {
		return false
	}
	// After compaction, only the records themselves show whether any of them is before the log start offset.
	if w.deleted.from(b.BaseOffset()).Any() {
		return false
	}
	separator, onlyValues := w.template.separator()
	inRange := b.BaseOffset() >= w.FromOffset && b.LastOffset() <= w.ToOffset && !w.byTime()
	unlimited := w.Limit < 0 // the dump doesn't stop after a number of records
	if onlyValues && inRange && unlimited && w.selectsOnlyByRanges() && w.statusOf(b) == isolation.StatusCommitted {
		w.out.text, done = b.AppendValues(w.out.text, separator)
	}
	return done
}

// formatted appends a record in the shape of the format string. Each part is a literal text followed by a token. d is
// zero unless the record was decoded with a schema, or as a record of one of Kafka's internal topics.
//
// A raw key or value is appended directly, unless it is so long that it must be written in pieces. w.part is a scratch
// buffer.
func (w *recordWriter) formatted(dst []byte, r *recordbatch.Record, d decoded) []byte {
	t := &w.template
	for i := range t.parts {
		part := &t.parts[i]
		if len(part.text) == 1 { // most separators are one byte, which is faster to append than a string
			dst = append(dst, part.text[0])
		} else if part.text != "" {
			dst = append(dst, part.text...)
		}
		switch part.token {
		case offsetToken:
			dst = appendNumber(dst, r.Offset)
		case timestampToken:
			dst = appendNumber(dst, r.Timestamp)
		case keySizeToken:
			dst = appendNumber(dst, int64(r.KeySize()))
		case valueSizeToken:
			dst = appendNumber(dst, int64(r.ValueSize()))
		case binarySizeToken: // %R
			w.part = binary.BigEndian.AppendUint32(w.part[:0], uint32(r.ValueSize()))
			dst = t.plain.append(dst, w.part)
		case keyToken:
			if t.raw && d == (decoded{}) && len(r.Key) <= longValue {
				dst = append(dst, r.Key...)
			} else if r.HasKey {
				dst = w.formattedKey(dst, r, d)
			}
		case valueToken:
			if t.raw && d == (decoded{}) && len(r.Value) <= longValue {
				dst = append(dst, r.Value...)
			} else if r.HasValue {
				dst = w.formattedValue(dst, r, d)
			}
		case headersToken:
			dst = w.formattedHeaders(dst, r)
		}
	}
	return dst
}

// formattedKey appends the decoded key, or else its bytes.
func (w *recordWriter) formattedKey(dst []byte, r *recordbatch.Record, d decoded) []byte {
	if decodedText := w.decodedKey(d); len(decodedText) > 0 {
		return w.value(dst, decodedText, &w.template.plain)
	}
	return w.value(dst, r.Key, &w.template.key)
}

// formattedValue appends the decoded value, or else its bytes.
func (w *recordWriter) formattedValue(dst []byte, r *recordbatch.Record, d decoded) []byte {
	if decodedText := w.decodedValue(d); len(decodedText) > 0 {
		return w.value(dst, decodedText, &w.template.plain)
	}
	return w.value(dst, r.Value, &w.template.value)
}

// decodedKey returns the text of a decoded key, or nothing. It is valid until the next use of w.part.
func (w *recordWriter) decodedKey(d decoded) []byte {
	if d.internal != nil && d.internal.Err == nil {
		w.part, _ = d.internal.AppendKey(w.part[:0])
		return w.part
	}
	return cmp.Or(d.schema, &noSchema).Key.JSON
}

// decodedValue returns the text of a decoded value, or nothing. It is valid until the next use of w.part.
func (w *recordWriter) decodedValue(d decoded) []byte {
	if d.internal != nil && d.internal.Err == nil {
		w.part, _ = d.internal.AppendPayload(w.part[:0])
		return w.part
	}
	return cmp.Or(d.schema, &noSchema).Value.JSON
}

// formattedHeaders appends name=value for each header, separated by commas.
func (w *recordWriter) formattedHeaders(dst []byte, r *recordbatch.Record) []byte {
	t, comma := &w.template, ""
	for h := range r.Headers() {
		if t.cutsHeaders {
			h.Key, _, _ = bytes.Cut(h.Key, []byte{0})
			h.Value, _, _ = bytes.Cut(h.Value, []byte{0})
		}
		dst = w.value(append(dst, comma...), h.Key, &t.plain)
		dst = append(dst, '=')
		if h.HasValue {
			dst = w.value(dst, h.Value, &t.headerValue)
		} else {
			dst = append(dst, "NULL"...)
		}
		dst = w.flushIfFull(dst)
		comma = ","
	}
	return dst
}
