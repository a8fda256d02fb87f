package sniff

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/kafsck/kafsck/recordbatch"
)

// The positions of header fields. keyAtV0 and keyAtV1 are those of the key's length in the old message formats.
const (
	lengthAt     = 8
	magicAt      = 16
	keyAtV0      = 18
	attributesAt = 21
	keyAtV1      = 26
	countAt      = 57
	headerV2     = countAt + 4
)

// hasBatches reports whether head is the beginning of a log. Any one part of the first batch may be damaged: if its
// header isn't plausible, then its checksum or a later batch gives the evidence.
func hasBatches(head []byte) bool {
	if beginsLikeBatch(head) || isOneBatch(head) {
		return true
	}
	_, found := firstIntact(head)
	return found
}

// isImage reports whether the first batch begins at a sector, after bytes that are no batch. In a log whose start is
// destroyed, that is a rare coincidence.
func isImage(head []byte) bool {
	const sector = 512
	if beginsLikeBatch(head) {
		return false
	}
	start, found := firstIntact(head)
	return found && start.position > 0 && start.position%sector == 0
}

// beginsLikeBatch reports whether head begins with a plausible batch header. The batch may be damaged or cut.
func beginsLikeBatch(head []byte) bool {
	const mostOffsets = 1 << 48
	if len(head) < keyAtV1+4 || binary.BigEndian.Uint64(head) >= mostOffsets {
		return false
	}
	switch head[magicAt] {
	case 0:
		return messageLengthsFit(head, keyAtV0)
	case 1:
		return messageLengthsFit(head, keyAtV1)
	case 2:
		whole := len(head) >= headerV2 && int32At(head, lengthAt) >= headerV2-recordbatch.LogOverhead
		// The first of the two bytes of attributes is unused.
		return whole && head[attributesAt] == 0 && int32At(head, countAt) >= 0
	}
	return false
}

// messageLengthsFit reports whether the key and the value of a v0 or v1 message add up to its length. Such a header has
// little else to test, and many binary files begin with zeros and small numbers.
func messageLengthsFit(head []byte, keyAt int64) bool {
	const null, lengthSize = -1, 4
	key := int32At(head, keyAt)
	valueAt := keyAt + lengthSize + max(key, 0)
	if key < null || valueAt+lengthSize > int64(len(head)) {
		return false
	}
	value := int32At(head, valueAt)
	return value >= null && valueAt+lengthSize+max(value, 0) == recordbatch.LogOverhead+int32At(head, lengthAt)
}

func int32At(head []byte, at int64) int64 { return int64(int32(binary.BigEndian.Uint32(head[at:]))) }

// isOneBatch reports whether the checksum in the header fits all the bytes that follow. That proves a single batch,
// even if the fields before the checksum are wrong.
func isOneBatch(head []byte) bool {
	fits := func(magic int8) bool {
		table, start := recordbatch.Checksum(magic) // in all formats, the checksum covers the bytes after it
		return crc32.Checksum(head[start:], table) == binary.BigEndian.Uint32(head[start-4:])
	}
	return len(head) >= headerV2 && fits(2) || len(head) >= keyAtV1 && fits(1)
}

// intactStart describes the first intact batches of a log.
type intactStart struct {
	position  int64 // of the first one
	offset    int64 // at which they begin
	confirmed bool  // there is a second one
}

// summary has the first and the last offset of a batch, and its checksum.
type summary struct {
	first, last int64
	crc         uint32
}

func firstIntact(head []byte) (start intactStart, found bool) {
	const enough = 3
	var batches []summary
	for b, err := range recordbatch.NewScanner(bytes.NewReader(head), int64(len(head)), recordbatch.Options{}).Batches() {
		if err != nil || b.Offset < 0 { // skip damage
			continue
		}
		if batches == nil {
			start.position = b.Position
		}
		batches = append(batches, summary{firstOffsetOf(b), b.LastOffset(), b.CRC})
		if len(batches) == enough {
			break
		}
	}
	if batches == nil {
		return start, false
	}
	start.offset = beginningOf(batches)
	start.confirmed = len(batches) > 1
	return start, true
}

// beginningOf returns the offset at which up to three batches begin. No checksum covers a base offset, so the first
// batch can't vouch for itself: 46, 46, 47 begin at 45, but 45, 45, 47 do too.
func beginningOf(batches []summary) int64 {
	first := batches[0]
	if len(batches) == 1 {
		return first.first
	}
	second := batches[1]
	secondIsContinued := len(batches) > 2 && batches[2].first == second.last+1
	firstIsTooHigh := secondIsContinued && first.last >= second.first && first != second
	if firstIsTooHigh {
		count := max(first.last-first.first, 0) + 1
		return max(0, min(first.first, second.first-count))
	}
	return min(first.first, second.first)
}

// firstOffsetOf returns the first offset of a batch. The header of a compressed v0 or v1 message has only the last one.
func firstOffsetOf(b *recordbatch.Batch) int64 {
	if b.IsLegacy() {
		for r, err := range new(recordbatch.Decoder).Records(b) {
			if err == nil {
				return r.Offset
			}
		}
	}
	return b.Offset
}

// FirstOffset returns the offset with which a log begins, or false if the head has no batches. If the first batch is
// damaged, its header still gives the offset, provided that it is plausible and not above the first intact batch.
func (h *Head) FirstOffset() (offset int64, ok bool) {
	if h.Content != Batches && h.Content != Image {
		return 0, false
	}
	intact, found := firstIntact(h.Bytes)
	stated := int64(binary.BigEndian.Uint64(h.Bytes))
	switch {
	case !found:
		return max(stated, 0), true
	case intact.position > 0 && beginsLikeBatch(h.Bytes):
		return min(stated, intact.offset), true
	}
	return intact.offset, true
}
