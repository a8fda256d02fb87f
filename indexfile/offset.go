package indexfile

import (
	"encoding/binary"
	"io"
	"math"
)

// OffsetEntry is an entry of an .index. A scan of the .log from Position finds
// the batch with Offset, which may be a later batch than the one at Position.
// Which offset of a batch is stored depends on the Kafka version: the first one
// up to 1.1, the last one since 2.0 (of the batch, or up to 4.0.0 of the whole
// append).
type OffsetEntry struct {
	Offset         int64 // base offset + RelativeOffset
	RelativeOffset int32 // as stored
	Position       int32 // bytes from the start of the .log
}

// NewOffsetEntry returns an entry, or [ErrOffsetOverflow] if the offset can't
// be stored relative to the base offset.
func NewOffsetEntry(baseOffset, offset int64, position int32) (OffsetEntry, error) {
	rel, ok := relative(baseOffset, offset)
	if !ok {
		return OffsetEntry{}, ErrOffsetOverflow
	}
	return OffsetEntry{Offset: offset, RelativeOffset: rel, Position: position}, nil
}

// AppendOffsetEntry appends the eight bytes of e to dst. It stores
// RelativeOffset and ignores Offset.
func AppendOffsetEntry(dst []byte, e OffsetEntry) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(e.RelativeOffset))
	return binary.BigEndian.AppendUint32(dst, uint32(e.Position))
}

// ParseOffsetEntry reads an entry from the start of src. It returns false if
// src is too short. Any eight bytes are an entry.
func ParseOffsetEntry(src []byte, baseOffset int64) (OffsetEntry, bool) {
	if len(src) < OffsetEntrySize {
		return OffsetEntry{}, false
	}
	return parseOffset(src, baseOffset), true
}

func parseOffset(b []byte, base int64) OffsetEntry {
	v := binary.BigEndian.Uint64(b)
	rel := int32(v >> 32)
	return OffsetEntry{Offset: base + int64(rel), RelativeOffset: rel, Position: int32(v)}
}

// relative is AbstractIndex.toRelative. The difference wraps around as in Java.
func relative(baseOffset, offset int64) (int32, bool) {
	d := offset - baseOffset
	if d < 0 || d > math.MaxInt32 {
		return 0, false
	}
	return int32(d), true
}

// OffsetReader reads an .index.
type OffsetReader struct{ Reader[OffsetEntry] }

// NewOffsetReader returns a reader for size bytes of src, the .index of the
// segment with this base offset. It reads nothing yet.
func NewOffsetReader(src io.ReaderAt, size, baseOffset int64) *OffsetReader {
	return &OffsetReader{newReader(Offset, src, size, baseOffset, parseOffset)}
}

// Lookup finds the largest offset ≤ target among the first entries slots, like
// OffsetIndex.lookup. A broker searches all [Reader.Slots] of a closed index,
// and the used ones ([Layout].Entries) of the index that it is writing. Lookup
// appends the compared slots to compared, which may be nil, and returns that in
// the result. If no entry is small enough, the result has Slot -1, and an Entry
// with the base offset and position 0.
func (r *OffsetReader) Lookup(target int64, entries int, compared []int32) (Search[OffsetEntry], error) {
	s, err := r.search(target, entries, largestLower, offsetKey, compared)
	return r.finish(s, OffsetEntry{Offset: r.base}, err)
}

// UpperBound finds the entry that ends a fetch of fetchSize bytes from position
// on (OffsetIndex.fetchUpperBoundOffset): the one with the smallest position
// above their sum, or equal to it if a midpoint of the search hits it. Slot -1
// means that the fetch ends at the next segment's base offset or the log end
// offset. As in the broker, the sum wraps around at 2³¹. The broker uses the
// result to find the aborted transactions of a fetch.
func (r *OffsetReader) UpperBound(position, fetchSize int32, entries int, compared []int32) (Search[OffsetEntry], error) {
	s, err := r.search(int64(position+fetchSize), entries, smallestUpper, positionKey, compared)
	return r.finish(s, OffsetEntry{Offset: r.base}, err)
}

func offsetKey(b []byte, base int64) int64   { return parseOffset(b, base).Offset }
func positionKey(b []byte, base int64) int64 { return int64(parseOffset(b, base).Position) }
