package indexfile

import (
	"encoding/binary"
	"io"
)

// TimeEntry is an entry of a .timeindex. Timestamp is the largest timestamp in the batch that contains Offset, and no
// earlier batch of the segment has a larger one.
type TimeEntry struct {
	Timestamp      int64 // milliseconds since 1970
	Offset         int64 // base offset + RelativeOffset
	RelativeOffset int32 // as stored
}

// NewTimeEntry returns an entry, or [ErrOffsetOverflow] if the offset can't be
// stored relative to the base offset.
func NewTimeEntry(baseOffset, timestamp, offset int64) (TimeEntry, error) {
	rel, ok := relative(baseOffset, offset)
	if !ok {
		return TimeEntry{}, ErrOffsetOverflow
	}
	return TimeEntry{Timestamp: timestamp, Offset: offset, RelativeOffset: rel}, nil
}

// AppendTimeEntry appends the twelve bytes of e to dst. It stores
// RelativeOffset and ignores Offset.
func AppendTimeEntry(dst []byte, e TimeEntry) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(e.Timestamp))
	return binary.BigEndian.AppendUint32(dst, uint32(e.RelativeOffset))
}

// ParseTimeEntry reads an entry from the start of src. It returns false if src
// is too short. Any twelve bytes are an entry.
func ParseTimeEntry(src []byte, baseOffset int64) (TimeEntry, bool) {
	if len(src) < TimeEntrySize {
		return TimeEntry{}, false
	}
	return parseTime(src, baseOffset), true
}

func parseTime(b []byte, base int64) TimeEntry {
	_ = b[TimeEntrySize-1]
	rel := int32(binary.BigEndian.Uint32(b[8:]))
	return TimeEntry{
		Timestamp:      int64(binary.BigEndian.Uint64(b)),
		Offset:         base + int64(rel),
		RelativeOffset: rel,
	}
}

// TimeReader reads a .timeindex.
type TimeReader struct{ Reader[TimeEntry] }

// NewTimeReader returns a reader for size bytes of src, the .timeindex of the
// segment with this base offset. It reads nothing yet.
func NewTimeReader(src io.ReaderAt, size, baseOffset int64) *TimeReader {
	return &TimeReader{newReader(Time, src, size, baseOffset, parseTime)}
}

// Lookup finds the largest timestamp ≤ target among the first entries slots, like TimeIndex.lookup. A broker searches
// all slots of a closed index, and the used ones of the index that it is writing. Lookup appends the compared slots to
// compared, which may be nil, and returns that in the result. If no entry is early enough, the result has NoTimestamp
// and the segment's base offset.
func (r *TimeReader) Lookup(target int64, entries int, compared []int32) (Search[TimeEntry], error) {
	s, err := r.search(target, entries, largestLower, timestampKey, compared)
	return r.finish(s, TimeEntry{Timestamp: NoTimestamp, Offset: r.base}, err)
}

func timestampKey(b []byte, _ int64) int64 { return int64(binary.BigEndian.Uint64(b)) }
