package page

import (
	"cmp"
	"encoding/base64"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
)

// The --html page of a segment draws the log as a row of "items". An item is one batch or, in a log with very many
// batches, a group of neighbouring ones. This file adds the entries of the .index, within the page's size limit. A
// usual entry has the position and the last offset of a batch, which the page already knows, so it costs one bit. An
// "odd" entry has another offset, such as the first of its batch, and must be listed in full.

const (
	maxOdd   = 4000 // the maximum number of entries that a page lists individually
	oddBytes = 26   // the maximum size of such an entry
)

// drawnIndex is the part of the .index on disk that a page shows.
type drawnIndex struct {
	entries   int
	fileBytes int64
	// marks has a bit for each item, which is set if the batch has a usual entry. If the items are groups, it is set
	// if any entry points into the group.
	marks []byte
	odd   [][2]int64 // other entries: relative offset, position
	more  int        // number of entries left out of odd
	// bad is how many entries lead to no batch, or to one that begins above their
	// offset. They are left out.
	bad int
}

// ReadIndex reads the entries of the log's index, to be shown as they are. Call it
// at most once.
func (s *Segment) ReadIndex(r *indexfile.OffsetReader) error {
	layout, err := r.Layout()
	if err != nil {
		return err
	}
	// Odd entries get the room that the encoded items leave in the page. Encoding merges neighbouring batches
	// as far as necessary, and batches.group is then the number of batches in an item.
	encodedBytes := len(s.batches.text())
	limit := min(maxOdd, s.batches.room(base64.StdEncoding.DecodedLen(encodedBytes))/oddBytes)
	x := &drawnIndex{odd: [][2]int64{}, entries: layout.Entries, fileBytes: layout.FileBytes, marks: make([]byte, (len(s.batches.items)+7)/8)}
	for e, err := range r.EntriesBetween(0, layout.Entries) {
		if err != nil {
			return err
		}
		i, ok := s.at(int64(e.Position))
		switch {
		case !s.isUsable(e, i, ok):
			x.bad++
		case s.batches.group > 1 || s.batches.items[i].last == int64(e.RelativeOffset):
			x.marks[i/8] |= 1 << (i % 8)
		case len(x.odd) < limit:
			x.odd = append(x.odd, [2]int64{int64(e.RelativeOffset), int64(e.Position)})
		default:
			x.more++
		}
	}
	s.index = x
	return nil
}

// isUsable reports whether a lookup can start at an entry. If ok is set, item i contains its position.
func (s *Segment) isUsable(e indexfile.OffsetEntry, i int, ok bool) bool {
	if !ok || e.Position <= 0 { // a broker never indexes the first batch
		return false
	}
	it := &s.batches.items[i]
	if s.batches.group > 1 { // the positions of the batches within a group aren't kept
		return true
	}
	// An item's offsets are relative to the segment's base offset, like those of the index.
	return it.position == int64(e.Position) && it.first <= int64(e.RelativeOffset)
}

// at returns the item that contains a position.
func (s *Segment) at(position int64) (int, bool) {
	items := s.batches.items
	i, exact := slices.BinarySearchFunc(items, position, func(it item, p int64) int { return cmp.Compare(it.position, p) })
	if exact {
		return i, true
	}
	if i == 0 {
		return 0, false
	}
	return i - 1, position < items[i-1].position+items[i-1].size
}

// indexData is the index in the format of the page's script.
type indexData struct {
	Entries   int        `json:"entries"`
	FileBytes int64      `json:"fileBytes"`
	Marks     string     `json:"marks"`
	Odd       [][2]int64 `json:"odd"`
	More      int        `json:"more"`
}

func (x *drawnIndex) data() *indexData {
	if x == nil {
		return nil
	}
	return &indexData{x.entries, x.fileBytes, base64.StdEncoding.EncodeToString(x.marks), x.odd, x.more}
}
