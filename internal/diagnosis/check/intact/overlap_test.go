package intact

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// drawnBatch is a batch of a test. Batches with the same fields are identical, and a batch without records is damage.
type drawnBatch struct {
	first, records int64
	epoch          int32
	value          string
}

// encode returns a batch of format v2, or a compressed message of v0 or v1.
func (b drawnBatch) encode(magic int8) []byte {
	if b.records == 0 {
		return batchtest.Noise(1, 70)
	}
	if magic == 2 {
		records := slices.Repeat([]batchtest.Record{batchtest.KV("k", b.value)}, int(b.records))
		return batchtest.NewBatch(b.first, 1, records...).WithEpoch(b.epoch).Encode()
	}
	var messages []batchtest.Message
	for i := range b.records {
		messages = append(messages, batchtest.V1(b.first+i, 1, nil, []byte(b.value)))
	}
	return batchtest.NewWrapper(magic, batchtest.Snappy, batchtest.Compression{}, messages...).Append(nil)
}

// drawnSeries returns consecutive batches with so many records each.
func drawnSeries(value string, first int64, records ...int64) (batches []drawnBatch) {
	for _, n := range records {
		batches = append(batches, drawnBatch{first: first, records: n, value: value})
		first += n
	}
	return batches
}

// drawnLog is the first segment of a partition.
type drawnLog struct {
	batches [][]byte
	// nextBase and snapshot are the names of other files, or 0.
	nextBase, snapshot int64
}

func encodeAll(magic int8, series ...[]drawnBatch) (encoded [][]byte) {
	for _, b := range slices.Concat(series...) {
		encoded = append(encoded, b.encode(magic))
	}
	return encoded
}

// read returns the indexes of the batches that are kept, and of those among them that follow a loss.
func (l drawnLog) read(t *testing.T, o Options) (kept, afterLoss []int) {
	t.Helper()
	files := map[string][]byte{batchtest.FileName(0, ".log"): slices.Concat(l.batches...)}
	if l.nextBase > 0 {
		files[batchtest.FileName(l.nextBase, ".log")] = []byte{}
	}
	if l.snapshot > 0 {
		files[batchtest.FileName(l.snapshot, ".snapshot")] = batchtest.Snapshot()
	}
	p := batchtest.Partition{Topic: "t", Files: files}
	path, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	indexAt := make(map[int64]int)
	var position int64
	for i, b := range l.batches {
		indexAt[position] = i
		position += int64(len(b))
	}
	listing := storetest.Open(t, path).Targets()[0].Partition
	for e, err := range Read(t.Context(), Logs(listing.Logs(), listing), o) {
		if err != nil {
			t.Fatal(err)
		}
		kept = append(kept, indexAt[e.FromPosition])
		if e.AfterLoss {
			afterLoss = append(afterLoss, indexAt[e.FromPosition])
		}
	}
	return kept, afterLoss
}

// A log goes back into offsets that it already has. The later series of batches replaces the earlier one from there on if the log
// continues from it, and its base offsets can't just be damaged. later(3, 4, 5) begins at offset 3, with batches of 4 and 5 records.
// kept has the indexes of the batches in the file.
func TestWhichSeriesReplacesAnEarlierOne(t *testing.T) {
	// The earlier series has the offsets 0 to 11, and the indexes 0 to 3.
	earlier := drawnSeries("earlier", 0, 3, 3, 3, 3)
	later := func(first int64, records ...int64) []drawnBatch { return drawnSeries("later", first, records...) }
	inEpoch := func(epoch int32, series ...[]drawnBatch) []drawnBatch {
		batches := slices.Concat(series...)
		for i := range batches {
			batches[i].epoch = epoch
		}
		return batches
	}
	for name, c := range map[string]struct {
		earlier, later     []drawnBatch
		nextBase, snapshot int64
		kept               []int
	}{
		// The later series must reach the old end with several batches, unless another file confirms it.
		"the later one reaches the old end":    {later: later(3, 4, 5), kept: []int{0, 4, 5}},
		"one batch spans the end":              {later: later(3, 20, 5), kept: []int{0, 4, 5}},
		"the later one ends too early":         {later: later(3, 4, 4), kept: []int{0, 1, 2, 3}},
		"the next segment continues the later": {later: later(3, 4), nextBase: 7, kept: []int{0, 4}},
		"a single batch may be damaged":        {later: later(3, 20), kept: []int{0, 1, 2, 3}},
		"a snapshot confirms a single batch":   {later: later(3, 20), snapshot: 23, kept: []int{0, 4}},
		"a snapshot may confirm either":        {later: later(3, 9), snapshot: 12, kept: []int{0, 1, 2, 3}},

		// The later series is dropped if something speaks against it.
		"the log goes on from the old end":    {later: slices.Concat(later(3, 4, 6), later(12, 1)), kept: []int{0, 1, 2, 3, 6}},
		"the log has room for both":           {later: slices.Concat(later(4, 4, 6), later(22, 1)), kept: []int{0, 1, 2, 3, 6}},
		"a snapshot leaves room for both":     {later: later(4, 4, 6), snapshot: 22, kept: []int{0, 1, 2, 3}},
		"the later one follows damage":        {later: slices.Concat(later(0, 0), later(3, 4, 5)), kept: []int{0, 1, 2, 3}},
		"the later one is of a former leader": {later: inEpoch(-1, later(3, 4, 6)), kept: []int{0, 1, 2, 3}},

		// Batches that only repeat earlier ones replace nothing.
		"repeats, then a new batch":         {later: slices.Concat(earlier[1:], later(12, 1)), kept: []int{0, 1, 2, 3, 7}},
		"repeats up to the end":             {later: earlier[1:], kept: []int{0, 1, 2, 3}},
		"a new leader has the same records": {later: inEpoch(1, earlier[1:], later(12, 1)), kept: []int{0, 4, 5, 6, 7}},
		"a repeat, then other batches":      {later: slices.Concat(earlier[1:2], later(6, 7, 1)), kept: []int{0, 1, 5, 6}},

		// A batch can only be dropped as a whole, and only if that costs no more records than dropping the later ones.
		"the later one begins inside a batch": {later: later(4, 20, 1), kept: []int{0, 4, 5}},
		"only the last offset overlaps":       {later: later(11, 20, 1), kept: []int{0, 1, 2, 4, 5}},
		"the earlier one is a single batch":   {earlier: drawnSeries("earlier", 0, 12), later: later(3, 20, 1), kept: []int{1, 2}},
		"dropping a large batch costs more":   {earlier: drawnSeries("earlier", 0, 1, 11), later: later(10, 3, 1, 1), kept: []int{0, 1, 3, 4}},
		"either choice costs two records":     {earlier: drawnSeries("earlier", 0, 8, 4), later: later(10, 2, 1, 1), kept: []int{0, 2, 3, 4}},

		// The log goes back twice.
		"a third series replaces less":      {later: slices.Concat(later(6, 7, 1, 1), drawnSeries("third", 13, 3, 1)), kept: []int{0, 1, 4, 7, 8}},
		"a third series replaces more":      {later: slices.Concat(later(6, 4, 4), drawnSeries("third", 3, 20, 1)), kept: []int{0, 6, 7}},
		"a third series replaces a shorter": {later: slices.Concat(later(6, 1), drawnSeries("third", 3, 20, 1)), kept: []int{0, 5, 6}},
	} {
		if c.earlier == nil {
			c.earlier = earlier
		}
		log := drawnLog{batches: encodeAll(2, c.earlier, c.later), nextBase: c.nextBase, snapshot: c.snapshot}
		if kept, _ := log.read(t, Options{}); !slices.Equal(kept, c.kept) {
			t.Errorf("%s: kept %v, want %v", name, kept, c.kept)
		}
	}
}

func TestOffsetsThatGoWithADroppedBatchAreALoss(t *testing.T) {
	for first, want := range map[int64][]int{3: nil, 4: {3}} {
		log := drawnLog{batches: encodeAll(2, drawnSeries("earlier", 0, 3, 3, 3), drawnSeries("later", first, 20, 1))}
		if _, afterLoss := log.read(t, Options{}); !slices.Equal(afterLoss, want) {
			t.Errorf("from offset %d: %v follow a loss, want %v", first, afterLoss, want)
		}
	}
}

func TestAnOverlapThatIsFoundTooLateDropsNoEarlierBatch(t *testing.T) {
	const batches = 20 * logcheck.WindowBatches
	earlier := drawnSeries("earlier", 0, slices.Repeat([]int64{1}, batches)...)
	kept, _ := drawnLog{batches: encodeAll(2, earlier, drawnSeries("later", 1, 2*batches, 1))}.read(t, Options{})
	if want := append(indexes(0, batches), batches+1); !slices.Equal(kept, want) {
		t.Errorf("kept %v", kept)
	}
}

func indexes(from, to int) (all []int) {
	for i := from; i < to; i++ {
		all = append(all, i)
	}
	return all
}

func randomSizes(random *rand.Rand, batches int, most int64) (records []int64) {
	for range batches {
		records = append(records, 1+random.Int64N(most))
	}
	return records
}

func endOf(series []drawnBatch) int64 {
	last := series[len(series)-1]
	return last.first + last.records
}

func TestTheSeriesThatTheLogContinuesFromIsKept(t *testing.T) {
	for seed := range fixture.Seeds(t, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			magic := int8(seed % 3)
			earlier := drawnSeries("earlier", 0, randomSizes(random, 2+random.IntN([]int{10, 1000}[random.IntN(2)]), 4)...)
			cut := random.IntN(len(earlier))
			// Either a few large batches or many small ones reach past the old end.
			most := []int64{4, 2 * endOf(earlier)}[random.IntN(2)]
			var later []drawnBatch
			for len(later) < 2 || endOf(later) <= endOf(earlier) {
				first := earlier[cut].first
				if later != nil {
					first = endOf(later)
				}
				later = append(later, drawnBatch{first: first, records: 1 + random.Int64N(most), epoch: int32(seed % 2), value: "later"})
			}
			log := drawnLog{batches: encodeAll(magic, earlier, later), nextBase: int64(random.IntN(2)) * endOf(later)}
			kept, afterLoss := log.read(t, Options{LookAhead: true, Heal: random.IntN(2) == 0, MayBeCompacted: random.IntN(2) == 0})
			want := slices.Concat(indexes(0, cut), indexes(len(earlier), len(log.batches)))
			if !slices.Equal(kept, want) || afterLoss != nil {
				t.Errorf("format %d, %d earlier batches, of which %d stay: kept %v, and %v follow a loss", magic, len(earlier), cut, kept, afterLoss)
			}
		})
	}
}

func TestDamagedBaseOffsetsAreNoOverlap(t *testing.T) {
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		undamaged := drawnSeries("v", 0, randomSizes(random, 4+random.IntN(20), 8)...)
		for i := range undamaged {
			undamaged[i].value = fmt.Sprint(i) // so that no damaged batch becomes a duplicate
		}
		log := drawnLog{batches: encodeAll(int8(1+random.IntN(2)), undamaged), nextBase: endOf(undamaged)}
		// One batch is moved up or down, or two adjacent ones are moved down by the same distance.
		from := 1 + random.IntN(len(undamaged)-2)
		damaged := log.batches[from : from+1+random.IntN(2)]
		shift := -1 - random.Int64N(undamaged[from].first)
		if len(damaged) == 1 && random.IntN(2) == 0 {
			shift = -shift
		}
		for _, b := range damaged {
			binary.BigEndian.PutUint64(b, binary.BigEndian.Uint64(b)+uint64(shift))
		}
		if len(damaged) == 1 && random.IntN(2) == 0 {
			log.nextBase = 0 // nothing shows where the log ends
		}
		var left []string
		kept, _ := log.read(t, Options{LookAhead: true, OnLeft: func(l *Left) { left = append(left, l.Message) }})
		for i := range undamaged {
			if isDamaged := i >= from && i < from+len(damaged); !isDamaged && !slices.Contains(kept, i) {
				t.Errorf("seed %d: %d batches from %d on are moved by %d, and batch %d is dropped: %q", seed, len(damaged), from, shift, i, left)
			}
		}
	}
}
