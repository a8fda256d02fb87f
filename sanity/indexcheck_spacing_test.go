package sanity_test

import (
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A broker counts anew after a restart. That must not pass for a longer interval.
func TestRestartsSuggestNoOtherInterval(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		interval := []int64{store.DefaultIndexInterval, 16384}[seed%2]
		segment, since := batchtest.NewSegment(0), int64(0)
		var index []byte
		for offset, restart := int64(0), 5+random.Int64N(20); len(segment.Data) < 8*int(interval); offset++ {
			if offset == restart {
				since = 0
			}
			position := int64(len(segment.Data))
			if since > interval {
				index, since = batchtest.AppendIndex(index, 0, batchtest.IndexEntry{Offset: offset, Position: position}), 0
			}
			segment.Add(batchtest.NewBatch(offset, 1000, batchtest.Record{Value: make([]byte, random.IntN(2000))}))
			since += int64(len(segment.Data)) - position
		}
		files := map[string][]byte{batchtest.FileName(0, ".index"): index}
		dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}, Files: files}).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		got, isShown := indexcheck.IntervalOf(storetest.Open(t, dir).Targets()[0].Partition, store.DefaultIndexInterval)
		other := isShown && got != store.DefaultIndexInterval
		if interval == store.DefaultIndexInterval && other || other && got < interval {
			t.Errorf("seed %d: %d is suggested for %d", seed, got, interval)
		}
	}
}

func spacing(low, high int64) indexcheck.Spacing { return indexcheck.Spacing{Low: low, High: high} }

func TestSpacingWith(t *testing.T) {
	for _, c := range [][3]indexcheck.Spacing{
		{indexcheck.NoSpacing, spacing(5, 9), spacing(5, 9)},
		{spacing(5, 9), indexcheck.NoSpacing, spacing(5, 9)},
		{spacing(5, 9), spacing(7, 7), spacing(7, 7)},
		{spacing(5, 9), spacing(30, 20), spacing(5, 9)}, // a restart
		{spacing(0, 0), spacing(0, 9), spacing(0, 0)},
		{spacing(0, 9), spacing(0, 0), spacing(0, 0)},
	} {
		if got := c[0].With(c[1]); got != c[2] {
			t.Errorf("%v with %v is %v, want %v", c[0], c[1], got, c[2])
		}
	}
}

func TestSuggest(t *testing.T) {
	const usual = 100
	for s, want := range map[indexcheck.Spacing]int64{
		spacing(50, 100):  usual,
		spacing(100, 200): usual,
		spacing(300, 200): usual, // a restart
		spacing(200, 200): 200,
		spacing(64, 90):   64,
		spacing(65, 90):   90,
		spacing(0, 0):     0,
	} {
		if got, ok := s.Suggest(usual); got != want || !ok {
			t.Errorf("%v: %d, %v; want %d", s, got, ok, want)
		}
	}
}

func TestOtherInterval(t *testing.T) {
	segment := batchtest.NewSegment(0)
	for offset := range int64(20) {
		segment.Add(batchtest.NewBatch(offset, 1000, batchtest.Record{Value: make([]byte, 32)})) // 100 bytes
	}
	index := func(offsetShift int64, batches ...int64) (data []byte) {
		for _, n := range batches {
			data = batchtest.AppendIndex(data, 0, batchtest.IndexEntry{Offset: n, Position: 100 * n})
		}
		data[len(data)-5] += byte(offsetShift)
		return data
	}
	for _, c := range []struct {
		name  string
		index []byte
		usual int64
		want  bool
	}{
		{"the usual one", index(0, 3, 6, 9, 12), 250, false},
		{"shorter", index(0, 3, 6, 9, 12), 1000, true},
		{"longer", index(0, 3, 6, 9, 12), 50, true},
		{"too few entries to be longer", index(0, 3, 6, 9), 50, false},
		{"a wrong entry", index(-1, 3, 6, 9, 12), 1000, false},
		{"an append of several batches", index(1, 3, 6, 9, 12), 1000, false},
		{"no index", nil, 1000, false},
	} {
		files := map[string][]byte{batchtest.FileName(0, ".index"): c.index, batchtest.FileName(50, ".index"): {}}
		dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}, Files: files}).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		got, isShown := indexcheck.IntervalOf(storetest.Open(t, dir).Targets()[0].Partition, c.usual)
		if other := isShown && got != c.usual; other != c.want || other && got != 256 {
			t.Errorf("%s: %d, %v", c.name, got, other)
		}
	}
}
