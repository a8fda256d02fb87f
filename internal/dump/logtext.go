package dump

import (
	"cmp"
	"strconv"

	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

func appendBool(dst []byte, label string, v bool) []byte {
	dst = append(dst, label...)
	return strconv.AppendBool(dst, v)
}

// appendBatchText appends the line of a batch as DumpLogSegments of 4.4.0 prints
// it.
func appendBatchText(dst []byte, b *recordbatch.Batch) []byte {
	if b.IsLegacy() {
		dst = appendInt(dst, "offset: ", b.LastOffset())
	} else {
		dst = appendInt(dst, "baseOffset: ", b.BaseOffset())
		dst = appendInt(dst, " lastOffset: ", b.LastOffset())
		dst = appendInt(dst, " count: ", int64(b.Count))
		dst = appendInt(dst, " baseSequence: ", int64(b.BaseSequence))
		dst = appendInt(dst, " lastSequence: ", int64(b.LastSequence()))
		dst = appendInt(dst, " producerId: ", b.ProducerID)
		dst = appendInt(dst, " producerEpoch: ", int64(b.ProducerEpoch))
		dst = appendInt(dst, " partitionLeaderEpoch: ", int64(b.PartitionLeaderEpoch))
		dst = appendBool(dst, " isTransactional: ", b.IsTransactional())
		dst = appendBool(dst, " isControl: ", b.IsControl())
		if ms, ok := b.DeleteHorizonMs(); ok {
			dst = appendInt(dst, " deleteHorizonMs: OptionalLong[", ms)
			dst = append(dst, ']')
		} else {
			dst = append(dst, " deleteHorizonMs: OptionalLong.empty"...)
		}
	}
	dst = appendInt(dst, " position: ", b.Position)
	dst = append(dst, ' ')
	dst = append(dst, b.TimestampType().String()...)
	dst = appendInt(dst, ": ", b.MaxTimestamp)
	dst = appendInt(dst, " size: ", b.Size)
	dst = appendInt(dst, " magic: ", int64(b.Magic))
	dst = append(dst, " compresscodec: "...)
	dst = append(dst, b.Codec().String()...)
	dst = appendInt(dst, " crc: ", int64(b.CRC))
	dst = appendBool(dst, " isvalid: ", b.Valid())
	return append(dst, '\n')
}

// text appends the line of a record.
func (w *recordWriter) text(dst []byte, b *recordbatch.Batch, r *recordbatch.Record, d decoded) []byte {
	prefix := " "
	if w.SkipRecordMetadata {
		prefix = "| "
	} else {
		line := w.line(b.TimestampType())
		dst = line.append(dst, r.Offset, r.Timestamp, int64(r.KeySize()), int64(r.ValueSize()), int64(r.Sequence))
		if r.Legacy {
			dst = dst[:len(dst)-len(line.text)+line.values[3].end]
			dst = appendBool(dst, " isValid: ", r.Valid())
			dst = appendInt(dst, " crc: ", int64(r.CRC))
		} else {
			if r.HeaderCount > 0 {
				dst = w.headerKeys(dst, r)
			}
			dst = append(dst, ']')
		}
		if b.IsControl() {
			dst = appendControlText(dst, r)
		}
	}
	s := cmp.Or(d.schema, &noSchema)
	if d.internal != nil {
		dst = w.appendInternalText(dst, prefix, d.internal)
	} else if w.PrintData && !b.IsControl() {
		if r.HasKey {
			dst = append(dst, prefix...)
			dst = append(dst, "key: "...)
			dst = w.side(dst, r.Key, &w.keyText, &s.Key)
			prefix = " "
		}
		if r.HasValue {
			dst = append(dst, prefix...)
			dst = append(dst, "payload: "...)
			dst = w.side(dst, r.Value, &w.valueText, &s.Value)
		}
	}
	if s.Failed() {
		dst = text.AppendQuoted(append(dst, " error: "...), s.Failure())
	}
	if w.doubtful {
		dst = append(dst, " aborted: unknown"...)
	}
	return append(dst, '\n')
}

func (w *recordWriter) headerKeys(dst []byte, r *recordbatch.Record) []byte {
	first := true
	for h := range r.Headers() {
		if !first {
			dst = append(dst, ',')
		}
		first = false
		dst = w.room(w.value(dst, h.Key, &w.headerText))
	}
	return dst
}

func appendControlText(dst []byte, r *recordbatch.Record) []byte {
	c, err := recordbatch.ParseControl(r)
	if err != nil {
		return append(dst, " controlType: (malformed)"...)
	}
	if c.IsEndTransaction {
		dst = append(dst, " endTxnMarker: "...)
		dst = append(dst, c.Type.String()...)
		return appendInt(dst, " coordinatorEpoch: ", int64(c.CoordinatorEpoch))
	}
	if with, err := message.ControlText(dst, int16(c.Type), c.Body); err == nil {
		return with
	}
	dst = append(dst, " controlType: "...)
	dst = append(dst, c.Type.String()...)
	dst = appendInt(dst, "(", int64(c.Type))
	return append(dst, ')')
}
