package sniff

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
)

func (h *Head) isIndex() bool {
	return h.ascends(indexfile.OffsetEntrySize) || h.ascends(indexfile.TimeEntrySize)
}

// ascends reports whether the head consists of at least two rising index entries of this size, which preallocated
// zeros may follow. An entry is a key and a value of four bytes: an offset and a position in an .index, a
// timestamp and an offset in a .timeindex. Both must be above the previous entry's values.
func (h *Head) ascends(entrySize int) bool {
	const valueSize = 4
	head := h.Bytes
	if h.Whole && len(head)%entrySize != 0 {
		return false // an intact index ends with an entry; a torn log ends anywhere
	}
	var before []byte
	entries := 0
	for entry := range slices.Chunk(head[:len(head)/entrySize*entrySize], entrySize) {
		if len(bytes.Trim(entry, "\x00")) == 0 {
			break
		}
		key := entrySize - valueSize
		if before != nil {
			keyGrows := bytes.Compare(entry[:key], before[:key]) > 0
			valueGrows := binary.BigEndian.Uint32(entry[key:]) > binary.BigEndian.Uint32(before[key:])
			if !keyGrows || !valueGrows {
				return false
			}
		}
		before = entry
		entries++
	}
	onlyZerosFollow := len(bytes.Trim(head[entries*entrySize:len(head)/entrySize*entrySize], "\x00")) == 0
	return entries >= 2 && onlyZerosFollow
}
