package logcheck

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOutline(t *testing.T) {
	plain := func(offsets ...int64) []byte {
		data, _ := logOf(offsets...)
		return data
	}
	damaged := func(offset int64) []byte {
		data := plain(offset)
		data[len(data)-2]++
		return data
	}
	cleaned := batchtest.NewBatch(12, 2000, batchtest.KV("k", "v")).WithAttributes(batchtest.AttrDeleteHorizon).Encode()
	sparseWrapper := batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{},
		batchtest.V1(10, 1000, nil, []byte("a")), batchtest.V1(13, 1000, nil, []byte("b")))
	for _, c := range []struct {
		name  string
		parts [][]byte
		want  string
	}{
		{"empty", nil, "next 10, 0 batches"},
		{"in order", [][]byte{plain(10, 12)}, "next 14, 2 batches"},
		{"gaps", [][]byte{plain(11, 20, 22)}, "next 24, 3 batches, gap before 20"},
		{"compacted", [][]byte{plain(10), cleaned, plain(13)}, "next 15, 3 batches, compacted at 12"},
		{"damage explains a gap", [][]byte{plain(10), damaged(12), plain(14)}, "next 16, 2 batches"},
		{"a damaged last batch counts", [][]byte{plain(10), damaged(12)}, "next 14, 1 batches, 1 trailing"},
		{"a torn batch doesn't", [][]byte{plain(10), plain(12)[:70]}, "next 12, 1 batches, 1 trailing, bytes left"},
		{"a misplaced batch counts where it belongs", [][]byte{plain(10, 1<<40)}, "next 14, 2 batches, 1 trailing"},
		{"a placeholder explains a gap", [][]byte{plain(10), EmptyPlaceholder(19, 0, 5)}, "next 20, 2 batches, ends in a placeholder"},
		{"a tombstone placeholder isn't empty", [][]byte{TombstonePlaceholder(19, 0, 5)}, "next 20, 1 batches"},
		{"an old message", [][]byte{batchtest.V1(10, 1000, nil, []byte("a")).Append(nil)}, "next 11, 1 batches"},
		{"a wrapper that lacks records", [][]byte{sparseWrapper.Append(nil)}, "next 14, 1 batches, compacted at 10"},
		{"a batch after a placeholder", [][]byte{EmptyPlaceholder(19, 0, 5), plain(20)}, "next 22, 2 batches"},
	} {
		data := slices.Concat(c.parts...)
		walk, _ := walkOver(t, Segment{Base: 10, Next: -1}, data, 0)
		if got := outlineText(walk.Outline(), int64(len(data))); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// The finding about the last batch of a segment reaches up to the next segment, but another one may be gone in between.
func TestOutlineBelievesADamagedHeaderThatFits(t *testing.T) {
	const lastOffsetDeltaAt, countAt = 26, 60
	for name, c := range map[string]struct {
		changes map[int]byte // by position in the batch
		tail    []byte
		want    int64
	}{
		"a damaged record":          {changes: map[int]byte{70: 0xff}, want: 14},
		"one offset":                {changes: map[int]byte{lastOffsetDeltaAt: 0, countAt: 1}, want: 13},
		"more records than offsets": {changes: map[int]byte{lastOffsetDeltaAt: 0}, want: 50},
		"too many offsets":          {changes: map[int]byte{lastOffsetDeltaAt: 99}, want: 50},
		"more damage follows":       {changes: map[int]byte{70: 0xff}, tail: make([]byte, 100), want: 12},
	} {
		data, size := logOf(10, 12)
		for position, value := range c.changes {
			data[int(size)+position] = value
		}
		walk, _ := walkOver(t, Segment{Base: 10, Next: 50}, append(data, c.tail...), 0)
		if got := walk.Outline().NextOffset; got != c.want {
			t.Errorf("%s: the log ends at %d, want %d", name, got, c.want)
		}
	}
}

func outlineText(o *Outline, size int64) string {
	text := fmt.Sprintf("next %d, %d batches", o.NextOffset, o.Batches)
	if o.GapEnd >= 0 {
		text += fmt.Sprint(", gap before ", o.GapEnd)
	}
	if o.CompactedAt >= 0 {
		text += fmt.Sprint(", compacted at ", o.CompactedAt)
	}
	if len(o.Trailing) > 0 {
		text += fmt.Sprintf(", %d trailing", len(o.Trailing))
	}
	if o.Position < size {
		text += ", bytes left"
	}
	if o.EndsInEmptyPlaceholder {
		text += ", ends in a placeholder"
	}
	return text
}

func TestOutlineRemembersAProducer(t *testing.T) {
	o := NewOutline(0)
	for i, id := range []int64{-1, 0, -1} {
		o.Count(&recordbatch.Batch{Magic: 2, ProducerID: id})
		if want := i > 0; o.Producers != want {
			t.Errorf("after batch %d: want %v", i, want)
		}
	}
}
