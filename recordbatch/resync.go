package recordbatch

import (
	"bytes"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// After damage, a scan no longer knows where the next batch begins. This file searches the following bytes for a header
// that a broker could have written, and whose checksum matches.

const (
	inspectorBuffer = 256 << 10
	// firstReadSize is how many bytes a search reads first: usually the result is
	// near. Each further piece is twice as large, up to the buffer's size.
	firstReadSize = 4 << 10
	// lengthEnd is where the length field of an entry ends. That field is never
	// zero, so an entry begins with fewer zeros than this.
	lengthEnd = LogOverhead
)

// allocate makes the buffer for reading through a file, no larger than the
// file.
func (insp *inspector) allocate() {
	if insp.buffer == nil {
		insp.buffer = make([]byte, min(inspectorBuffer, insp.end))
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
func (insp *inspector) firstNonZero(position int64) (int64, error) {
	insp.allocate()
	readSize := int64(firstReadSize)
	for at := position; at < insp.end; {
		part := insp.buffer[:min(insp.end-at, readSize, int64(len(insp.buffer)))]
		readSize = min(2*readSize, inspectorBuffer)
		if err := blocks.ReadFull(insp.r, part, at); err != nil {
			return 0, err
		}
		if n := zeros(part); n < len(part) {
			return at + int64(n), nil
		}
		var err error
		if at, err = insp.afterHole(at + int64(len(part))); err != nil {
			return 0, err
		}
	}
	return insp.end, nil
}

// afterHole returns the position after a sparse file's hole at position, or
// position itself if there is none. The result is always before the last byte,
// so that a later read notices if the file became shorter.
func (insp *inspector) afterHole(position int64) (int64, error) {
	file, ok := insp.r.(interface {
		NextData(position int64) (int64, error)
	})
	if !ok || position >= insp.end {
		return position, nil
	}
	next, err := file.NextData(position)
	if err != nil {
		return 0, fmt.Errorf("look for data at position %d: %w", position, err)
	}
	return max(position, min(next, insp.end-1)), nil
}

// header reads the header at position. If the file ends before the magic byte, the result has Magic −1, which
// validLength rejects.
func (insp *inspector) header(position int64) (Batch, error) {
	var header [maxHeader]byte
	var b Batch
	head := header[:max(0, min(insp.end-position, maxHeader))]
	if len(head) < minHeader {
		b.Magic = -1
		return b, nil
	}
	if err := blocks.ReadFull(insp.r, head, position); err != nil {
		return b, err
	}
	parseHeader(&b, head, position)
	return b, nil
}

// intactAtPosition reports whether a batch with a right checksum is at position.
func (insp *inspector) intactAtPosition(position int64) (bool, error) {
	if position >= insp.end {
		return false, nil
	}
	b, err := insp.header(position)
	if err != nil || !insp.validLength(&b) {
		return false, err
	}
	return insp.checksumMatches(&b)
}

// validLength reports whether an entry has a known format, and a length that the
// format allows and the file holds.
func (insp *inspector) validLength(b *Batch) bool {
	return b.hasValidFormat() && b.Size <= insp.end-b.Position
}

// nextIntact returns the first position, at or after from, at which a plausible header has a matching checksum, or −1.
// That batch may be inside the value of a record, as in a topic that stores segment files. The last result is reused if
// it covers from.
func (insp *inspector) nextIntact(from int64) (int64, error) {
	// The last search began at intactFrom (−1 if there was none), and its result was intactAt.
	if insp.intactFrom >= 0 && from >= insp.intactFrom && (insp.intactAt < 0 || from <= insp.intactAt) {
		return insp.intactAt, nil
	}
	found, err := insp.search(from)
	if err != nil {
		return 0, err
	}
	insp.intactFrom, insp.intactAt = from, found
	return found, nil
}

// endOfDamage returns the position of the log's next intact batch, at or after from. Unlike nextIntact, it skips
// batches inside the value of a record. If there is none, it returns the end of the file, and found is false.
func (insp *inspector) endOfDamage(from int64) (end int64, found bool, err error) {
	intact, err := insp.nextLogBatch(from)
	if intact < 0 {
		return insp.end, false, err
	}
	return intact, true, err
}

// searchWindow returns a buffer of n bytes. It isn't insp.buffer, because a search uses that to compute checksums.
func (insp *inspector) searchWindow(n int64) []byte {
	if int64(len(insp.window)) < n {
		insp.window = make([]byte, n)
	}
	return insp.window[:n]
}

// search does the work of nextIntact, without its cache.
func (insp *inspector) search(from int64) (int64, error) {
	const overlap = maxHeader
	readSize := int64(firstReadSize)
	for at := from; at < insp.end; {
		part := insp.searchWindow(min(insp.end-at, readSize))
		readSize = min(2*readSize, inspectorBuffer)
		if err := blocks.ReadFull(insp.r, part, at); err != nil {
			return 0, err
		}
		last := len(part) - overlap // candidates up to here have their header in the window
		if at+int64(len(part)) == insp.end {
			last = len(part) - minHeader
		}
		for i := 0; i <= last; i++ {
			// Rule out most positions cheaply: the magic is at most 2, and neither the offset (at byte 0) nor the
			// length (at byte 8) is negative. Their top bytes are usually 0, but large values are legal.
			if part[i+MagicPosition] > 2 || part[i] >= 0x80 || part[i+8] >= 0x80 {
				continue
			}
			if part[i+8]|part[i+9]|part[i+10]|part[i+11] == 0 {
				// No batch has the length 0. Continue with the first candidate whose length
				// field, bytes 8 to 11, ends with the next nonzero byte.
				i += max(zeros(part[i+9:])-3, 0)
				continue
			}
			head := part[i:min(i+maxHeader, len(part))]
			var b Batch
			parseHeader(&b, head, at+int64(i))
			if b.Size > insp.end-b.Position || !plausible(&b, head) || !insp.inSegment(&b) {
				continue
			}
			if intact, err := insp.checksumMatches(&b); err != nil || intact {
				return b.Position, err
			}
		}
		partEnd := at + int64(len(part))
		if partEnd == insp.end {
			break
		}
		at += int64(last) + 1
		// If the window ends in zeros and a sparse file's hole follows, skip the hole without reading it. A length
		// field is never zero, so a batch can only begin in the last lengthEnd-1 of those zeros.
		if zeros(part[last:]) == len(part)-last {
			after, err := insp.afterHole(partEnd)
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
// relative offsets have 31 bits. A base of 0 may mean that it is unknown, and allows any offset.
func (insp *inspector) inSegment(b *Batch) bool {
	return insp.base == 0 || (b.Offset >= insp.base && b.Offset-insp.base < 1<<31)
}
