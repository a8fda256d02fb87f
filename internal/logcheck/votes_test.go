package logcheck

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The batch has the offsets 20-29, and is at position 100. The next one is at position 200.
func TestIndexContradictsABatch(t *testing.T) {
	for name, c := range map[string]struct {
		position int32
		offset   int64
		later    []Batch
		complete bool
		want     bool
	}{
		"its last offset":                   {100, 29, tens(40), false, false},
		"its first offset":                  {100, 20, tens(40), false, false},
		"a lower offset":                    {100, 19, tens(40), false, true},
		"an offset before the next batch":   {100, 39, tens(40), false, true},
		"an offset of the next batch":       {100, 40, tens(40), false, false},
		"an offset after the log":           {100, 30, nil, true, true},
		"an offset after the window":        {100, 30, nil, false, false},
		"an entry without a batch":          {101, 19, tens(40), false, false},
		"it reaches the next batch's entry": {200, 29, tens(40), false, true},
		"that entry is after it":            {200, 30, tens(40), false, false},
		"that entry fits its batch":         {200, 29, tens(25), false, false},
		"the entry of an earlier one":       {99, 19, tens(40), false, false},
		"a later batch that goes back too":  {100, 35, tens(25), false, false},
	} {
		entries := []indexfile.OffsetEntry{{Offset: c.offset, Position: c.position}}
		w := Window{Complete: c.complete}
		w.Index = func() logdir.Parsed[[]indexfile.OffsetEntry] {
			return logdir.Parsed[[]indexfile.OffsetEntry]{Value: entries}
		}
		b := full(20, 29)
		b.Position = 100
		for i := range c.later {
			c.later[i].Position = 200
		}
		if w.indexContradicts(&b, c.later) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
		if b.File = 1; w.indexContradicts(&b, c.later) {
			t.Errorf("%s: the index contradicts a batch of another file", name)
		}
	}
}

// One batch of a compacted log changes places with a neighbour, so that the log alone can't show which is wrong. An index
// from before the damage decides that. One that was written afterwards must leave the tie as it is.
func TestAnOlderIndexBreaksATie(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "t-0")
	for seed := range fixture.Seeds(t, 100) {
		random := rand.New(rand.NewPCG(seed, 3))
		firsts := []int64{10, 30, 50, 70, 90, 110, 130}
		changed := 2 + random.IntN(3)
		wrong := slices.Clone(firsts)
		wrong[changed] += (23 + random.Int64N(13)) * (1 - 2*random.Int64N(2))
		for _, indexed := range [][]int64{firsts, wrong} {
			data, size := logOf(wrong...)
			var index []byte
			for i, first := range indexed[1:] {
				index = binary.BigEndian.AppendUint32(index, uint32(first+1))
				index = binary.BigEndian.AppendUint32(index, uint32(int64(i+1)*size))
			}
			segment := writeSegment(t, dir, data, index)
			_, found := walkOver(t, segment, data, 0)
			if len(found) != 1 {
				t.Fatalf("%v: %s", wrong, summary(found, size))
			}
			isExact := found[0].Detail.OtherPosition == nil && found[0].Position == int64(changed)*size
			isTie := found[0].Detail.OtherPosition != nil
			if isOlder := slices.Equal(indexed, firsts); isOlder && !isExact || !isOlder && !isTie {
				t.Errorf("%v with an index of %v: %s", wrong, indexed, summary(found, size))
			}
		}
	}
}

func writeSegment(t *testing.T, dir string, log, index []byte) (s Segment) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for suffix, data := range map[string][]byte{".log": log, ".index": index} {
		if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, suffix)), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	p, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	return SegmentOf(p.Segments[0].Log, p)
}
