package logcheck

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// draw prints the map of a log that begins at offset 0 in the notation of the tests. A hole that has cost no offset is
// only its mark, and a disputed one is in brackets.
func draw(m *Map) string {
	cells := slices.Repeat([]string{"a"}, int(m.NextOffset))
	fill := func(first, last int64, symbol string) {
		for offset := first; offset <= last; offset++ {
			if offset == int64(len(cells)) {
				cells = append(cells, "")
			}
			cells[offset] = symbol
		}
	}
	for _, gap := range m.Gaps {
		fill(gap.First, gap.Last, ".")
		if gap.GivenUp {
			cells[gap.Last+1] = "_"
		}
	}
	var costless string
	for _, hole := range m.Holes {
		f := hole.Finding
		symbol := "a!"
		if hole.Fault == InOrder {
			symbol = "?"
		}
		if f.Offset < 0 {
			costless += " " + symbol
			continue
		}
		fill(f.Offset, f.LastOffset, symbol)
		if hole.IsDisputed() {
			cells[f.Offset] = "[" + cells[f.Offset]
			cells[f.LastOffset] += "]"
		}
	}
	return strings.Join(cells, "") + costless
}

// drawnLog returns the first segment of a drawing. Damage is a wrong checksum, and a batch with a ! has 64 added to its
// offset.
func drawnLog(drawing string) (Segment, []byte) {
	log := notation.Parse(drawing)
	segment := Segment{Next: -1}
	if len(log.Segments) > 1 {
		segment.Next = log.Segments[1].Base
	}
	var data []byte
	for _, b := range log.Segments[0].Batches {
		isDamaged := b.Kind == notation.Damage
		if isDamaged {
			b.Kind = notation.Data
		}
		batch := b.Build(1000+b.Offset, batchtest.KV("k", "v")).Encode()
		switch {
		case b.Empty:
			batch = EmptyPlaceholder(b.Offset, 0, 1000)
		case isDamaged:
			batch[len(batch)-2]++
		case b.ToDamage:
			binary.BigEndian.PutUint64(batch, uint64(b.Offset+64))
		}
		data = append(data, batch...)
	}
	return segment, data
}

func TestMapOfADrawing(t *testing.T) {
	for _, c := range []struct{ name, log, want string }{
		{"intact", "aaa", "aaa"},
		{"gaps", "..a.aa..a", "..a.aa..a"},
		{"a loss that was given up", "a.._a", "a.._a"},
		{"damage", "?aa??a?", "?aa??a?"},
		{"a wrong offset", "aa!aa", "aa!aa"},
		{"a wrong offset at either end", "a!aaa!|", "a!aaa!"},
		{"two wrong offsets in a row", "aa!a!aaa", "aa!a!aaa"},
		{"damage and a wrong offset share the offsets between their neighbours", "a?a!aa", "aa!a!aa"},
		{"a wrong offset may belong anywhere in its gap", "a.a!.aa", "aa!a!a!aa"},
		{"damage may have had the offsets after it", "a.a?..a", "a.a???a"},
		{"so may damage at the end of a closed segment", "a.a?..|", "a.a???"},
	} {
		segment, data := drawnLog(c.log)
		if walk, _ := walkOver(t, segment, data, 0); draw(walk.Map()) != c.want {
			t.Errorf("%s: the map of %s is %s, want %s", c.name, c.log, draw(walk.Map()), c.want)
		}
	}
}

// In a closed segment, the map shows each intact batch in place, and each other one in a hole.
func TestEveryOffsetIsInARunAGapOrAHole(t *testing.T) {
	for seed := range fixture.Seeds(t, 500) {
		random := rand.New(rand.NewPCG(seed, 2))
		var drawing string
		for range 1 + random.IntN(8) {
			drawing += []string{"a", "a?", "a??", "aa!a", "a.", "a.._"}[random.IntN(6)] + "a"
		}
		segment, data := drawnLog(drawing + "|")
		if walk, _ := walkOver(t, segment, data, 0); draw(walk.Map()) != drawing {
			t.Errorf("the map of %s is %s", drawing, draw(walk.Map()))
		}
	}
}

func TestWhichMapsAreOneRun(t *testing.T) {
	for drawing, want := range map[string]bool{
		"a": true, "aaa": true, "/aa": true, "A+": true,
		"": false, ".a": false, "a.a": false, "a?a": false, "aa!aa": false, "a_": false, "a/a": false,
	} {
		segment, data := drawnLog(drawing)
		if walk, _ := walkOver(t, segment, data, 0); walk.Map().IsOneRun(int64(len(data))) != want {
			t.Errorf("%q: want %v", drawing, want)
		}
	}
	segment, data := drawnLog("aa")
	size := int64(len(data))
	if walk, _ := walkOver(t, segment, data, size/2); walk.Map().IsOneRun(size) {
		t.Error("the map of the second half covers the whole file")
	}
	if walk, _ := walkOver(t, segment, data[:size/2], 0); walk.Map().IsOneRun(size) {
		t.Error("the map of the first half covers the whole file")
	}
}

func TestWrappersAreOneRunOnlyIfTheyAreKnownToBeginAtTheBaseOffset(t *testing.T) {
	data, _ := wrappersOf(1, 100, 105)
	size := int64(len(data))
	for _, c := range []struct {
		base          int64
		skipsWrappers bool
		want          bool
	}{{100, false, true}, {102, false, false}, {99, false, false}, {100, true, false}} {
		log := Log{Base: c.base, Next: -1, Reader: bytes.NewReader(data), Size: size, SkipsWrappers: c.skipsWrappers}
		walk := NewWalk(t.Context(), log)
		if m, err := walk.Finish(walk.Headers()); err != nil || m.IsOneRun(size) != c.want {
			t.Errorf("%+v: %+v, %v", c, m, err)
		}
	}
}

func TestATransactionAnywhereMakesAMapTransactional(t *testing.T) {
	for drawing, want := range map[string]bool{"a*": false, "Aa": true, "a+": true} {
		segment, data := drawnLog(drawing)
		if walk, _ := walkOver(t, segment, data, 0); walk.Map().Transactional != want {
			t.Errorf("%s: want %v", drawing, want)
		}
	}
}

func TestAFullMapKeepsTheLatestHoleAndGap(t *testing.T) {
	const repeats = 200
	segment, data := drawnLog(strings.Repeat("a.a?", repeats))
	walk, _ := walkOver(t, segment, data, 0)
	m := walk.Map()
	if len(m.Holes) != finding.MostOfCode || len(m.Gaps) != mostGaps {
		t.Errorf("%d holes and %d gaps", len(m.Holes), len(m.Gaps))
	}
	const end = 4 * repeats
	if last := m.Trailing(); len(last) != 1 || last[0].Finding.Offset != end-1 {
		t.Errorf("the log ends with %+v", last)
	}
	if !m.HasGapFrom(end-3) || m.HasGapFrom(end-2) {
		t.Errorf("the gaps are %+v", m.Gaps)
	}
}

func TestHolesDoubtOnlyOffsetsThatABatchMayHave(t *testing.T) {
	for _, c := range []struct {
		name     string
		offsets  []int64
		doubtful offsets.Spans
	}{
		{"a wrong offset", []int64{0, 20, 4, 6}, offsets.Between(20, 22)},
		{"two in a row", []int64{0, 20, 22, 6, 8}, offsets.Between(20, 24)},
		{"a tie", []int64{0, 10, 8}, offsets.Between(2, 30)},
		{"only gaps", []int64{0, 10, 20}, nil},
	} {
		data, _ := logOf(c.offsets...)
		walk, _ := walkOver(t, Segment{Next: 30}, append(data, "damage at the end"...), 0)
		for offset := range int64(32) {
			if want := c.doubtful.Touches(offsets.Span{First: offset, Last: offset}); walk.Map().Holes.Doubt(offset) != want {
				t.Errorf("%s: offset %d: want %v", c.name, offset, want)
			}
		}
	}
}

func TestEndOfAMap(t *testing.T) {
	damaged := func(offset int64) []byte {
		data := logBytes(offset)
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
		{"in order", [][]byte{logBytes(10, 12)}, "next 14, 2 batches"},
		{"compacted", [][]byte{logBytes(10), cleaned, logBytes(13)}, "next 15, 3 batches, compacted at 12"},
		{"damage explains a gap", [][]byte{logBytes(10), damaged(12), logBytes(14)}, "next 16, 2 batches"},
		{"a damaged last batch counts", [][]byte{logBytes(10), damaged(12)}, "next 14, 1 batches, 1 trailing"},
		{"a torn batch doesn't", [][]byte{logBytes(10), logBytes(12)[:70]}, "next 12, 1 batches, 1 trailing, bytes left"},
		{"a misplaced batch counts where it belongs", [][]byte{logBytes(10, 1<<40)}, "next 14, 2 batches, 1 trailing"},
		{"a placeholder explains a gap", [][]byte{logBytes(10), EmptyPlaceholder(19, 0, 5)}, "next 20, 2 batches, ends in a placeholder"},
		{"a tombstone placeholder isn't empty", [][]byte{TombstonePlaceholder(19, 0, 5)}, "next 20, 1 batches"},
		{"an old message", [][]byte{batchtest.V1(10, 1000, nil, []byte("a")).Append(nil)}, "next 11, 1 batches"},
		{"a wrapper that lacks records", [][]byte{sparseWrapper.Append(nil)}, "next 14, 1 batches, compacted at 10"},
		{"a batch after a placeholder", [][]byte{EmptyPlaceholder(19, 0, 5), logBytes(20)}, "next 22, 2 batches"},
	} {
		data := slices.Concat(c.parts...)
		walk, _ := walkOver(t, Segment{Base: 10, Next: -1}, data, 0)
		if got := endText(walk.Map(), int64(len(data))); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// The finding about the last batch of a segment reaches up to the next segment, but another one may be gone in between.
func TestMapBelievesADamagedHeaderThatFits(t *testing.T) {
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
		if got := walk.Map().NextOffset; got != c.want {
			t.Errorf("%s: the log ends at %d, want %d", name, got, c.want)
		}
	}
}

func endText(o *Map, size int64) string {
	text := fmt.Sprintf("next %d, %d batches", o.NextOffset, o.Batches)
	if o.CompactedAt >= 0 {
		text += fmt.Sprint(", compacted at ", o.CompactedAt)
	}
	if len(o.Trailing()) > 0 {
		text += fmt.Sprintf(", %d trailing", len(o.Trailing()))
	}
	if o.Position < size {
		text += ", bytes left"
	}
	if o.EndsInEmptyPlaceholder {
		text += ", ends in a placeholder"
	}
	return text
}

func TestMapRemembersAProducer(t *testing.T) {
	o := NewMap(0)
	for i, id := range []int64{-1, 0, -1} {
		o.Count(&recordbatch.Batch{Magic: 2, ProducerID: id})
		if want := i > 0; o.Producers != want {
			t.Errorf("after batch %d: want %v", i, want)
		}
	}
}

// The batches 12 and 14 are right, but belong to the next segment.
func TestOnlyDamagedAndMisplacedBatchesLoseRecords(t *testing.T) {
	for _, c := range []struct {
		firsts []int64
		tail   string
		want   bool
	}{{[]int64{0, 2, 12, 14}, "", false}, {[]int64{0, 66, 4, 6}, "", true}, {[]int64{0, 2}, "damage", true}} {
		data, _ := logOf(c.firsts...)
		walk, _ := walkOver(t, Segment{Next: 8}, append(data, c.tail...), 0)
		if m := walk.Map(); m.Holes[0].LosesRecords() != c.want || !c.want && len(m.Trailing()) > 0 {
			t.Errorf("%v: %+v", c.firsts, m.Holes)
		}
	}
}

func TestALossThatWasGivenUpIsNoSignOfCompaction(t *testing.T) {
	segment, data := drawnLog("a.a.._a")
	walk, _ := walkOver(t, segment, data, 0)
	if m := walk.Map(); !m.HasGapFrom(1) || m.HasGapFrom(2) {
		t.Errorf("the gaps are %+v", m.Gaps)
	}
}

func TestABatchThatLacksRecordsIsNoGap(t *testing.T) {
	compacted := batchtest.NewBatch(0, 1000, batchtest.KV("k", "v"))
	compacted.LastOffsetDelta = 1
	walk, _ := walkOver(t, Segment{Next: -1}, slices.Concat(compacted.Encode(), logBytes(2)), 0)
	if m := walk.Map(); m.Gaps != nil || m.CompactedAt != 0 {
		t.Errorf("%+v", m)
	}
}

func TestADamagedHeaderCannotLowerTheEndOfAMap(t *testing.T) {
	segment, data := drawnLog("aa?..|")
	size := len(data) / 3
	binary.BigEndian.PutUint64(data[2*size:], 0)
	if walk, _ := walkOver(t, segment, data, 0); walk.Map().NextOffset != 5 {
		t.Errorf("%+v", walk.Map())
	}
}
