package recordbatch

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
)

// RecordField is one field of a record or of a legacy message.
type RecordField struct {
	// Record is the index of the record in its batch. It is −1 for the key and the value of a wrapper itself, and for a
	// fault that is in no record.
	Record int
	// Position is that of the field's first byte in the file, or in the decompressed records if Decompressed is set.
	Position     int64
	Decompressed bool
	Bytes        []byte // they belong to the decoder
	Name         string // as in Kafka's documentation, such as "offsetDelta"
	Value        string
	// Err says why the decoding fails at this field. It is then the last one, and has no Value.
	Err error
}

// mostExplained is how many decompressed bytes of a batch Fields holds in memory.
const mostExplained = 16 << 20

var errNotExplained = fmt.Errorf("%w: only the first %d MiB are explained", ErrDecompressLimit, mostExplained>>20)

// Fields yields the fields that follow the header of b, up to the first fault. It is for showing a batch to a person.
// b.Data must hold the whole batch.
func (d *Decoder) Fields(b *Batch) iter.Seq[RecordField] {
	return func(yield func(RecordField) bool) {
		header := Layout(b.Magic)
		headerEnd := header[len(header)-1].Start + header[len(header)-1].Size
		if len(b.Data) < headerEnd {
			return
		}
		r := &fieldReader{yield: yield, data: b.Data, at: headerEnd, end: len(b.Data), start: b.Position, record: -1}
		compressed := b.Codec() != CodecNone
		payload := b.Data[headerEnd:]
		if b.IsLegacy() {
			if !compressed {
				r.record = 0
			}
			payload = r.keyAndValue()
		}
		switch isEmpty := b.Count == 0 && len(payload) == 0; {
		case r.stopped, isEmpty, b.IsLegacy() && !compressed:
			return
		case compressed:
			r = &fieldReader{yield: yield, decompressed: true, record: -1}
			r.data, r.cutBy = d.decompressAll(b, payload)
			r.end = len(r.data)
		}
		if b.IsLegacy() {
			r.messages()
		} else {
			r.records(b)
		}
	}
}

// decompressAll returns the decompressed bytes of a payload. With an error, it returns those before the fault.
func (d *Decoder) decompressAll(b *Batch, payload []byte) ([]byte, error) {
	defer d.release()
	if err := d.decompressor.Reset(b.Codec(), b.Magic, payload); err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(&d.decompressor, mostExplained+1))
	if len(data) > mostExplained {
		return data, errNotExplained
	}
	return data, err
}

// fieldReader reads fields from data[at:end], and yields them. After a fault, or if the caller wants no more, it is
// stopped, and all its methods do nothing.
type fieldReader struct {
	yield   func(RecordField) bool
	stopped bool

	data         []byte
	at, end      int
	start        int64 // the position of data[0]
	decompressed bool
	cutBy        error // why the decompressed data ends early
	record       int
}

func (r *fieldReader) emit(name string, size int, value string, err error) {
	if r.stopped {
		return
	}
	field := RecordField{Record: r.record, Position: r.start + int64(r.at), Decompressed: r.decompressed,
		Bytes: r.data[r.at : r.at+size], Name: name, Value: value, Err: err}
	r.stopped = !r.yield(field) || err != nil
	r.at += size
}

// fail yields a field that can't be decoded, with all bytes that it could have.
func (r *fieldReader) fail(name string, err error) {
	if errors.Is(err, errRecordCut) && r.end == len(r.data) {
		err = cmp.Or(r.cutBy, err)
	}
	r.emit(name, r.end-r.at, "", err)
}

// variable reads a number of variable length. remark, if not nil, returns what to say after the number, or why the
// number is impossible.
func (r *fieldReader) variable(name string, read func([]byte, int) (int64, int), remark func(int64) (string, error)) int64 {
	n, next := read(r.data[:r.end], r.at)
	if next > r.end {
		r.fail(name, positionError(next))
		return 0
	}
	r.emitNumber(name, next-r.at, n, remark)
	return n
}

// fixed is like variable, for a number of size bytes.
func (r *fieldReader) fixed(name string, size int, remark func(int64) (string, error)) int64 {
	if size > r.end-r.at {
		r.fail(name, errRecordCut)
		return 0
	}
	n := signed(r.data[r.at : r.at+size])
	r.emitNumber(name, size, n, remark)
	return n
}

func (r *fieldReader) emitNumber(name string, size int, n int64, remark func(int64) (string, error)) {
	value := fmt.Sprint(n)
	if remark != nil {
		more, err := remark(n)
		if err != nil {
			r.emit(name, size, "", err)
			return
		}
		value += more
	}
	r.emit(name, size, value, nil)
}

func varint32(b []byte, at int) (int64, int) {
	n, next := varint(b, at)
	return int64(n), next
}

func nullIfNegative(size int64) (string, error) {
	if size < 0 {
		return ", so it is null", nil
	}
	return "", nil
}

// content reads the bytes of a key or a value.
func (r *fieldReader) content(name string, size int64) []byte {
	const shown = 40
	if left := int64(r.end - r.at); size > left {
		r.fail(name, fmt.Errorf("%w: the length is %d, but only %d bytes are left", errRecordCut, size, left))
	}
	if size <= 0 || r.stopped {
		return nil
	}
	data := r.data[r.at : r.at+int(size)]
	value := fmt.Sprintf("%+q", data[:min(size, shown)])
	if size > shown {
		value += "..."
	}
	r.emit(name, len(data), value, nil)
	return data
}

// within reads the fields of a record or a message that declares a size. If fewer bytes are there, the fields show
// where they end.
func (r *fieldReader) within(size int64, fields func()) {
	missing := size - int64(r.end-r.at)
	r.end = r.at + int(min(size, int64(r.end-r.at)))
	fields()
	if left := r.end - r.at; left > 0 {
		r.fail("rest", fmt.Errorf("%w: %d", errRecordLeft, left))
	} else if missing > 0 {
		r.fail("rest", fmt.Errorf("%w: it has %d bytes fewer than its length says", errRecordCut, missing))
	}
	r.end = len(r.data)
}

func atLeast(smallest int64) func(int64) (string, error) {
	return func(n int64) (string, error) {
		if n < smallest {
			return "", fmt.Errorf("%d is impossible, because the minimum is %d", n, smallest)
		}
		return "", nil
	}
}

// records reads the records of a v2 batch. It has the same rules as parseRecord.
func (r *fieldReader) records(b *Batch) {
	count := 0
	for ; count < int(b.Count) && r.at < r.end && !r.stopped; count++ {
		r.record = count
		if size := r.variable("length", varint32, atLeast(0)); !r.stopped {
			r.within(size, func() { r.recordBody(b) })
		}
	}
	r.record = -1
	switch {
	case r.at < r.end:
		r.fail("rest", fmt.Errorf("%w: the header counts %d records", ErrTrailingBytes, b.Count))
	case r.cutBy != nil:
		r.fail("rest", r.cutBy)
	case count != int(b.Count):
		r.fail("rest", fmt.Errorf("%w: the header counts %d records, but there are %d", ErrCount, b.Count, count))
	}
}

func (r *fieldReader) recordBody(b *Batch) {
	r.fixed("attributes", 1, nil)
	r.variable("timestampDelta", varlong, func(delta int64) (string, error) {
		if b.TimestampType() == LogAppendTime {
			return ", but the batch's maxTimestamp applies", nil
		}
		return fmt.Sprintf(", so the timestamp is %d", b.BaseTimestamp+delta), nil
	})
	r.variable("offsetDelta", varint32, func(delta int64) (string, error) {
		return fmt.Sprintf(", so the offset is %d", b.Offset+delta), nil
	})
	r.content("key", r.variable("keyLength", varint32, nullIfNegative))
	r.content("value", r.variable("valueLength", varint32, nullIfNegative))
	for left := r.variable("headersCount", varint32, atLeast(0)); left > 0 && !r.stopped; left-- {
		r.content("headerKey", r.variable("headerKeyLength", varint32, atLeast(0)))
		r.content("headerValue", r.variable("headerValueLength", varint32, nullIfNegative))
	}
}

// keyAndValue reads the end of a legacy message, and returns its value.
func (r *fieldReader) keyAndValue() (value []byte) {
	r.content("key", r.fixed("keyLength", 4, nullIfNegative))
	value = r.content("value", r.fixed("valueLength", 4, nullIfNegative))
	if left := r.end - r.at; left > 0 {
		r.fail("rest", fmt.Errorf("%w: %d", errRecordLeft, left))
	}
	return value
}

// messages reads the messages inside a wrapper.
func (r *fieldReader) messages() {
	for r.record = 0; r.at < r.end && !r.stopped; r.record++ {
		r.fixed("offset", 8, nil)
		if size := r.fixed("length", 4, atLeast(minMessageV0)); !r.stopped {
			r.within(size, r.innerMessage)
		}
	}
	r.record = -1
	if r.cutBy != nil {
		r.fail("rest", r.cutBy)
	}
}

func (r *fieldReader) innerMessage() {
	const crcSize = 4
	if r.end-r.at < crcSize {
		r.fail("crc", errRecordCut)
		return
	}
	stored := binary.BigEndian.Uint32(r.data[r.at:])
	computed := checksum(1, r.data[r.at-LogOverhead:r.end])
	r.emit("crc", crcSize, checksumText(stored, computed), nil)
	magic := r.fixed("magic", 1, nil)
	r.fixed("attributes", 1, nil)
	if magic == 1 {
		r.fixed("timestamp", 8, nil)
	}
	r.keyAndValue()
}
