package dump

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file applies the filters for the contents of records.

// Header chooses records that have a header of this name whose value matches.
type Header struct {
	Name  string
	Value *regexp.Regexp
}

// ParseHeader parses NAME=REGEXP. A name alone matches any value.
func ParseHeader(s string) (Header, error) {
	name, pattern, _ := strings.Cut(s, "=")
	value, err := regexp.Compile(pattern)
	return Header{name, value}, err
}

// noSchema is the empty result for a record that was not decoded with a schema.
var noSchema schemas.Record

// matches reports whether a record passes all filters for contents. A pattern may match
// the bytes, or the text that is printed for them. d has the record as decoded with a schema (d.schema), or as a
// record of one of Kafka's internal topics (d.internal). Both are nil for any other record.
func (w *renderer) matches(b *recordbatch.Batch, r *recordbatch.Record, d decoded) bool {
	s := cmp.Or(d.schema, &noSchema)
	key, value := s.Key.JSON, s.Value.JSON
	if d.internal != nil && w.Key != nil {
		key, _ = d.internal.AppendKey(nil)
	}
	if d.internal != nil && w.Value != nil {
		value, _ = d.internal.AppendPayload(nil)
	}
	return (!w.OnlyUndecodable || d.failed()) &&
		(w.Key == nil || r.HasKey && w.match(w.Key, r.Key, key, &w.KeyText)) &&
		(w.Value == nil || r.HasValue && !b.IsControl() && w.match(w.Value, r.Value, value, &w.ValueText)) &&
		w.hasHeaders(r)
}

// match reports whether a pattern matches a key or a value in any of its forms: decoded with a schema, as it is
// printed, or as raw bytes. class is the decoder from a flag such as --key-decoder-class.
func (w *renderer) match(pattern *regexp.Regexp, raw, decoded []byte, class *Decoder) bool {
	switch {
	case decoded != nil && pattern.Match(decoded):
		return true
	case w.ValueFormat == ValueDecoded && w.Format == JSON && w.matchBase64(pattern, raw):
		return true
	case w.ValueFormat == ValueDecoded && class.verbatim: // the printed text is the raw bytes
		return pattern.Match(raw)
	case w.ValueFormat == ValueRedacted: // don't match the printed hash, which a short pattern would often match by chance
		w.part = class.append(w.part[:0], raw)
	default:
		w.part = w.ValueFormat.text(*class).append(w.part[:0], raw)
	}
	return pattern.Match(w.part) || pattern.Match(raw)
}

// matchBase64 matches what JSON prints for bytes that aren't UTF-8. The pattern must cover
// all of that, because a short pattern would often occur in base64 text by chance.
func (w *renderer) matchBase64(pattern *regexp.Regexp, raw []byte) bool {
	if utf8.Valid(raw) {
		return false
	}
	w.part = base64Text.append(w.part[:0], raw)
	return len(pattern.Find(w.part)) == len(w.part)
}

// hasHeaders reports whether a record has a matching header for every name that was asked for. If
// there are several patterns for one name, one match is enough.
func (w *renderer) hasHeaders(r *recordbatch.Record) bool {
	for _, needed := range w.Headers {
		if !slices.ContainsFunc(w.Headers, func(h Header) bool { return h.Name == needed.Name && w.hasHeader(r, h) }) {
			return false
		}
	}
	return true
}

func (w *renderer) hasHeader(r *recordbatch.Record, want Header) bool {
	var notDecoded []byte // headers aren't decoded with a schema
	for h := range r.Headers() {
		if string(h.Key) == want.Name && w.match(want.Value, h.Value, notDecoded, &StringText) {
			return true
		}
	}
	return false
}
