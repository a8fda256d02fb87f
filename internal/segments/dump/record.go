package dump

import (
	"bytes"
	"io"
	"path/filepath"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/recordbatch"
)

// recordWriter renders records. Each worker has one. The text of a record may be
// larger than memory, so it is passed on in pieces.
//
// A Decoder converts a key or value to text with its function append. Its function cut returns a place at or before a
// limit at which a long value can be split without changing the text.
type recordWriter struct {
	*logDump
	// full takes a full piece of text, and returns an empty buffer.
	full func(text []byte) []byte

	// A numbers value is a reusable piece of text in which only the numbers change.
	lines  [3]*numbers // the start of a line of text or of an envelope, by timestamp type
	object *numbers    // the start of an object in JSON
	part   []byte      // a scratch buffer for the text of a value

	status isolation.Status // of the current batch, once one of its records is selected
}

// line returns the start of a line, up to the keys of the headers.
func (w *recordWriter) line(t recordbatch.TimestampType) *numbers {
	n := &w.lines[t-recordbatch.NoTimestampType]
	if *n == nil {
		*n = newNumbers("| offset: ", " "+t.String()+": ", " keySize: ", " valueSize: ", " sequence: ", " headerKeys: [")
	}
	return *n
}

// flushIfFull passes dst on if it has reached pieceSize, and returns the buffer to continue with.
func (w *recordWriter) flushIfFull(dst []byte) []byte {
	if len(dst) >= pieceSize {
		return w.full(dst)
	}
	return dst
}

// longValue is the size of the parts in which longer values are rendered.
const longValue = 64 << 10

// value appends the text of a key or value. A long one is rendered in parts, if it can be split.
func (w *recordWriter) value(dst, b []byte, decoder *Decoder) []byte {
	for len(b) > longValue && decoder.cut != nil {
		n := decoder.cut(b, longValue)
		dst = w.flushIfFull(decoder.append(dst, b[:n]))
		b = b[n:]
	}
	return decoder.append(dst, b)
}

// content appends a key or a value as JSON. It may be absent, and flags may hide or encode it. class is the decoder from a
// flag such as --key-decoder-class. base64Mark is appended after base64, and may be a further field that says so.
func (w *recordWriter) content(dst, b []byte, present bool, class *Decoder, base64Mark string) []byte {
	switch {
	case !present || !w.PrintData:
		return append(dst, "null"...)
	case w.ValueFormat == ValueBase64:
		return w.base64(dst, b, base64Mark)
	case w.ValueFormat != ValueDecoded:
		return w.quoted(dst, b, new(w.decoderOr(*class)))
	case class.verbatim, class.isTooShort(b):
		return w.stringOrBase64(dst, b, base64Mark)
	case class.numberSize > 0:
		return class.append(dst, b)
	}
	return w.quoted(dst, b, class)
}

// stringOrBase64 appends b as a JSON string if it is UTF-8, and otherwise in base64 with a mark.
func (w *recordWriter) stringOrBase64(dst, b []byte, base64Mark string) []byte {
	if len(b) <= longValue { // if b turns out not to be UTF-8, the escaped text is dropped
		if escaped, ascii := jsonvalue.AppendEscaped(append(dst, '"'), b); ascii || utf8.Valid(b) {
			return append(escaped, '"')
		}
	} else if utf8.Valid(b) {
		return w.quoted(dst, b, nil)
	}
	return w.base64(dst, b, base64Mark)
}

func (w *recordWriter) base64(dst, b []byte, mark string) []byte {
	dst = w.value(append(dst, '"'), b, &base64Text)
	return append(append(dst, '"'), mark...)
}

// quoted appends the text of b as a JSON string. If decoder is nil, the text is b itself.
func (w *recordWriter) quoted(dst, b []byte, decoder *Decoder) []byte {
	dst = append(dst, '"')
	for {
		n := len(b)
		if n > longValue && (decoder == nil || decoder.cut != nil) {
			n = longValue
			if decoder != nil {
				n = decoder.cut(b, n)
			}
		}
		part := b[:n]
		if decoder != nil {
			w.part = decoder.append(w.part[:0], part)
			part = w.part
		}
		dst, _ = jsonvalue.AppendEscaped(dst, part)
		if b = b[n:]; len(b) == 0 {
			return append(dst, '"')
		}
		dst = w.flushIfFull(dst)
	}
}

// RecordJSON renders single records in the format of a dump of their log, with keys
// and values.
type RecordJSON struct {
	writer recordWriter
	out    io.Writer
	line   []byte
	err    error
}

// NewRecordJSON returns a RecordJSON that writes to out, with the value format and
// decoders of the options.
func NewRecordJSON(out io.Writer, o *Options) *RecordJSON {
	options := *o
	options.PrintData = true
	r := &RecordJSON{out: out}
	r.writer.logDump = &logDump{Options: &options}
	r.writer.full = func(text []byte) []byte {
		if r.err == nil {
			_, r.err = r.out.Write(text)
		}
		return text[:0]
	}
	return r
}

// Write writes the object of a record of b, which is in file, with a newline. It
// may be a control record. more contains further fields, each with a comma before
// it.
func (r *RecordJSON) Write(file string, b *recordbatch.Batch, record *recordbatch.Record, more string) error {
	if d := r.writer.logDump; d.file != file || d.origin == "" {
		dir, _ := filepath.Abs(filepath.Dir(file)) // without a working directory, the topic is unknown
		name, hasName := logdir.ParsePartitionDir(filepath.Base(dir))
		d.file = file
		d.origin = originJSON(file, name, hasName)
		r.writer.object = nil // it contains the name of the previous file
	}
	var notDecoded decoded // neither with a schema nor as a record of an internal topic
	line := bytes.TrimSuffix(r.writer.json(r.line, b, record, notDecoded), []byte("}\n"))
	r.line = r.writer.full(append(append(line, more...), "}\n"...))
	return r.err
}
