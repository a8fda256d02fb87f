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

// batchLine writes the lines of batches as DumpLogSegments of 4.4.0 prints them. It keeps
// the parts that seldom change.
type batchLine struct {
	of                 batchTraits
	flags, time, codec []byte // each up to the next number
}

type batchTraits struct {
	horizon       int64
	leaderEpoch   int32
	producerEpoch int16
	attributes    recordbatch.Attributes
	magic         int8
}

func (l *batchLine) append(dst []byte, b *recordbatch.Batch) []byte {
	traits := batchTraits{0, b.PartitionLeaderEpoch, b.ProducerEpoch, b.Attributes, b.Magic}
	if ms, ok := b.DeleteHorizonMs(); ok {
		traits.horizon = ms
	}
	if l.flags == nil || l.of != traits {
		l.of = traits
		l.prepare(b)
	}
	if b.IsLegacy() {
		dst = appendInt(dst, "offset: ", b.LastOffset())
	} else {
		dst = appendRange(append(dst, "baseOffset: "...), b.BaseOffset(), " lastOffset: ", b.LastOffset())
		dst = appendInt(dst, " count: ", int64(b.Count))
		dst = appendRange(append(dst, " baseSequence: "...), int64(b.BaseSequence), " lastSequence: ", int64(b.LastSequence()))
		dst = appendInt(dst, " producerId: ", b.ProducerID)
	}
	dst = appendNumber(append(dst, l.flags...), b.Position)
	dst = appendNumber(append(dst, l.time...), b.MaxTimestamp)
	dst = appendInt(dst, " size: ", b.Size)
	dst = appendNumber(append(dst, l.codec...), int64(b.CRC))
	return append(appendBool(dst, " isvalid: ", b.Valid()), '\n')
}

func (l *batchLine) prepare(b *recordbatch.Batch) {
	dst := l.flags[:0]
	if !b.IsLegacy() {
		dst = appendInt(dst, " producerEpoch: ", int64(b.ProducerEpoch))
		dst = appendInt(dst, " partitionLeaderEpoch: ", int64(b.PartitionLeaderEpoch))
		dst = appendBool(dst, " isTransactional: ", b.IsTransactional())
		dst = appendBool(dst, " isControl: ", b.IsControl())
		if ms, ok := b.DeleteHorizonMs(); ok {
			dst = append(appendInt(dst, " deleteHorizonMs: OptionalLong[", ms), ']')
		} else {
			dst = append(dst, " deleteHorizonMs: OptionalLong.empty"...)
		}
	}
	l.flags = append(dst, " position: "...)
	l.time = append(append(append(l.time[:0], ' '), b.TimestampType().String()...), ": "...)
	dst = append(appendInt(l.codec[:0], " magic: ", int64(b.Magic)), " compresscodec: "...)
	l.codec = append(append(dst, b.Codec().String()...), " crc: "...)
}

// appendRange appends two numbers, which are equal in a batch of one record.
func appendRange(dst []byte, first int64, label string, last int64) []byte {
	with := appendNumber(dst, first)
	if first != last {
		return appendInt(with, label, last)
	}
	return append(append(with, label...), with[len(dst):]...)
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
