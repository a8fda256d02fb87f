package intact

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"math/rand/v2"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// firstOffsets writes a partition with one log replaced, and returns where the batches that
// count begin.
func firstOffsets(t *testing.T, p batchtest.Partition, segment int, data []byte, o Options) (firsts []int64) {
	t.Helper()
	p.Topic, p.Files = "t", map[string][]byte{batchtest.FileName(p.Segments[segment].Layout.BaseOffset, ".log"): data}
	path, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	err = storetest.Open(t, path).Targets()[0].Partition.View(t.Context(), func(v *logdir.View) error {
		for e, err := range Read(t.Context(), Served(v), o) {
			if err != nil {
				return err
			}
			firsts = append(firsts, e.Batch.BaseOffset())
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return firsts
}

func batchesAt(base int64, firsts ...int64) *batchtest.Segment {
	s := batchtest.NewSegment(base)
	for _, first := range firsts {
		s.Add(batchtest.NewBatch(first, 1000+first, batchtest.KV("a", "1"), batchtest.KV("b", "2"), batchtest.KV("c", "3")))
	}
	return s
}

// A flipped bit in any base offset costs that batch alone, and healing puts it back.
func TestFlippedBaseOffset(t *testing.T) {
	all := []int64{0, 3, 6, 9, 12, 15}
	p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, all[:3]...), batchesAt(9, all[3:]...)}}
	for i, first := range all {
		s := p.Segments[i/3]
		for _, bit := range []int{0, 1, 2, 3, 4, 12, 31, 40, 63} {
			data := bytes.Clone(s.Data)
			data[s.Layout.Batches[i%3].Position+7-int64(bit/8)] ^= 1 << (bit % 8)
			if got, want := firstOffsets(t, p, i/3, data, Options{}), slices.Delete(slices.Clone(all), i, i+1); !slices.Equal(got, want) {
				t.Errorf("bit %d of offset %d: %v", bit, first, got)
			}
			if got := firstOffsets(t, p, i/3, data, Options{Heal: true}); !slices.Equal(got, all) {
				t.Errorf("bit %d of offset %d, healed: %v", bit, first, got)
			}
		}
	}
}

// In whatever order the batches of a log without gaps are stored, all of them come back.
func TestMovedBatchesAreReadInOrder(t *testing.T) {
	all := []int64{0, 3, 6, 9, 12, 15, 18}
	p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, all...)}}
	for seed := range fixture.Seeds(t, 100) {
		stored := slices.Clone(all)
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(stored), func(i, j int) { stored[i], stored[j] = stored[j], stored[i] })
		if got := firstOffsets(t, p, 0, batchesAt(0, stored...).Data, Options{}); !slices.Equal(got, all) {
			t.Errorf("%v is read as %v", stored, got)
		}
	}
}

// A batch that fills a gap may have a wrong offset instead, if there is room for it where it is stored.
func TestAWrongOffsetThatFillsAGapIsNotMovedThere(t *testing.T) {
	for next, want := range map[int64][]int64{14: {0, 3, 6, 9, 14}, 15: {0, 6, 9, 15}} {
		p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, 0)}}
		if got := firstOffsets(t, p, 0, batchesAt(0, 0, 6, 9, 3, next).Data, Options{MayBeCompacted: true}); !slices.Equal(got, want) {
			t.Errorf("before offset %d: %v, want %v", next, got, want)
		}
	}
}

// However many bytes of a compacted log are zeroed from its beginning on, no batch appears at
// an offset that it never had, and only one that the zeros touch is left out.
func TestZeroedBeginning(t *testing.T) {
	all := []int64{5, 0x125, 0x140, 0x150, 0x160}
	p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, all[:4]...), batchesAt(0x160, all[4])}}
	s := p.Segments[0]
	for i := 1; i < 4; i++ {
		for zeros := range int64(13) {
			data := bytes.Clone(s.Data)
			clear(data[:s.Layout.Batches[i].Position+zeros])
			want := all[i:]
			if zeros > 6 {
				want = all[i+1:]
			}
			if got := firstOffsets(t, p, 0, data, Options{Heal: true, MayBeCompacted: true}); !slices.Equal(got, want) {
				t.Errorf("%d bytes of batch %d: %v, want %v", zeros, i, got, want)
			}
		}
	}
}

// A follower that fetches a compacted log has gaps in its newest segment.
func TestGapBeforeTheLastBatch(t *testing.T) {
	for _, c := range []struct {
		last           int64
		mayBeCompacted bool
		want           int64
	}{{7, false, 3}, {7, true, 7}, {3 + 4096, true, 3}, {4100, false, 4100}} {
		p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, 0)}}
		got := firstOffsets(t, p, 0, batchesAt(0, 0, c.last).Data, Options{Heal: true, MayBeCompacted: c.mayBeCompacted})
		if !slices.Equal(got, []int64{0, c.want}) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

// With LogAppendTime, a broker changes one of the two timestamps of a marker.
func TestABrokersMarkerStandsInForNothing(t *testing.T) {
	marker := Entry{Batch: recordbatch.Batch{Magic: 2, Size: logcheck.MarkerSize, Attributes: recordbatch.ControlBatch, BaseTimestamp: 999, MaxTimestamp: 1000}}
	if !marker.SubstitutesLostData() {
		t.Error("a marker of a repair passes for a broker's")
	}
	const logAppendTime = 1 << 3
	if marker.Batch.Attributes |= logAppendTime; marker.SubstitutesLostData() {
		t.Error("a broker's marker passes for one of a repair")
	}
}

func TestTheBatchThatTheLogContinuesFromIsKept(t *testing.T) {
	// Each batch is its base offset and its number of records. kept are indexes of batches.
	type batches = [][2]int64
	for name, c := range map[string]struct {
		stored    batches
		next      int64 // the base offset of another segment, or 0
		compacted bool
		kept      []int64
	}{
		"a longer one":               {stored: batches{{0, 2}, {0, 3}, {3, 1}}, kept: []int64{1, 2}},
		"a shorter one":              {stored: batches{{0, 4}, {0, 1}, {1, 1}}, kept: []int64{1, 2}},
		"the later of equal ones":    {stored: batches{{0, 2}, {0, 2}, {2, 1}}, kept: []int64{1, 2}},
		"the earlier one":            {stored: batches{{0, 3}, {0, 2}, {3, 1}}, kept: []int64{0, 2}},
		"the middle one":             {stored: batches{{0, 1}, {0, 3}, {0, 2}, {3, 1}}, kept: []int64{1, 3}},
		"before the next segment":    {stored: batches{{0, 2}, {0, 3}}, next: 3, kept: []int64{1}},
		"a damaged offset":           {stored: batches{{0, 3}, {0, 2}, {5, 1}}, kept: []int64{0, 2}},
		"at the end":                 {stored: batches{{0, 3}, {0, 2}}, kept: []int64{1}},
		"perhaps a flipped bit":      {stored: batches{{0, 4}, {0, 2}}, kept: []int64{0}},
		"perhaps after a gap":        {stored: batches{{0, 3}, {0, 2}}, compacted: true, kept: []int64{0}},
		"three at the end":           {stored: batches{{0, 4}, {0, 4}, {0, 2}}, kept: []int64{2}},
		"more than the window holds": {stored: slices.Repeat(batches{{0, 2}}, 200), kept: []int64{199}},
	} {
		s := batchtest.NewSegment(0)
		for i, b := range c.stored {
			s.Add(batchtest.NewBatch(b[0], int64(i), slices.Repeat([]batchtest.Record{batchtest.KV("k", "v")}, int(b[1]))...))
		}
		path := filepath.Join(t.TempDir(), batchtest.FileName(0, ".log"))
		if err := os.WriteFile(path, s.Data, 0o600); err != nil {
			t.Fatal(err)
		}
		logs := Logs(storetest.Open(t, filepath.Dir(path)).Targets()[0].Partition.Logs(), nil)
		logs[0].NextBaseOffset = cmp.Or(c.next, -1)
		var kept []int64
		misfits := 0
		for e, err := range Read(t.Context(), logs, Options{MayBeCompacted: c.compacted, OnMisfit: func(*Entry) { misfits++ }}) {
			if err != nil {
				t.Fatal(err)
			}
			kept = append(kept, e.Batch.BaseTimestamp)
		}
		if !slices.Equal(kept, c.kept) || len(kept)+misfits != len(c.stored) {
			t.Errorf("%s: kept %v and reported %d, want %v", name, kept, misfits, c.kept)
		}
	}
}

func TestAFailedAppendBeforeARoll(t *testing.T) {
	p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, 0), batchesAt(3, 3, 6)}}
	failed := batchesAt(0, 0)
	failed.Add(batchtest.NewBatch(3, 1, slices.Repeat([]batchtest.Record{batchtest.KV("k", "refused")}, 5)...))
	if got := firstOffsets(t, p, 0, failed.Data, Options{}); !slices.Equal(got, []int64{0, 3, 6}) {
		t.Error(got)
	}
}
