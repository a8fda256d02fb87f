package recordbatch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
)

// Record is one record of a batch, or one legacy message. Its slices belong
// to the decoder and are valid until its next step.
type Record struct {
	Offset    int64
	Timestamp int64 // epoch milliseconds; −1 none
	Sequence  int32 // −1 none
	Key       []byte
	Value     []byte
	HasKey    bool // false: the key is null, not just empty
	HasValue  bool // false: the value is null, a tombstone

	// HeaderCount and the raw headers of a v2 record; see Headers.
	HeaderCount int
	headers     []byte

	// For a v0 or v1 message, inner or not: its own magic and checksum.
	Legacy      bool
	Magic       int8
	CRC         uint32
	ComputedCRC uint32
}

// Header is a header of a v2 record. Kafka's clients write the key as UTF-8,
// but nothing guarantees it.
type Header struct {
	Key      []byte
	Value    []byte
	HasValue bool // false: the value is null
}

// KeySize returns the size of the key in bytes, −1 for null.
func (r *Record) KeySize() int {
	if !r.HasKey {
		return -1
	}
	return len(r.Key)
}

// ValueSize returns the size of the value in bytes, −1 for null.
func (r *Record) ValueSize() int {
	if !r.HasValue {
		return -1
	}
	return len(r.Value)
}

// Valid reports whether a legacy message's own checksum is right. A v2 record
// has none and is always valid.
func (r *Record) Valid() bool { return !r.Legacy || r.CRC == r.ComputedCRC }

// Headers yields the record's headers in order. They were checked when the
// record was decoded.
func (r *Record) Headers() iter.Seq[Header] {
	return func(yield func(Header) bool) {
		at := 0
		for range r.HeaderCount {
			var h Header
			if at = parseRecordHeader(&h, r.headers, at); at > len(r.headers) || !yield(h) {
				return
			}
		}
	}
}

// SameHeaders reports whether two records have the same headers in the same order.
func SameHeaders(a, b *Record) bool {
	if a.HeaderCount != b.HeaderCount {
		return false
	}
	var x, y Header
	atX, atY := 0, 0
	for range a.HeaderCount {
		atX, atY = parseRecordHeader(&x, a.headers, atX), parseRecordHeader(&y, b.headers, atY)
		if x.HasValue != y.HasValue || !bytes.Equal(x.Key, y.Key) || !bytes.Equal(x.Value, y.Value) {
			return false
		}
	}
	return true
}

var (
	errRecordCut     = errors.New("the record ends too early")
	errLongVarint    = errors.New("a variable-length number has too many bytes")
	errRecordLeft    = errors.New("extra bytes after the record's last field")
	errHeaderCount   = errors.New("wrong number of headers")
	errHeaderKeySize = errors.New("a header key has a negative size")
)

// positionError returns why a field could not be read. The parsers in this file return an error as one of the
// positions cutShort, tooLong and nullKey. These are past the end of any data, so later reads fail too, and one
// check after several fields is enough.
func positionError(at int) error {
	switch at {
	case tooLong:
		return errLongVarint
	case nullKey:
		return errHeaderKeySize
	}
	return errRecordCut
}

// varBytes returns the bytes at b[at:], which are preceded by their length, and
// the position after them. present is false if the length is negative, which
// means null.
func varBytes(b []byte, at int) (value []byte, present bool, next int) {
	size, at := varint(b, at)
	if size < 0 {
		return nil, false, at
	}
	end := at + int(size)
	if end > len(b) {
		return nil, false, max(at, cutShort)
	}
	return b[at:end:end], true, end
}

// parseRecordHeader decodes the header at b[at:] and returns the position after
// it.
func parseRecordHeader(h *Header, b []byte, at int) (next int) {
	var ok bool
	if h.Key, ok, at = varBytes(b, at); !ok && at <= len(b) {
		return nullKey
	}
	h.Value, h.HasValue, at = varBytes(b, at)
	return at
}

// parseRecord decodes the body of a v2 record, without its length field:
//
//	attributes (1), timestamp delta (varlong), offset delta (varint),
//	key length (varint) and key, value length (varint) and value,
//	header count (varint) and headers
//
// A negative key or value length is null. Source: DefaultRecord.readFrom.
func parseRecord(r *Record, body []byte, b *Batch) error {
	timestampDelta, at := varlong(body, 1) // the attributes of a record are unused
	offsetDelta, at := varint(body, at)
	r.setOffsetAndTime(b, timestampDelta, offsetDelta)
	r.Key, r.HasKey, at = varBytes(body, at)
	r.Value, r.HasValue, at = varBytes(body, at)
	count, at := varint(body, at)
	if at > len(body) {
		return positionError(at)
	}
	r.HeaderCount, r.headers = int(count), body[at:]
	if count != 0 {
		// A header takes at least two bytes; until it is checked, the count
		// may be wrong.
		if count < 0 || int(count) > len(body)-at {
			return fmt.Errorf("%w: %d", errHeaderCount, count)
		}
		var h Header
		for range count {
			if at = parseRecordHeader(&h, body, at); at > len(body) {
				return positionError(at)
			}
		}
	}
	if at != len(body) {
		return fmt.Errorf("%w: %d", errRecordLeft, len(body)-at)
	}
	return nil
}

// shortRecord is the layout of a v2 record of the usual kind: no headers, and at most two
// bytes for each number. It is small enough to stay in registers.
type shortRecord struct {
	size                        int // with the length field
	timestampDelta, offsetDelta int32
	// content is where the key and the value are.
	content shortContent
}

type shortContent struct {
	keyAt              int
	keySize, valueSize int32 // negative for null
}

// measureShortRecord returns the layout of the record at the start of b. Its size is 0
// unless the record is intact, and of the usual kind.
func measureShortRecord(b []byte) shortRecord {
	if len(b) < 10 { // the reads up to the key's length, which follow, don't check the bounds
		return shortRecord{}
	}
	word := binary.LittleEndian.Uint64(b)
	length, n := shortVarint(word)
	// Skip the length and the byte of attributes. The & 63 saves the compiler a check for too large a shift.
	timestampDelta, m := shortVarint(word >> ((8*n + 8) & 63))
	offsetDelta, o := shortVarint(word >> ((8*(n+m) + 8) & 63))
	at := n + 1 + m + o
	keySize, k := shortVarint(uint64(binary.LittleEndian.Uint16(b[at:])))
	keyAt := at + k
	at = keyAt + max(0, int(keySize))
	size := n + int(length)
	// n, m, o and k are the widths of the four varints. A width of 0 means more than two bytes.
	if n == 0 || m == 0 || o == 0 || k == 0 || size > len(b) || at+2 > size {
		return shortRecord{}
	}
	valueSize, v := shortVarint(uint64(binary.LittleEndian.Uint16(b[at:])))
	headersAt := at + v + max(0, int(valueSize))
	if v == 0 || headersAt != size-1 || b[headersAt] != 0 {
		return shortRecord{}
	}
	return shortRecord{size, timestampDelta, offsetDelta, shortContent{keyAt, keySize, valueSize}}
}

// parseShortRecord is the fast path for the v2 record at the start of b. It returns the size with the length field. It
// returns 0 if the record is damaged or isn't a shortRecord, and the caller must then use parseRecord.
func parseShortRecord(r *Record, b []byte, batch *Batch) (size int) {
	s := measureShortRecord(b)
	if s.size == 0 {
		return 0
	}
	r.Key, r.HasKey = nil, s.content.keySize >= 0
	if r.HasKey {
		end := s.content.keyAt + int(s.content.keySize)
		r.Key = b[s.content.keyAt:end:end]
	}
	r.Value, r.HasValue = nil, s.content.valueSize >= 0
	if r.HasValue {
		end := s.size - 1
		r.Value = b[end-int(s.content.valueSize) : end : end]
	}
	r.setOffsetAndTime(batch, int64(s.timestampDelta), s.offsetDelta)
	r.HeaderCount, r.headers = 0, nil
	return s.size
}

// setOffsetAndTime computes the offset, the timestamp and the sequence number of a v2 record from its deltas and the
// header of its batch.
func (r *Record) setOffsetAndTime(b *Batch, timestampDelta int64, offsetDelta int32) {
	r.Offset = b.Offset + int64(offsetDelta)
	r.Timestamp = b.BaseTimestamp + timestampDelta
	if b.Attributes&logAppendTimeBit != 0 {
		r.Timestamp = b.MaxTimestamp
	}
	r.Sequence = -1
	if b.BaseSequence >= 0 {
		r.Sequence = AddSequence(b.BaseSequence, offsetDelta)
	}
}

// parseMessage decodes the body of a v0 or v1 message, data[12:] of its
// entry:
//
//	crc (4), magic (1), attributes (1), [timestamp (8), v1],
//	key length (4) and key, value length (4) and value
//
// A negative length is null. r.Offset stays as it is, because the body has no offset. Source: LegacyRecord.
func parseMessage(r *Record, message []byte) error {
	if len(message) < minMessageV0 {
		return errRecordCut
	}
	*r = Record{
		Offset: r.Offset, Timestamp: -1, Sequence: -1,
		Legacy: true, Magic: int8(message[4]),
		CRC:         binary.BigEndian.Uint32(message),
		ComputedCRC: crc32.ChecksumIEEE(message[legacyCRCStart-LogOverhead:]), // from the magic on
	}
	at := 6
	if r.Magic == 1 {
		if len(message) < minMessageV1 {
			return errRecordCut
		}
		r.Timestamp = int64(binary.BigEndian.Uint64(message[at:]))
		at += 8
	}
	var err error
	if r.Key, r.HasKey, at, err = takeSized(message, at); err != nil {
		return err
	}
	if r.Value, r.HasValue, at, err = takeSized(message, at); err != nil {
		return err
	}
	if at != len(message) {
		return fmt.Errorf("%w: %d", errRecordLeft, len(message)-at)
	}
	return nil
}

// takeSized reads a 4-byte length and that many bytes.
func takeSized(b []byte, at int) (value []byte, present bool, next int, err error) {
	if len(b)-at < 4 {
		return nil, false, at, errRecordCut
	}
	size := int(int32(binary.BigEndian.Uint32(b[at:])))
	at += 4
	if size < 0 {
		return nil, false, at, nil
	}
	if size > len(b)-at {
		return nil, false, at, errRecordCut
	}
	return b[at : at+size : at+size], true, at + size, nil
}
