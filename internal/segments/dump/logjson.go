package dump

import (
	"encoding/base64"
	"strconv"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file writes batches and records as JSON lines for dump. A decoded value has a record's content in the format of
// an internal topic or of a schema, and is zero if the record wasn't decoded.

// AppendRedactedBatch appends the object of a batch in file, with a newline and without checksums. The first offset and
// the count come from in, because the header of a legacy wrapper doesn't have them.
func AppendRedactedBatch(dst []byte, file string, b *recordbatch.Batch, in recordbatch.Inspection) []byte {
	return appendBatchJSON(dst, appendText(nil, file), b, in, true /* redacted */)
}

func appendBatchJSON(dst, fileJSON []byte, b *recordbatch.Batch, in recordbatch.Inspection, redacted bool) []byte {
	dst = append(dst, `{"type":"batch","file":`...)
	dst = append(dst, fileJSON...)
	dst = appendInt(dst, `,"position":`, b.Position)
	dst = appendInt(dst, `,"size":`, b.Size)
	dst = appendInt(dst, `,"baseOffset":`, in.FirstOffset)
	dst = appendInt(dst, `,"lastOffset":`, b.LastOffset())
	dst = appendInt(dst, `,"count":`, int64(in.Count))
	dst = appendInt(dst, `,"baseSequence":`, int64(b.BaseSequence))
	dst = appendInt(dst, `,"lastSequence":`, int64(b.LastSequence()))
	dst = appendInt(dst, `,"producerId":`, b.ProducerID)
	dst = appendInt(dst, `,"producerEpoch":`, int64(b.ProducerEpoch))
	dst = appendInt(dst, `,"partitionLeaderEpoch":`, int64(b.PartitionLeaderEpoch))
	dst = appendBool(dst, `,"isTransactional":`, b.IsTransactional())
	dst = appendBool(dst, `,"isControl":`, b.IsControl())
	if ms, ok := b.DeleteHorizonMs(); ok {
		dst = appendInt(dst, `,"deleteHorizonMs":`, ms)
	} else {
		dst = append(dst, `,"deleteHorizonMs":null`...)
	}
	dst = append(dst, `,"timestampType":"`...)
	dst = append(dst, b.TimestampType().String()...)
	base := b.BaseTimestamp
	if b.IsLegacy() {
		base = b.MaxTimestamp
	}
	dst = appendInt(dst, `","baseTimestamp":`, base)
	dst = appendInt(dst, `,"maxTimestamp":`, b.MaxTimestamp)
	dst = appendInt(dst, `,"magic":`, int64(b.Magic))
	dst = append(dst, `,"codec":"`...)
	dst = append(dst, b.Codec().String()...)
	if redacted {
		dst = append(dst, `","crc":null,"computedCrc":null`...)
	} else {
		dst = appendInt(dst, `","crc":`, int64(b.CRC))
		dst = appendInt(dst, `,"computedCrc":`, int64(b.ComputedCRC))
	}
	dst = appendBool(dst, `,"valid":`, in.Valid)
	return append(dst, "}\n"...)
}

// originJSON returns the fields that say where a record is from.
func originJSON(file string, name logdir.PartitionDir, hasName bool) string {
	return string(appendText([]byte(`"file":`), file)) + "," + partitionJSON(name, hasName)
}

// partitionJSON returns the fields with a record's topic and partition, as in kcat. They are null unless the directory of
// the file has the name of a partition.
func partitionJSON(name logdir.PartitionDir, hasName bool) string {
	if !hasName {
		return `"topic":null,"partition":null`
	}
	fields := appendText([]byte(`"topic":`), name.Topic)
	return string(appendInt(fields, `,"partition":`, int64(name.Partition)))
}

// keyIsBase64 is the field that follows a key in base64.
const keyIsBase64 = `,"keyEncoding":"base64"`

// json appends the object of a record, or of a control record.
func (w *recordWriter) json(dst []byte, b *recordbatch.Batch, r *recordbatch.Record, d decoded) []byte {
	if b.IsControl() {
		return w.appendControlJSON(dst, b, r)
	}
	// w.object caches the text between the numbers, which is the same for all records of the file.
	if w.object == nil {
		w.object = newNumbers(`{"type":"record",`+w.origin+`,"batchPosition":`,
			`,"offset":`, `,"timestamp":`, `,"sequence":`, `,"keySize":`, `,"valueSize":`, `,"key":`)
	}
	dst = w.object.append(dst, b.Position, r.Offset, r.Timestamp, int64(r.Sequence), int64(r.KeySize()), int64(r.ValueSize()))
	isCommitted := w.status == isolation.StatusCommitted
	if w.plainJSON && isCommitted && d == (decoded{}) { // keys and values are printed as they are, without further fields
		if with, ok := appendTextContents(dst, r); ok {
			return with
		}
	}
	dst = w.content(dst, r.Key, r.HasKey, &w.KeyText, keyIsBase64)
	dst = w.content(append(dst, `,"value":`...), r.Value, r.HasValue, &w.ValueText, `,"valueEncoding":"base64"`)
	dst = append(dst, `,"headers":[`...)
	if r.HeaderCount > 0 {
		dst = w.headers(dst, r)
	}
	dst = append(dst, ']')
	if d.internal != nil {
		dst = d.internal.AppendJSON(append(dst, `,"decoded":`...))
	} else if d.schema != nil {
		dst = d.schema.AppendJSON(append(dst, `,"decoded":`...))
	}
	if w.consumer != nil && isCommitted { // only a dump of committed records has this field
		dst = append(dst, `,"aborted":false`...)
	}
	return w.endObject(dst, r)
}

// endObject ends the object of a record, with the marks for one that a consumer may not get.
func (w *recordWriter) endObject(dst []byte, r *recordbatch.Record) []byte {
	dst = w.deleted.appendMark(dst, r.Offset)
	dst = appendStatusMark(dst, w.status)
	return append(dst, "}\n"...)
}

// appendTextContents is a short cut for the end of the most common object, which has no headers,
// and a short key and value in UTF-8. For any other record, it returns false.
func appendTextContents(dst []byte, r *recordbatch.Record) (with []byte, ok bool) {
	if !r.HasValue || r.HeaderCount > 0 || len(r.Key)+len(r.Value) > longValue {
		return nil, false
	}
	if !r.HasKey {
		dst = append(dst, `null,"value":"`...)
	} else if with, ascii := jsonvalue.AppendEscaped(append(dst, '"'), r.Key); ascii || utf8.Valid(r.Key) {
		dst = append(with, `","value":"`...)
	} else {
		return nil, false
	}
	dst, ascii := jsonvalue.AppendEscaped(dst, r.Value)
	return append(dst, `","headers":[]}`+"\n"...), ascii || utf8.Valid(r.Value)
}

func (w *recordWriter) headers(dst []byte, r *recordbatch.Record) []byte {
	comma := ""
	for h := range r.Headers() {
		dst = append(dst, comma...)
		comma = ","
		// A header's key is always shown as text (or base64 if it isn't UTF-8), even if values are hidden or redacted.
		dst = w.stringOrBase64(append(dst, `{"key":`...), h.Key, keyIsBase64)
		dst = w.content(append(dst, `,"value":`...), h.Value, h.HasValue, &StringText, `,"encoding":"base64"`)
		dst = w.flushIfFull(append(dst, '}'))
	}
	return dst
}

func (d *logDump) appendControlJSON(dst []byte, b *recordbatch.Batch, r *recordbatch.Record) []byte {
	c, err := recordbatch.ParseControl(r)
	dst = append(dst, `{"type":"control",`...)
	dst = append(dst, d.origin...)
	dst = appendInt(dst, `,"batchPosition":`, b.Position)
	dst = appendInt(dst, `,"offset":`, r.Offset)
	dst = appendInt(dst, `,"timestamp":`, r.Timestamp)
	dst = append(dst, `,"controlType":"`...)
	dst = append(dst, c.Type.String()...)
	dst = appendInt(dst, `","version":`, int64(c.Version))
	dst = d.deleted.appendMark(dst, r.Offset)
	if c.IsEndTransaction && err == nil {
		dst = appendInt(dst, `,"coordinatorEpoch":`, int64(c.CoordinatorEpoch))
		return append(dst, "}\n"...)
	}
	dst = append(dst, `,"coordinatorEpoch":null,"controlTypeId":`...)
	dst = strconv.AppendInt(dst, int64(c.Type), 10)
	dst = append(dst, `,"body":`...)
	if err == nil {
		if body, err := message.ControlBody(int16(c.Type), c.Body); err == nil {
			dst = append(dst, body...)
			return append(dst, "}\n"...)
		}
	}
	if !r.HasValue {
		return append(dst, "null}\n"...)
	}
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, r.Value)
	return append(dst, `","encoding":"base64"}`+"\n"...)
}

func appendText(dst []byte, s string) []byte { return jsonvalue.AppendString(dst, []byte(s)) }
