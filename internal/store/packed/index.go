package packed

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logdir"
)

// isIndex reports whether head, the first bytes from a pipe, looks like an .index or a .timeindex.
// Piped input has no file name and is assumed to be a log, so an intact index would otherwise be
// reported as a damaged log.
func isIndex(head []byte) bool {
	return ascends(head, indexfile.OffsetEntrySize) || ascends(head, indexfile.TimeEntrySize)
}

// ascends reports whether head consists of at least two rising index entries of this size, which preallocated
// zeros may follow. An entry is a key and a value of four bytes: an offset and a position in an .index, a
// timestamp and an offset in a .timeindex. Both must be above the previous entry's values.
func ascends(head []byte, entrySize int) bool {
	const valueSize = 4
	// HeadOfLog is the most that the caller reads, so a shorter head is the whole input.
	wholeInput := len(head) < logdir.HeadOfLog
	if wholeInput && len(head)%entrySize != 0 {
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
