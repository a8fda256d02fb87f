package dump

import (
	"maps"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func overviewOf(t *testing.T, set func(*Options), paths ...string) []Group {
	t.Helper()
	o := DefaultOptions()
	o.Format, o.Workers = Overview, 3
	set(&o)
	return Groups(dumpOf(t, &o, nil, paths...).summaries)
}

func plainly(*Options) {}

// builtFigures returns the figures of generated segments, without those about compression.
func builtFigures(segments ...*batchtest.Segment) Figures {
	f := Figures{FirstOffset: segments[0].Layout.Batches[0].BaseOffset, MinTimestamp: math.MaxInt64, Formats: []int8{2}}
	codecs, producers := map[recordbatch.Codec]bool{}, map[int64]bool{}
	for _, s := range segments {
		f.Bytes += int64(len(s.Data))
		for b := range s.Layout.All() {
			f.LastOffset = b.LastOffset
			f.MinTimestamp = min(f.MinTimestamp, b.BaseTimestamp)
			f.MaxTimestamp = max(f.MaxTimestamp, b.MaxTimestamp)
			if b.Control() {
				f.ControlBatches++
				continue
			}
			f.Batches++
			f.Records += int64(len(b.Records))
			f.StoredBytes += int64(b.Size)
			f.LargestBatch = max(f.LargestBatch, int64(b.Size))
			codecs[recordbatch.Codec(b.Codec())] = true
			producers[b.ProducerID] = true
		}
	}
	f.Codecs = slices.Sorted(maps.Keys(codecs))
	f.Producers = slices.Sorted(maps.Keys(producers))
	return f
}

func TestOverviewDescribesWhatWasWritten(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		profile := batchtest.Transactional()
		profile.Codecs, profile.BaseOffset = batchtest.Codecs, -1
		p := batchtest.GeneratePartition(seed, profile, 3)
		// Filters don't change the figures.
		groups := overviewOf(t, func(o *Options) { o.Limit, o.FromTime = 1, math.MaxInt64 }, written(t, p))
		if len(groups) != 1 || len(groups[0].Logs) != 3 {
			t.Fatalf("seed %d: %+v", seed, groups)
		}
		check := func(got, want Figures) {
			if got.UncompressedBytes = 0; !reflect.DeepEqual(got, want) {
				t.Errorf("seed %d:\n got %+v\nwant %+v", seed, got, want)
			}
		}
		for i, s := range p.Segments {
			check(groups[0].Logs[i].Figures, builtFigures(s))
		}
		check(groups[0].Total, builtFigures(p.Segments...))
	}
}

func TestOverviewOfUnusualBatches(t *testing.T) {
	kv := batchtest.KV("k", "v")
	damaged := batchtest.NewBatch(0, 5, kv).WithProducer(9, 0, 0).Encode()
	damaged[len(damaged)-2] ^= 1
	message := func(offset int64) batchtest.Message { return batchtest.V1(offset, 7, nil, []byte("v")) }
	type want struct{ first, last, minTime, batches, records, codecs, findings int64 }
	for name, c := range map[string]struct {
		entries []batchtest.Entry
		want    want
	}{
		"empty":   {nil, want{-1, -1, -1, 0, 0, 0, 0}},
		"v0":      {[]batchtest.Entry{batchtest.V0(0, nil, nil), message(1)}, want{0, 1, 7, 2, 2, 1, 0}},
		"wrapper": {[]batchtest.Entry{batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, message(3), message(4))}, want{3, 4, 7, 1, 2, 1, 0}},
		"emptied": {[]batchtest.Entry{batchtest.EmptyBatch(2, 3, 7)}, want{2, 5, 7, 1, 0, 0, 0}},
		"damaged": {[]batchtest.Entry{batchtest.Raw(damaged), batchtest.NewBatch(1, 7, kv)}, want{1, 1, 7, 1, 1, 1, 1}},
	} {
		f := overviewOf(t, plainly, filepath.Join(written(t, partitionOf(c.entries...)), logName))[0].Total
		if got := (want{f.FirstOffset, f.LastOffset, f.MinTimestamp, f.Batches, f.Records, int64(len(f.Codecs)), f.Findings}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestOverviewNamesTheMessageFormats(t *testing.T) {
	p := partitionOf(batchtest.V0(0, nil, nil), batchtest.NewBatch(1, 7, batchtest.KV("k", "v")))
	if got := overviewOf(t, plainly, written(t, p))[0].Total.Formats; !slices.Equal(got, []int8{0, 2}) {
		t.Errorf("got %v", got)
	}
}

func TestCompressionIsMeasuredOrEstimated(t *testing.T) {
	for _, c := range []struct {
		batches         int64
		deep, estimated bool
	}{{5, false, false}, {400, false, true}, {400, true, false}} {
		p, plain := partitionOf(), int64(0)
		for offset := range c.batches {
			// The second codec begins late, and its values compress far better.
			codec, zeros := batchtest.Lz4, 4000
			if offset > c.batches/2 {
				codec, zeros = batchtest.Snappy, 20_000
			}
			b := batchtest.NewBatch(offset, 1, batchtest.Record{Value: append(batchtest.Noise(uint64(offset), 2000), make([]byte, zeros)...)})
			plain += int64(len(b.Encode()))
			p.Segments[0].Add(b.WithCodec(codec, batchtest.Compression{}))
		}
		f := overviewOf(t, func(o *Options) { o.Deep = c.deep }, written(t, p))[0].Total
		tolerance := 0.0
		if c.estimated {
			tolerance = 0.02
		}
		if f.Estimated != c.estimated || math.Abs(float64(f.UncompressedBytes)/float64(plain)-1) > tolerance {
			t.Errorf("%+v: %d bytes, estimated %t; want %d", c, f.UncompressedBytes, f.Estimated, plain)
		}
	}
}

func TestOverviewSaysIfProducersAreMissing(t *testing.T) {
	for _, n := range []int64{MostProducers, MostProducers + 1} {
		p := partitionOf()
		for id := range n {
			p.Segments[0].Add(batchtest.NewBatch(id, 1, batchtest.KV("k", "v")).WithProducer(id, 0, 0))
		}
		if f := overviewOf(t, plainly, written(t, p))[0].Total; len(f.Producers) != MostProducers || f.MoreProducers != (n > MostProducers) {
			t.Errorf("%d producers: %d listed, more: %t", n, len(f.Producers), f.MoreProducers)
		}
	}
}

func TestTotalCountsEachSegmentOnce(t *testing.T) {
	p := partitionOf(batchtest.NewBatch(0, 1, batchtest.KV("k", "v")))
	p.Files = map[string][]byte{logName + ".deleted": p.Segments[0].Data}
	dir := written(t, p)
	log := filepath.Join(dir, logName)
	for _, paths := range [][]string{{dir}, {log, log + ".deleted", log}} {
		groups := overviewOf(t, plainly, paths...)
		if len(groups) != 2 || !groups[0].IsPartition || groups[0].Total.Records != 1 || groups[1].IsPartition {
			t.Errorf("%v: %+v", paths, groups)
		}
	}
}

func TestTotalKeepsTheCaveatsOfEachSegment(t *testing.T) {
	first := Summary{File: "0.log", Partition: "t-0", Read: true, Records: 3, FirstOffset: 5, Estimated: true, MoreProducers: true}
	empty := Summary{File: "8.log", Partition: "t-0", Read: true, Figures: noFigures()}
	total := Groups([]Summary{first, first, empty})[0].Total
	if total.Records != 3 || total.FirstOffset != 5 || !total.Estimated || !total.MoreProducers {
		t.Errorf("got %+v", total)
	}
}

func TestOverviewLeavesOutMarkersAndSnapshots(t *testing.T) {
	dir := sample(t, changes{"8-0000000001.checkpoint": logOf(batchAt(0))})
	total := Groups(dumpIn(t, dir, "4.log 0.log 8-0000000001.checkpoint", "table").summaries)[0].Total
	if total.Records != 7 || total.ControlBatches != 1 || total.FirstOffset != 0 || total.CompressionRatio() != 1 {
		t.Errorf("got %+v", total)
	}
}

func TestBatchThatDoesNotDecompressCountsWithItsStoredSize(t *testing.T) {
	b := batchAt(0).WithCodec(batchtest.Gzip, batchtest.Compression{})
	b.Payload = []byte("not gzip")
	if got := dumpLog(t, logOf(b), "table").summaries[0]; got.CompressionRatio() != 1 || !got.Estimated {
		t.Errorf("got %+v", got)
	}
}
