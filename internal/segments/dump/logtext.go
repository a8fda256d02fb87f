package dump

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file formats batches and records in the text format of kafka-dump-log.sh. For speed, it uses the type numbers,
// a cached line with fixed labels in which only the changed digits are rewritten. Its text is that line, and
// values[i].last is the index in it of the last digit of number i.

func appendBool(dst []byte, label string, v bool) []byte {
	dst = append(dst, label...)
	return strconv.AppendBool(dst, v)
}

// batchLine writes the lines of batches as DumpLogSegments of 4.4.0 prints them.
type batchLine struct {
	traits batchTraits // of the previous batch
	line   *numbers    // the text for those traits, in which only the numbers change
	// earlier keeps the lines for other traits, because data batches and markers often alternate.
	earlier map[batchTraits]*numbers
}

// batchTraits decide the words of a line.
type batchTraits struct {
	attributes recordbatch.Attributes
	magic      int8
}

func (l *batchLine) append(dst []byte, b *recordbatch.Batch, checksum int64) []byte {
	// Attribute bits without a known meaning don't change the words.
	if traits := (batchTraits{b.Attributes &^ b.Attributes.Unknown(), b.Magic}); l.line == nil || l.traits != traits {
		if l.earlier == nil {
			l.earlier = make(map[batchTraits]*numbers)
		}
		l.traits = traits
		l.line = l.earlier[traits]
		if l.line == nil {
			l.line = newNumbers(batchLabels(b)...)
			l.earlier[traits] = l.line
		}
	}
	values := make([]int64, 0, 12)
	values = append(values, b.Offset)
	if !b.IsLegacy() {
		values = append(values, b.LastOffset(), int64(b.Count), int64(b.BaseSequence), int64(b.LastSequence()),
			b.ProducerID, int64(b.ProducerEpoch), int64(b.PartitionLeaderEpoch))
	}
	if ms, ok := b.DeleteHorizonMs(); ok {
		values = append(values, ms)
	}
	dst = l.line.append(dst, append(values, b.Position, b.MaxTimestamp, b.Size)...)
	dst = appendNumber(dst, checksum)
	if b.Valid() {
		return append(dst, " isvalid: true\n"...)
	}
	return append(dst, " isvalid: false\n"...)
}

// batchLabels returns the text before each number of a batch's line.
func batchLabels(b *recordbatch.Batch) []string {
	labels := []string{"offset: ", " position: "}
	if !b.IsLegacy() {
		labels = []string{"baseOffset: ", " lastOffset: ", " count: ", " baseSequence: ", " lastSequence: ", " producerId: ", " producerEpoch: ", " partitionLeaderEpoch: "}
		flags := fmt.Sprintf(" isTransactional: %t isControl: %t deleteHorizonMs: OptionalLong", b.IsTransactional(), b.IsControl())
		if b.Attributes.HasDeleteHorizon() {
			labels = append(labels, flags+"[", "] position: ")
		} else {
			labels = append(labels, flags+".empty position: ")
		}
	}
	return append(labels, " "+b.TimestampType().String()+": ", " size: ", fmt.Sprintf(" magic: %d compresscodec: %s crc: ", b.Magic, b.Codec()))
}

// text appends the line of a record. d has its decoded key and value, if it is a record of one of Kafka's internal
// topics or was decoded with a schema.
func (w *recordWriter) text(dst []byte, b *recordbatch.Batch, r *recordbatch.Record, d decoded) []byte {
	prefix := " "
	if w.SkipRecordMetadata {
		prefix = "| "
	} else {
		line := w.line(b.TimestampType()) // ends with "headerKeys: ["
		dst = line.append(dst, r.Offset, r.Timestamp, int64(r.KeySize()), int64(r.ValueSize()), int64(r.Sequence))
		if r.Legacy {
			// A message from before Kafka 0.11 has no sequence or headers, so cut the line after valueSize.
			const valueSize = 3 // its index among the numbers
			lineStart := len(dst) - len(line.text)
			dst = dst[:lineStart+line.values[valueSize].last+1]
			dst = appendBool(dst, " isValid: ", r.Valid())
			dst = appendInt(dst, " crc: ", w.shownChecksum(r.CRC))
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
			dst = w.keyOrValue(dst, r.Key, &w.keyText, &s.Key)
			prefix = " "
		}
		if r.HasValue {
			dst = append(dst, prefix...)
			dst = append(dst, "payload: "...)
			dst = w.keyOrValue(dst, r.Value, &w.valueText, &s.Value)
		}
	}
	if s.Failed() {
		dst = text.AppendQuoted(append(dst, " error: "...), s.Failure())
	}
	if w.Committed && w.status == isolation.StatusUnknown { // damage hides whether the batch's transaction was committed
		dst = append(dst, " aborted: unknown"...)
	}
	return append(dst, '\n')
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

func (w *recordWriter) headerKeys(dst []byte, r *recordbatch.Record) []byte {
	first := true
	for h := range r.Headers() {
		if !first {
			dst = append(dst, ',')
		}
		first = false
		dst = w.flushIfFull(w.value(dst, h.Key, &w.headerText))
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
