package page

import (
	"encoding/base64"
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/segments/index/simulate"
)

// With --html, kafsck draws a segment's log and index on a self-contained web page. That page has at most MaxBytes,
// however many batches the log has. This file collects the batches as items, merges neighbouring items until they
// fit, and encodes them for the page's script.

const (
	// maxItems is how many items are kept while a log is read.
	maxItems = 1 << 17
	// itemRoom is how many bytes the items may take in a page, including one bit each that says whether
	// the item has an index entry. The rest of the page takes less than 50,000 bytes, which leaves a margin.
	itemRoom = MaxBytes - 55_000
)

// item is a batch or, in a log with many batches, a run of neighbours.
type item struct {
	position    int64 // position in the log
	size        int64 // bytes of its batches
	hole        int64 // bytes directly before it that aren't part of a batch
	first, last int64 // offsets, relative to the base offset
	batches     int64
}

// mergedBatches collects the batches of a log. If there are too many, it merges
// neighbours, always a power of two at a time.
type mergedBatches struct {
	items []item
	group int64 // batches per item, except for the last
	end   int64 // position after the last batch
}

func (t *mergedBatches) add(position int64, b simulate.Batch, base int64) {
	if t.group == 0 {
		t.group = 1
	}
	next := item{position, b.Size, max(position-t.end, 0), b.FirstOffset - base, b.LastOffset - base, 1}
	t.end = position + b.Size
	if n := len(t.items); n > 0 && t.items[n-1].batches < t.group {
		t.items[n-1] = joined(t.items[n-1], next)
		return
	}
	if len(t.items) == maxItems {
		t.halve()
	}
	t.items = append(t.items, next)
}

func joined(a, b item) item {
	return item{a.position, a.size + b.size, a.hole + b.hole, min(a.first, b.first), max(a.last, b.last), a.batches + b.batches}
}

// halve merges pairs of neighbours.
func (t *mergedBatches) halve() {
	n := 0
	for i := 0; i < len(t.items); i += 2 {
		t.items[n] = t.items[i]
		if i+1 < len(t.items) {
			t.items[n] = joined(t.items[i], t.items[i+1])
		}
		n++
	}
	t.items = t.items[:n]
	t.group *= 2
}

// text returns the items in the format of the page's script. It merges neighbours
// until they fit.
func (t *mergedBatches) text() string {
	encoded := encodeItems(t.items)
	for t.room(len(encoded)) < 0 {
		t.halve()
		encoded = encodeItems(t.items)
	}
	return base64.StdEncoding.EncodeToString(encoded)
}

// room returns how many bytes are left in a page, given the encoded size of the items before base64. It also
// subtracts the one bit per item that says whether the item has an index entry.
func (t *mergedBatches) room(encoded int) int {
	return itemRoom - base64.StdEncoding.EncodedLen(encoded) - base64.StdEncoding.EncodedLen(len(t.items)/8+1)
}

// encodeItems encodes items as varints (7 bits per byte, lowest first). For each
// item:
//
//	4·size, +1 if the field gap is present, +2 if the field hole is
//	last − first
//	gap: first − (last of the item before + 1), zigzag; that last is −1 at first
//	hole: the bytes before the item that belong to no batch
//
// 0 and a number mean that the previous item is repeated so many times.
func encodeItems(items []item) []byte {
	out := make([]byte, 0, len(items)*5)
	last := int64(-1)
	for i := 0; i < len(items); i++ {
		it := &items[i]
		if i > 0 {
			again := 0
			for i+again < len(items) && repeats(&items[i+again-1], &items[i+again]) {
				again++
			}
			if again > 0 {
				i += again - 1
				out = binary.AppendUvarint(append(out, 0), uint64(again))
				last = items[i].last
				continue
			}
		}
		gap, head := it.first-(last+1), uint64(it.size)<<2
		if gap != 0 {
			head |= 1
		}
		if it.hole != 0 {
			head |= 2
		}
		out = binary.AppendUvarint(out, head)
		out = binary.AppendUvarint(out, uint64(max(it.last-it.first, 0)))
		if gap != 0 {
			out = binary.AppendVarint(out, gap)
		}
		if it.hole != 0 {
			out = binary.AppendUvarint(out, uint64(it.hole))
		}
		last = it.first + max(it.last-it.first, 0)
	}
	return out
}

// repeats reports whether b can be encoded as a repetition of a: it has as many bytes and offsets, and directly
// follows it.
func repeats(a, b *item) bool {
	return b.size == a.size && b.last-b.first == a.last-a.first && b.last >= b.first && b.first == a.last+1 && b.hole == 0 && a.hole == 0
}
