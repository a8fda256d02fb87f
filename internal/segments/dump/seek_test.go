package dump

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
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
		"a key":        {func(o *Options) { o.Key = patternOf("x") }, 1},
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

// largeTimeIndex writes a partition whose .timeindex is large enough to be bisected. Its timestamps mostly rise, but
// some are hours old, and a few are far enough ahead that the index gets no entries for a while.
func largeTimeIndex(t *testing.T, random *rand.Rand) (dir string, times []int64) {
	t.Helper()
	segment := batchtest.NewSegment(0)
	for i := range int64(4 * smallTimeIndex) {
		time := 1e9 + 10*(i+random.Int64N(2))
		switch n := random.IntN(2000); {
		case n == 0:
			time += 10 * random.Int64N(300)
		case n < 100:
			time -= 10 * random.Int64N(1e6)
		}
		times = append(times, time)
		segment.Add(batchtest.NewBatch(i, time, batchtest.KV("k", "v")))
	}
	dir, err := (&batchtest.Partition{Topic: "t", IndexInterval: -1, Segments: []*batchtest.Segment{segment}}).Write(t.TempDir())
	must(t, err)
	return dir, times
}

// damageTimeIndex returns a copy of an index with one fault, which may be small or cover most of it.
func damageTimeIndex(random *rand.Rand, intact []byte) []byte {
	index := bytes.Clone(intact)
	at := random.IntN(len(index))
	if random.IntN(2) == 0 {
		at -= at % indexfile.TimeEntrySize
	}
	part := index[at:min(len(index), at+1+random.IntN(2<<random.IntN(17)))]
	switch random.IntN(7) {
	case 0:
		return index[:at+1]
	case 1:
		return append(index, make([]byte, len(part))...)
	case 2:
		clear(part)
	case 3:
		for i := range part {
			part[i] = byte(random.Uint32())
		}
	case 4:
		index[at] ^= 1 << random.IntN(8)
	case 5: // a block was written to the wrong place
		copy(part, intact[random.IntN(len(intact)/indexfile.TimeEntrySize+1)*indexfile.TimeEntrySize:])
	case 6:
		slices.Reverse(part)
	}
	return index
}

// seekIn returns the offset at which a search by time begins in a log of batches like those of batchAt.
func seekIn(t *testing.T, dir string, timeIndex []byte, time int64) int {
	t.Helper()
	must(t, os.WriteFile(fileIn(dir, "0.timeindex"), timeIndex, 0o600))
	segment := storetest.Open(t, dir).Targets()[0].Partition.Segments[0]
	log, size, err := segment.Log.Open()
	must(t, err)
	defer log.Close()
	return int(seekTime(&segment, log, size, time) / batchBytes)
}

func TestABisectedIndexSkipsNothingThatAFullScanFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	dir, times := largeTimeIndex(t, random)
	intact, err := os.ReadFile(fileIn(dir, "0.timeindex"))
	must(t, err)
	const rounds = 300
	bisected := 0
	for round := range rounds {
		index := intact
		for range round % 4 {
			index = damageTimeIndex(random, index)
		}
		from := times[random.IntN(len(times))] + random.Int64N(2)
		start := seekIn(t, dir, index, from)
		if missed := slices.IndexFunc(times[:start], func(time int64) bool { return time >= from }); missed >= 0 {
			t.Fatalf("round %d: a search from %d begins at offset %d, and misses offset %d", round, from, start, missed)
		}
		if start > 2*smallTimeIndex {
			bisected++
		}
	}
	if bisected < rounds/5 {
		t.Errorf("the test is weak: only %d searches have skipped much", bisected)
	}
}

// If the end of an index is zeroed while its broker is down, the broker forgets the largest timestamp. The entries that
// it then appends match their own batches, so only the earlier entries show that they are wrong.
func TestEntriesAfterVisibleDisorderAreNotBelieved(t *testing.T) {
	const entries, future = 3 * smallTimeIndex, 1 << 40
	for name, c := range map[string]struct{ slots, first, last int }{
		"anywhere in a small index":   {smallTimeIndex, 200, 200},
		"shortly before the time":     {entries, entries - nearEntries, entries - nearEntries},
		"at the start":                {entries, 3, 3},
		"in an eighth of the entries": {entries, 200, 200 + entries/spotChecks},
	} {
		var content []byte
		for slot := range c.slots {
			time := int64(slot + 1)
			if c.first <= slot && slot <= c.last {
				time += future
			}
			content = append(content, timeEntry(time, int64(slot))...)
		}
		index := indexfile.NewTimeReader(bytes.NewReader(content), int64(len(content)), 0)
		if e := entryBefore(index, future); e.Offset != int64(c.first-1) {
			t.Errorf("%s: the search begins at offset %d, want %d", name, e.Offset, c.first-1)
		}
	}
}

// countingReader counts the bytes that are read.
type countingReader struct {
	io.ReaderAt
	bytes int
}

func (r *countingReader) ReadAt(b []byte, position int64) (int, error) {
	r.bytes += len(b)
	return r.ReaderAt.ReadAt(b, position)
}

func TestALargeTimeIndexIsHardlyRead(t *testing.T) {
	const entries = 100_000
	var content []byte
	for slot := range int64(entries) {
		content = append(content, timeEntry(slot+1, slot)...)
	}
	for _, preallocated := range []int{0, 1 << 20} {
		file := &countingReader{ReaderAt: bytes.NewReader(append(content, make([]byte, preallocated)...))}
		e := entryBefore(indexfile.NewTimeReader(file, int64(len(content)+preallocated), 0), 2*entries)
		if e.Offset != entries-2 || file.bytes > 100<<10 {
			t.Errorf("%d preallocated bytes: offset %d, after reading %d bytes", preallocated, e.Offset, file.bytes)
		}
	}
}

func TestABisectionEndsAtTheTime(t *testing.T) {
	const time = 2 * smallTimeIndex
	var content []byte
	for n := range int64(2 * time) {
		content = append(content, timeEntry(n+1, n)...)
	}
	// The entry directly before the time only confirms its predecessor.
	index := indexfile.NewTimeReader(bytes.NewReader(content), int64(len(content)), 0)
	if e := entryBefore(index, time); e.Timestamp != time-2 {
		t.Errorf("got %+v, want the timestamp %d", e, time-2)
	}
}
