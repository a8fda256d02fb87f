package recordbatch

import (
	"bytes"
	"fmt"

	"github.com/kafsck/kafsck/internal/stream/blocks"
)

// After damage, a scan no longer knows where the next batch begins. This file searches the following
// bytes for a header that a broker could have written, and whose checksum matches.

const (
	inspectorBuffer = 256 << 10
	// firstLook is how many bytes a search reads first: usually the result is
	// near. Each further piece is twice as large, up to the buffer's size.
	firstLook = 4 << 10
	// lengthEnd is where the length field of an entry ends. That field is never
	// zero, so an entry begins with fewer zeros than this.
	lengthEnd = LogOverhead
)

// allocate makes the buffer for reading through a file, no larger than the
// file.
func (j *inspector) allocate() {
	if j.buffer == nil {
		j.buffer = make([]byte, min(inspectorBuffer, j.end))
	}
}

var zeroBlock [4096]byte

// zeros returns the number of zero bytes at the start of b.
func zeros(b []byte) int {
	n := 0
	for len(b)-n >= len(zeroBlock) && bytes.Equal(b[n:n+len(zeroBlock)], zeroBlock[:]) {
		n += len(zeroBlock)
	}
	for n < len(b) && b[n] == 0 {
		n++
	}
	return n
}

// firstNonZero returns the position of the first nonzero byte from position on,
// or the end.
func (j *inspector) firstNonZero(position int64) (int64, error) {
	j.allocate()
	look := int64(firstLook)
	for at := position; at < j.end; {
		part := j.buffer[:min(j.end-at, look, int64(len(j.buffer)))]
		look = min(2*look, inspectorBuffer)
		if err := blocks.ReadFull(j.r, part, at); err != nil {
			return 0, err
		}
		if n := zeros(part); n < len(part) {
			return at + int64(n), nil
		}
		var err error
		if at, err = j.afterHole(at + int64(len(part))); err != nil {
			return 0, err
		}
	}
	return j.end, nil
}

// afterHole returns the position after the file's hole at position, or
// position itself if there is none. The result is always before the last byte,
// so that a later read notices if the file became shorter.
func (j *inspector) afterHole(position int64) (int64, error) {
	file, ok := j.r.(interface {
		NextData(position int64) (int64, error)
	})
	if !ok || position >= j.end {
		return position, nil
	}
	next, err := file.NextData(position)
	if err != nil {
		return 0, fmt.Errorf("look for data at position %d: %w", position, err)
	}
	return max(position, min(next, j.end-1)), nil
}

// header reads the header at position.
func (j *inspector) header(position int64) (Batch, error) {
	var header [maxHeader]byte
	var b Batch
	head := header[:max(0, min(j.end-position, maxHeader))]
	if len(head) < minHeader {
		b.Magic = -1
		return b, nil
	}
	if err := blocks.ReadFull(j.r, head, position); err != nil {
		return b, err
	}
	parseHeader(&b, head, position)
	return b, nil
}

// intactAtPosition reports whether a batch with a right checksum is at position.
func (j *inspector) intactAtPosition(position int64) (bool, error) {
	if position >= j.end {
		return false, nil
	}
	b, err := j.header(position)
	if err != nil || !j.fits(&b) {
		return false, err
	}
	return j.proves(&b)
}

// fits reports whether an entry has a known format, and a length that the
// format allows and the file holds.
func (j *inspector) fits(b *Batch) bool {
	return b.isFormat() && b.Size <= j.end-b.Position
}

// nextIntact returns the first position from from on at which a plausible header
// has a matching checksum, or −1. The batch may be inside a record, see
// nextOwn.
func (j *inspector) nextIntact(from int64) (int64, error) {
	if j.intactFrom >= 0 && from >= j.intactFrom && (j.intactAt < 0 || from <= j.intactAt) {
		return j.intactAt, nil
	}
	found, err := j.search(from)
	if err != nil {
		return 0, err
	}
	j.intactFrom, j.intactAt = from, found
	return found, nil
}

// goesOn returns the next intact batch of the log from from on, or the end of
// the file if none is found.
func (j *inspector) goesOn(from int64) (end int64, found bool, err error) {
	intact, err := j.nextOwn(from)
	if intact < 0 {
		return j.end, false, err
	}
	return intact, true, err
}

// look returns a search window of n bytes.
func (j *inspector) look(n int64) []byte {
	if int64(len(j.window)) < n {
		j.window = make([]byte, n)
	}
	return j.window[:n]
}

func (j *inspector) search(from int64) (int64, error) {
	const overlap = maxHeader
	look := int64(firstLook)
	for at := from; at < j.end; {
		part := j.look(min(j.end-at, look))
		look = min(2*look, inspectorBuffer)
		if err := blocks.ReadFull(j.r, part, at); err != nil {
			return 0, err
		}
		last := len(part) - overlap // candidates up to here have their header in the window
		if at+int64(len(part)) == j.end {
			last = len(part) - minHeader
		}
		for i := 0; i <= last; i++ {
			// The top bytes of an offset and of a length are 0 up to 2^56 and
			// 2^24, but only their sign is certain. The magic filters most
			// positions.
			if part[i+MagicPosition] > 2 || part[i] >= 0x80 || part[i+8] >= 0x80 {
				continue
			}
			if part[i+8]|part[i+9]|part[i+10]|part[i+11] == 0 {
				// No batch has the length 0, so skip the zeros.
				i += max(zeros(part[i+9:])-3, 0)
				continue
			}
			head := part[i:min(i+maxHeader, len(part))]
			var b Batch
			parseHeader(&b, head, at+int64(i))
			if b.Size > j.end-b.Position || !plausible(&b, head) || !j.inSegment(&b) {
				continue
			}
			if intact, err := j.proves(&b); err != nil || intact {
				return b.Position, err
			}
		}
		partEnd := at + int64(len(part))
		if partEnd == j.end {
			break
		}
		at += int64(last) + 1
		// Skip zeros like a hole: no batch begins in them, except in their last
		// bytes, see above.
		if zeros(part[last:]) == len(part)-last {
			after, err := j.afterHole(partEnd)
			if err != nil {
				return 0, err
			}
			if after > partEnd {
				at = max(at, after-lengthEnd+1)
			}
		}
	}
	return -1, nil
}

// inSegment reports whether the offset of b is possible in this segment:
// relative offsets have 31 bits.
func (j *inspector) inSegment(b *Batch) bool {
	return j.base == 0 || (b.Offset >= j.base && b.Offset-j.base < 1<<31)
}
