package rebuild

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
)

// entry is an entry of any kind of index: the field that identifies it, and another one.
type entry struct{ key, other int32 }

func encode(kind indexfile.Kind, entries ...entry) (index []byte) {
	for _, e := range entries {
		switch kind {
		case indexfile.Offset:
			index = indexfile.AppendOffsetEntry(index, indexfile.OffsetEntry{Position: e.key, RelativeOffset: e.other})
		case indexfile.Time:
			index = indexfile.AppendTimeEntry(index, indexfile.TimeEntry{Timestamp: int64(e.key), RelativeOffset: e.other})
		case indexfile.Txn:
			index = indexfile.AppendTxnEntry(index, indexfile.TxnEntry{LastOffset: int64(e.key), ProducerID: int64(e.other)})
		}
	}
	return index
}

func TestDiff(t *testing.T) {
	a, b, c := entry{10, 1}, entry{20, 2}, entry{30, 3}
	otherC := entry{30, 9}
	for _, row := range []struct {
		name                    string
		before, after           []entry
		firstSlot               int
		added, removed, changed int
	}{
		{"both are empty", nil, nil, -1, 0, 0, 0},
		{"the same entries", []entry{a, b}, []entry{a, b}, -1, 0, 0, 0},
		{"only the last entry differs", []entry{a, b, c}, []entry{a, b, otherC}, 2, 0, 0, 1},
		{"the old index was empty", nil, []entry{a, b}, 0, 2, 0, 0},
		{"the old index was cut", []entry{a}, []entry{a, b, c}, 1, 2, 0, 0},
		{"the old index was longer", []entry{a, b, c}, []entry{a}, 1, 0, 2, 0},
		{"an entry was missing in the middle", []entry{a, c}, []entry{a, b, c}, 1, 1, 0, 0},
		{"there was an extra entry in the middle", []entry{a, b, c}, []entry{a, c}, 1, 0, 1, 0},
		{"the old entries were out of order", []entry{c, b, a}, []entry{a, b, c}, 0, 0, 0, 0},
	} {
		for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn} {
			d := diff(kind, encode(kind, row.before...), encode(kind, row.after...))
			counted := d.Added == row.added && d.Removed == row.removed && d.Changed == row.changed
			if d.FirstSlot != row.firstSlot || d.Any() != (row.firstSlot >= 0) || !counted {
				t.Errorf("%s index, %s: %+v", kind, row.name, d)
			}
			inFirstSlot := func(entries []entry) []byte {
				if row.firstSlot < 0 || row.firstSlot >= len(entries) {
					return nil
				}
				return encode(kind, entries[row.firstSlot])
			}
			if !bytes.Equal(d.Old, inFirstSlot(row.before)) || !bytes.Equal(d.New, inFirstSlot(row.after)) {
				t.Errorf("%s index, %s: the first slot has %x and %x", kind, row.name, d.Old, d.New)
			}
		}
	}
}
