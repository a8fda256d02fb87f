package logcheck

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The batches are at the positions 100, 200 and so on, and have ten records each.
func TestWhichBatchesTheIndexContradicts(t *testing.T) {
	type entries map[int32]int64 // offsets by position
	for _, c := range []struct {
		name     string
		batches  []Batch
		entries  entries
		complete bool
		want     []int
	}{
		{name: "first and last offsets", batches: tens(20, 40), entries: entries{100: 20, 200: 49}},
		{name: "an offset in between", batches: tens(20, 40), entries: entries{100: 25}, want: []int{0}},
		{name: "a compacted batch may have any", batches: []Batch{compactedTo(20, 29, 2)}, entries: entries{100: 25}},
		{name: "an offset before the window", batches: tens(20, 40), entries: entries{100: 9}},
		{name: "a lower offset", batches: tens(20, 40), entries: entries{100: 19}, want: []int{0}},
		{name: "an offset before the next batch", batches: tens(20, 40), entries: entries{100: 39}, want: []int{0}},
		{name: "an offset of the next batch", batches: tens(20, 40), entries: entries{100: 40}},
		{name: "an offset after the window", batches: tens(20), entries: entries{100: 30}},
		{name: "an offset after the log", batches: tens(20), entries: entries{100: 30}, complete: true, want: []int{0}},
		{name: "an earlier batch reaches the offset", batches: tens(20, 40, 60), entries: entries{200: 28}, want: []int{0, 1}},
		{name: "it is the entry of that batch", batches: tens(20, 40, 60), entries: entries{200: 29}},
		{name: "it ends before the offset", batches: tens(20, 40, 60), entries: entries{200: 30}, want: []int{1}},
		{name: "entries outside the window", batches: tens(20, 40), entries: entries{99: 1, 200: 30, 300: 1}, want: []int{1}},
		{name: "two wrong entries", batches: tens(20, 40), entries: entries{100: 19, 200: 30}},
		{name: "an entry inside a batch", batches: tens(20, 40), entries: entries{100: 19, 250: 49}},
		{name: "that entry alone", batches: tens(20, 40), entries: entries{250: 25}},
	} {
		var index logdir.Parsed[[]indexfile.OffsetEntry]
		for _, position := range slices.Sorted(maps.Keys(c.entries)) {
			index.Value = append(index.Value, indexfile.OffsetEntry{Offset: c.entries[position], Position: position})
		}
		for i := range c.batches {
			c.batches[i].Position = int64(i+1) * 100
			c.batches[i].End = c.batches[i].Position + 100
		}
		w := Window{Previous: 9, Batch: &c.batches[0], Ahead: c.batches[1:], Complete: c.complete}
		w.Index = func() logdir.Parsed[[]indexfile.OffsetEntry] { return index }
		var got []int
		for i, b := range c.batches {
			if w.indexVote().contradicts(&b) {
				got = append(got, i)
			}
			if b.File = 1; w.indexVote().contradicts(&b) {
				t.Errorf("%s: the index contradicts a batch of another file", c.name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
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

func TestAnIndexIsReadAsFarAsItsPositionsRise(t *testing.T) {
	var index []byte
	for _, position := range []uint32{100, 200, 200, 300} {
		index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(index, position/10), position)
	}
	s := writeSegment(t, filepath.Join(t.TempDir(), "t-0"), nil, index)
	if got := s.Index().entriesFrom(101); len(got) != 1 || got[0].Position != 200 {
		t.Errorf("%+v", got)
	}
	if s.File += ".deleted"; s.Index()().OK() {
		t.Error("another file gets the segment's index")
	}
	if s.Partition.Segments[0].Log = nil; s.Index()().OK() {
		t.Error("it gets the index of a segment without a log")
	}
}

func TestWhichFilesShowThatABatchEnds(t *testing.T) {
	p := closedAt(t, 50).Partition
	p.Snapshots = newestWithSnapshot(t, 30).Partition.Snapshots
	for offset := range int64(60) {
		if want := offset == 0 || offset == 30 || offset == 50; BatchEndsAt(p, offset) != want {
			t.Errorf("offset %d: want %v", offset, want)
		}
	}
	if BatchEndsAt(newestWithSnapshot(t, 30).Partition, 0) {
		t.Error("a missing checkpoint counts as offset 0")
	}
}
