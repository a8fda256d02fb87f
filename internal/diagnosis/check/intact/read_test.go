package intact

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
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

// The window spans many small logs without keeping them open, but a batch that wasn't loaded keeps its log open.
func TestOnlyLogsWithLargeBatchesStayOpen(t *testing.T) {
	const segments, large = 40, 20
	p := batchtest.Partition{Topic: "t"}
	for offset := range int64(segments) {
		record := batchtest.KV("k", "v")
		if offset == large {
			record.Value = make([]byte, 3<<20)
		}
		p.Segments = append(p.Segments, batchtest.NewSegment(offset, batchtest.NewBatch(offset, 1000, record)))
	}
	path, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	listing := storetest.Open(t, path).Targets()[0].Partition // without a view, which would keep the logs open itself
	r := NewReader(t.Context(), Logs(listing.Logs(), listing), Options{})
	defer r.Close()
	var decoder recordbatch.Decoder
	for offset := range segments {
		e, err := r.Next()
		if e == nil {
			t.Fatalf("offset %d: %v", offset, err)
		}
		const mostOpen = 3 // the log that is being scanned, the one with the large batch, and the key nil
		if len(r.open) > mostOpen {
			t.Fatalf("offset %d: %d logs are open", offset, len(r.open))
		}
		if decoder.Reset(&e.Batch); !decoder.Next() {
			t.Fatalf("offset %d: %v", offset, decoder.Err())
		}
		e.Release()
	}
}
