package recordbatch

import (
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// Topics that store segments, mirrors and backups have batches in the values of
// their records. If the batch around them is damaged, a search for the next
// intact batch finds the inner ones. They must not be mistaken for batches of
// the log: otherwise any producer could plant records that way. Their offsets
// may fit, so only the bytes around them can decide.

// maxPayload is the largest record, in bytes, that is expected to contain
// batches. A longer series of intact batches counts as part of the log.
const maxPayload = 16 << 20

// eofRule says whether the end of the file confirms that a record ends there.
type eofRule int

const (
	eofAllowed eofRule = iota
	eofRejected
)

// nextLogBatch returns the position of the first intact batch from position from on
// that belongs to the log and isn't part of a record, or −1. The caller knows
// that no intact batch of the log begins at the byte before from.
func (insp *inspector) nextLogBatch(from int64) (int64, error) {
	// The last search began at logBatchFrom and found logBatchAt. Its result holds for any start between the two.
	if insp.logBatchFrom >= 0 && from >= insp.logBatchFrom && (insp.logBatchAt < 0 || from <= insp.logBatchAt) {
		return insp.logBatchAt, nil
	}
	found, err := insp.nextIntact(from)
	for err == nil && found >= 0 {
		var end int64
		if end, err = insp.endIfInsideRecord(from-1, found); end < 0 || err != nil {
			break
		}
		found, err = insp.nextIntact(end)
	}
	if err == nil {
		insp.logBatchFrom, insp.logBatchAt = from, found
	}
	return found, err
}

// endIfInsideRecord decides whether the intact batches at position found are only the value of a record in the damaged
// bytes that begin at from. If so, it returns the position at which to continue the search. It returns −1 if they are
// batches of the log. It tries four kinds of evidence, because the damage may have destroyed any part of the record.
func (insp *inspector) endIfInsideRecord(from, found int64) (int64, error) {
	after, err := insp.seriesEnd(found)
	if err != nil || after < 0 {
		return -1, err
	}
	// Look for a record around the whole series: first by following the record lengths from a batch header at from,
	// and then by trying every byte. Continue after the inner batches, not at the record's end: if bytes are missing,
	// batches of the log may begin before the end that the record declares.
	if end, err := insp.endOfRecordByWalk(from, found); err != nil || end >= after {
		return after, err
	}
	if end, err := insp.endOfRecordBySearch(from, found); err != nil || end >= after {
		return after, err
	}
	if end, err := insp.endOfValueByLength(from, found, after); err != nil || end >= 0 {
		return end, err
	}
	// The damage may include everything before the value. The value is then
	// followed by one byte, the header count 0, and the next record or batch.
	if ok, err := insp.valueEndsAt(after, eofRejected); err != nil || !ok {
		return -1, err
	}
	return after, nil
}

// seriesEnd returns the end of the series of intact batches at position, or −1
// if it is too long to be part of a record.
func (insp *inspector) seriesEnd(position int64) (int64, error) {
	var ahead []byte // the bytes from end on that were read
	var b Batch
	for end := position; end-position < maxPayload; end = b.EndPosition() {
		if len(ahead) >= maxHeader {
			parseHeader(&b, ahead, end)
		}
		if len(ahead) < maxHeader || b.Size > int64(len(ahead)) {
			// Read ahead in proportion to the series, so that a short one stays cheap. The window is a reused buffer.
			ahead = insp.searchWindow(min(insp.end-end, maxHeader+3*(end-position), blocks.Size))
			if err := blocks.ReadFull(insp.r, ahead, end); err != nil || len(ahead) < minHeader {
				return end, err
			}
			parseHeader(&b, ahead, end)
		}
		switch {
		case !insp.validLength(&b):
			return end, nil
		case b.Size > int64(len(ahead)):
			if intact, err := insp.checksumMatches(&b); err != nil || !intact {
				return end, err
			}
			ahead = nil
		case b.CRC != checksum(b.Magic, ahead[:b.Size]):
			return end, nil
		default:
			ahead = ahead[b.Size:]
		}
	}
	return -1, nil
}

// endOfValueByLength reads the bytes before found as the length of a value that begins
// there, and returns the end of that value, or −1 if no value can end there.
// The intact batches end at position after; the value may end with part of
// another batch.
func (insp *inspector) endOfValueByLength(from, found, after int64) (int64, error) {
	nextBatchAt, err := insp.nextIntact(after)
	if err != nil {
		return 0, err
	}
	if nextBatchAt < 0 {
		nextBatchAt = insp.end
	}
	var buffer [5]byte
	n := min(found-from, int64(len(buffer)))
	b, err := insp.peek(buffer[:n], found-n)
	if err != nil {
		return 0, err
	}
	// In a v2 record the length is a varint, which ends just before found. Try each possible start.
	for i := len(b) - 1; i >= 0 && (i == len(b)-1 || b[i] >= 0x80); i-- {
		size, next := varint(b, i)
		if end := found + int64(size); next == len(b) && end >= after && end <= nextBatchAt {
			if ok, err := insp.valueEndsAt(end, eofAllowed); err != nil || ok {
				return end, err
			}
		}
	}
	if len(b) < 4 {
		return -1, nil
	}
	// In a v0 or v1 message the length has four bytes, and the message ends with its value.
	end := found + int64(int32(binary.BigEndian.Uint32(b[len(b)-4:])))
	if end < after || end > nextBatchAt {
		return -1, nil
	}
	if ok, err := insp.recordOrBatchBeginsAt(end, eofAllowed); err != nil || !ok {
		return -1, err
	}
	return end, nil
}

// enclosed caches what is known about records in a damaged range. All records
// that begin between from and to were checked; the one that reaches furthest is
// from start to end.
type enclosed struct{ from, to, start, end int64 }

// endOfRecordBySearch returns the end of an intact record that begins between from and
// found and contains found, or −1 if there is none. It reads each byte only
// once, however often it is asked about the same damage.
func (insp *inspector) endOfRecordBySearch(from, found int64) (int64, error) {
	e := &insp.enclosed
	from = max(from, found-maxPayload)
	if from < e.from || from > e.to {
		*e = enclosed{from: from, to: from}
	}
	for e.to < found {
		n := min(found-e.to, inspectorBuffer)
		part := insp.searchWindow(min(n+maxRecordHead, insp.end-e.to))
		if err := blocks.ReadFull(insp.r, part, e.to); err != nil {
			return 0, err
		}
		for i := range part[:n] {
			start := e.to + int64(i)
			head, ok := parseRecordHead(part[i:])
			end := start + head.size
			if !ok || end <= max(found, e.end) {
				continue
			}
			whole, err := insp.recordLengthsAddUp(start, &head)
			if err != nil {
				return 0, err
			}
			if whole {
				e.start, e.end = start, end
			}
		}
		e.to += n
		if zeros(part) == len(part) { // no record begins with a zero, so skip any hole of a sparse file
			next, err := insp.afterHole(e.to)
			if err != nil {
				return 0, err
			}
			e.to = min(next, found)
		}
	}
	if e.start < found && found < e.end {
		return e.end, nil
	}
	return -1, nil
}

// maxRecordHead is the most bytes before the key of a v2 record: its length
// (5), attributes (1), timestamp delta (10), offset delta (5) and key length
// (5).
const maxRecordHead = 26

// minRecord is the length of the smallest record: attributes, timestamp delta,
// offset delta, key length, value length and header count, one byte each.
const minRecord = 6

// recordHead is the start of a v2 record.
type recordHead struct {
	size        int64 // of the record, with its length
	value       int64 // position of the value's length within the record
	offsetDelta int32 // relative to the base offset of its batch
}

// parseRecordHead parses the start of a v2 record, up to its key. ok is false
// if no producer writes such a record.
func parseRecordHead(b []byte) (h recordHead, ok bool) {
	length, at := varint(b, 0)
	// b[at] is the record's attributes, which are always 0. After an invalid varint, at is beyond len(b).
	if length < minRecord || at >= len(b) || b[at] != 0 {
		return h, false
	}
	h.size = int64(at) + int64(length)
	_, at = varlong(b, at+1)
	h.offsetDelta, at = varint(b, at)
	key, at := varint(b, at)
	if at > len(b) || h.offsetDelta < 0 || key < -1 {
		return h, false
	}
	h.value = int64(at) + int64(max(key, 0))
	return h, h.value+2 <= h.size // the value's length and the header count take at least a byte each
}

// recordLengthsAddUp reports whether the lengths inside the record at position add up to
// its size. If the record has headers, or is in a disk image, it must also be followed by another
// record, a batch or the end of the file.
func (insp *inspector) recordLengthsAddUp(position int64, h *recordHead) (bool, error) {
	var buffer [5]byte
	b, err := insp.peek(buffer[:], position+h.value)
	if err != nil {
		return false, err
	}
	size, n := varint(b, 0)
	end := position + h.value + int64(n) + int64(max(size, 0))
	if n > len(b) || size < -1 || end >= position+h.size {
		return false, nil
	}
	// One byte is left for the header count, so there are no headers. In a disk image that isn't enough evidence,
	// because the following sectors may belong to other files.
	if end+1 == position+h.size && !insp.image {
		return true, nil
	}
	if end, err = insp.headersEnd(end); err != nil || end != position+h.size {
		return false, err
	}
	return insp.recordOrBatchBeginsAt(end, eofAllowed)
}

// sector is the smallest unit, in bytes, in which a file system stores files.
const sector = 512

// valueEndsAt reports whether a value ends at position: headers must follow, then
// another record or batch or, with eofAllowed, the end of the file.
func (insp *inspector) valueEndsAt(position int64, eof eofRule) (bool, error) {
	end, err := insp.headersEnd(position)
	// In a disk image, what begins at a sector boundary may be another file, and so proves nothing.
	if err != nil || end < 0 || insp.image && end%sector == 0 {
		return false, err
	}
	return insp.recordOrBatchBeginsAt(end, eof)
}

// maxHeaders is how many bytes of a record's headers are read.
const maxHeaders = 4 << 10

// headersEnd returns the end of the headers whose count is at position, or −1
// if the bytes there aren't valid record headers, or exceed maxHeaders.
func (insp *inspector) headersEnd(position int64) (int64, error) {
	if insp.headers == nil {
		insp.headers = make([]byte, maxHeaders)
	}
	b, err := insp.peek(insp.headers[:1], position)
	if err != nil || len(b) == 0 {
		return -1, err
	}
	if b[0] == 0 {
		return position + 1, nil
	}
	if b, err = insp.peek(insp.headers, position); err != nil {
		return -1, err
	}
	count, at := varint(b, 0)
	if at > len(b) || count < 0 || int(count) > len(b) {
		return -1, nil
	}
	var h Header
	for range count {
		if at = parseRecordHeader(&h, b, at); at > len(b) {
			return -1, nil
		}
	}
	return position + int64(at), nil
}

// recordOrBatchBeginsAt reports whether position is the start of a batch, or of a record
// that isn't the first of its batch, or, with eofAllowed, the end of the file.
func (insp *inspector) recordOrBatchBeginsAt(position int64, eof eofRule) (bool, error) {
	var header [maxHeader]byte
	head, err := insp.peek(header[:], position)
	if err != nil || len(head) == 0 {
		return eof == eofAllowed && position == insp.end, err
	}
	if h, ok := parseRecordHead(head); ok && h.offsetDelta > 0 && position+h.size <= insp.end {
		return true, nil
	}
	b, err := insp.plausibleHeaderAt(position)
	return b.Size > 0, err
}

// plausibleHeaderAt returns the header at position if a broker could have written it and
// the file has room for the batch; otherwise its Size is 0.
func (insp *inspector) plausibleHeaderAt(position int64) (b Batch, err error) {
	var header [maxHeader]byte
	head, err := insp.peek(header[:], position)
	if err != nil || !LikelyHeader(&b, head, position) || !insp.validLength(&b) {
		return Batch{}, err
	}
	if !b.IsLegacy() {
		return b, nil
	}
	// The header doesn't include the value length, which follows the key.
	key := 18 + 8*int64(b.Magic) // the position of the key's length; v1 has 8 bytes of timestamp before it
	value := key + 4 + int64(max(0, int32(binary.BigEndian.Uint32(head[key:]))))
	if head, err = insp.peek(header[:4], position+value); err != nil || len(head) < 4 {
		return Batch{}, err
	}
	if value+4+int64(max(0, int32(binary.BigEndian.Uint32(head)))) != b.Size {
		return Batch{}, nil
	}
	return b, nil
}

// peek returns the bytes at position, up to the size of its buffer or the end
// of the file. They are valid until the next read.
func (insp *inspector) peek(buffer []byte, position int64) ([]byte, error) {
	want := int(max(0, min(int64(len(buffer)), insp.end-position)))
	for n := 0; n < want; {
		data, err := insp.page(position + int64(n))
		if err != nil {
			return nil, err
		}
		if n == 0 && len(data) >= want {
			return data[:want], nil
		}
		n += copy(buffer[n:want], data)
	}
	return buffer[:want], nil
}
