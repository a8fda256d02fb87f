package rebuild

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
)

// Diff describes how two indexes of one segment differ. Entries are matched by
// position in an offset index, by timestamp in a time index, by last offset in
// a transaction index.
type Diff struct {
	Added, Removed, Changed int
	// FirstSlot is the first slot whose entry differs, −1 if there is none. Old
	// and New are the bytes of the entry there, nil if the index has no such
	// slot.
	FirstSlot int
	Old, New  []byte
}

// Any reports whether an entry differs.
func (d *Diff) Any() bool { return d.FirstSlot >= 0 }

// diff compares the entries of two indexes, which must be given without preallocated zeros at the end.
func diff(kind indexfile.Kind, before, after []byte) *Diff {
	size := kind.EntrySize()
	d := &Diff{FirstSlot: -1}
	for at := 0; at < max(len(before), len(after)); at += size {
		o, n := slot(before, at, size), slot(after, at, size)
		if !bytes.Equal(o, n) {
			d.FirstSlot, d.Old, d.New = at/size, bytes.Clone(o), bytes.Clone(n)
			break
		}
	}
	if d.FirstSlot < 0 {
		return d
	}
	// Walk through the rest of both indexes in the order of their keys, as in a merge.
	from := d.FirstSlot * size
	olds, news := byKey(kind, before[min(from, len(before)):]), byKey(kind, after[min(from, len(after)):])
	for len(olds) > 0 || len(news) > 0 {
		switch {
		case len(olds) == 0 || len(news) > 0 && news[0].key < olds[0].key:
			d.Added++
			news = news[1:]
		case len(news) == 0 || olds[0].key < news[0].key:
			d.Removed++
			olds = olds[1:]
		default:
			if !bytes.Equal(olds[0].entry, news[0].entry) {
				d.Changed++
			}
			olds, news = olds[1:], news[1:]
		}
	}
	return d
}

// slot returns the entry at a byte position, or nil if the index ends before it.
func slot(index []byte, at, size int) []byte {
	if at+size > len(index) {
		return nil
	}
	return index[at : at+size]
}

type keyed struct {
	key   int64
	entry []byte
}

// byKey sorts entries by the field that identifies them. Those of an intact
// index are already sorted.
func byKey(kind indexfile.Kind, index []byte) []keyed {
	size := kind.EntrySize()
	entries := make([]keyed, 0, len(index)/size)
	for at := 0; at+size <= len(index); at += size {
		e := index[at : at+size]
		key := int64(0)
		switch kind {
		case indexfile.Offset:
			key = int64(int32(binary.BigEndian.Uint32(e[4:]))) // the position
		case indexfile.Time:
			key = int64(binary.BigEndian.Uint64(e)) // the timestamp
		case indexfile.Txn:
			key = int64(binary.BigEndian.Uint64(e[18:])) // the last offset
		}
		entries = append(entries, keyed{key, e})
	}
	order := func(a, b keyed) int { return cmp.Compare(a.key, b.key) }
	if !slices.IsSortedFunc(entries, order) {
		slices.SortStableFunc(entries, order)
	}
	return entries
}
