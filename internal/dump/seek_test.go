package dump

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// wavering writes a partition whose timestamps mostly rise, and returns them.
func wavering(t *testing.T, seed uint64) (dir string, times []int64) {
	t.Helper()
	random, segment := rand.New(rand.NewPCG(seed, 0)), batchtest.NewSegment(0)
	for i := range int64(400) {
		times = append(times, 1000+10*i+random.Int64N(10<<random.IntN(6)))
		segment.Add(batchtest.NewBatch(i, times[i], batchtest.KV("k", strings.Repeat("v", 4000))))
	}
	dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}}).Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir, times
}

// However an index is damaged, a search by time finds the same records.
func TestIndexesNeverChangeASearchByTime(t *testing.T) {
	dir, times := wavering(t, 1)
	other, _ := wavering(t, 2)
	random := rand.New(rand.NewPCG(5, 6))
	for i := range 60 {
		name := batchtest.FileName(0, []string{".timeindex", ".index"}[i%2])
		sound, _ := os.ReadFile(filepath.Join(dir, name))
		index, at := bytes.Clone(sound), random.IntN(len(sound))
		switch i / 2 % 5 {
		case 1:
			index = index[:at]
		case 2:
			clear(index[at:])
		case 3:
			for ; at < len(index); at += 1 + random.IntN(12) {
				index[at] ^= 1 << random.IntN(8)
			}
		case 4:
			index, _ = os.ReadFile(filepath.Join(other, name))
		}
		from := times[random.IntN(len(times))]
		for _, content := range [][]byte{index, sound} {
			if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
				t.Fatal(err)
			}
			got := recordsOf(t, func(o *Options) { o.PrintData, o.Deep, o.FromTime = false, true, from }, dir)
			for offset, time := range times {
				if _, found := got[int64(offset)]; found != (time >= from) {
					t.Fatalf("round %d, from %d: offset %d at %d: found %v", i, from, offset, time, found)
				}
			}
		}
	}
}

func TestWhatADumpReads(t *testing.T) {
	dir, times := wavering(t, 1)
	size := float64(storetest.Open(t, dir).Size().All)
	for name, c := range map[string]struct {
		set  func(*Options)
		most float64
	}{
		"all files":    {func(*Options) {}, 1.1},
		"a key":        {func(o *Options) { o.Key = regexp.MustCompile("x") }, 1},
		"the last few": {func(o *Options) { o.FromTime = slices.Max(times) }, 0.15},
	} {
		o := DefaultOptions()
		c.set(&o)
		if part := float64(dumpOf(t, &o, nil, dir).read) / size; part > c.most {
			t.Errorf("%s: %.2f times the partition is read, want at most %v", name, part, c.most)
		}
	}
}

func TestSearchByTimeStartsAtTheLastEntryThatTheLogConfirms(t *testing.T) {
	message := batchtest.V1(5, 50, nil, make([]byte, batchBytes-34)) // as large as a batch
	for _, c := range []struct {
		name      string
		changed   changes
		wantBatch int64
	}{
		{"valid indexes", nil, 2},
		{"a wrong timestamp", changes{"4.timeindex": timeEntry(55, 2)}, 0},
		{"a repeated timestamp", changes{"4.timeindex": append(timeEntry(50, 1), timeEntry(50, 2)...)}, 1},
		{"a falling offset", changes{"4.timeindex": append(timeEntry(50, 1), timeEntry(60, 0)...)}, 1},
		{"an old message on the way", changes{"4.log": logOf(batchAt(4), message, batchAt(6), batchAt(7)), "4.index": offsetEntries(1, 1)}, 0},
	} {
		segment := storetest.Open(t, sample(t, c.changed)).Targets()[0].Partition.Segments[1]
		log, size, err := segment.Log.Open()
		must(t, err)
		if got := seekTime(&segment, log, size, 70); got != c.wantBatch*batchBytes {
			t.Errorf("%s: position %d", c.name, got)
		}
		must(t, log.Close())
	}
}

func TestSearchByTimeReadsASmallLogWhole(t *testing.T) {
	early := changes{"4.log": logOf(withWrongChecksum(batchAt(4)), batchAt(5), batchAt(6), batchAt(7))}
	dumpIn(t, sample(t, early), "4.log", "since=70").expect(t, "damage before the time", counts{"batch-crc-mismatch": 1})
}

func TestARangeSkipsTheBatchesBeforeItsIndexEntry(t *testing.T) {
	early := changes{"4.log": logOf(batchAt(4), withWrongChecksum(batchAt(5)), batchAt(6), batchAt(7))}
	dumpIn(t, sample(t, early), "4.log", "from=7").expect(t, "damage before the range", counts{"batch-crc-mismatch": 0, "baseOffset: 7 ": 1})
}

func TestAnOldMessageNeverConfirmsATimeEntry(t *testing.T) {
	message := batchtest.V1(6, 60, nil, make([]byte, batchBytes-34)) // as large as a batch
	changed := changes{"4.log": logOf(batchAt(4), batchAt(5), message, batchAt(7))}
	segment := storetest.Open(t, sample(t, changed)).Targets()[0].Partition.Segments[1]
	log, size, err := segment.Log.Open()
	must(t, err)
	defer log.Close()
	if got := seekTime(&segment, log, size, 70); got != 0 {
		t.Errorf("the search begins at position %d", got)
	}
}
