package lookup

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// largePartition returns a simulated partition of size bytes in segments of up to 1
// GiB, without storing them: batches of about 16 KiB, one per second.
func largePartition(size int64) (p *memory, end, endTime int64) {
	const segmentBytes, start = 1 << 30, 1_600_000_000_000
	p = newMemory()
	base, now := int64(0), int64(start)
	for size > 0 {
		n := min(size, segmentBytes)
		size -= n
		template := batchtest.NewSegment(base)
		for i := range int64(8) {
			records := make([]batchtest.Record, 16)
			for j := range records {
				records[j] = batchtest.Record{OffsetDelta: int32(j), Value: bytes.Repeat([]byte("v"), 1000)}
			}
			template.Add(batchtest.NewBatch(template.Layout.NextOffset(), now+1000*i, records...))
		}
		log := batchtest.NewRepeat(template, n, 8000)
		entries, times := log.RebuiltIndexes(4096)
		p.add(base, log, log.Size(), batchtest.AppendIndex(nil, base, entries...), batchtest.AppendTimeIndex(nil, base, times...))
		last := log.Batch(log.Len() - 1)
		base, now = last.LastOffset+1, last.MaxTimestamp+1000
	}
	return p, base, now - 1000
}

var sizes = []struct {
	name  string
	bytes int64
}{{"10MB", 10 << 20}, {"1GB", 1 << 30}, {"10GB", 10 << 30}}

// A lookup reads a few pages, however large the partition is.
func BenchmarkLookupOffset(b *testing.B) {
	for _, size := range sizes {
		b.Run(size.name, func(b *testing.B) {
			p, end, _ := largePartition(size.bytes)
			benchmark(b, p, func(rng *rand.Rand) Target { return Target{Offset: rng.Int64N(end)} })
		})
	}
}

func BenchmarkLookupTimestamp(b *testing.B) {
	for _, size := range sizes {
		b.Run(size.name, func(b *testing.B) {
			p, _, end := largePartition(size.bytes)
			benchmark(b, p, func(rng *rand.Rand) Target {
				return Target{ByTime: true, Timestamp: 1_600_000_000_000 + rng.Int64N(end-1_600_000_000_000)}
			})
		})
	}
}

func benchmark(b *testing.B, p *memory, next func(*rand.Rand) Target) {
	rng := rand.New(rand.NewPCG(1, 2))
	ctx := context.Background()
	b.ReportAllocs()
	for b.Loop() {
		target := next(rng)
		r, err := p.Lookup(ctx, target, Options{})
		if err != nil || r.Found == nil {
			b.Fatalf("%+v: %+v, %v", target, r, err)
		}
	}
}

// counting counts the bytes read from a file.
type counting struct {
	io.ReaderAt
	bytes *int64
}

func (c counting) ReadAt(p []byte, at int64) (int, error) {
	*c.bytes += int64(len(p))
	return c.ReaderAt.ReadAt(p, at)
}

// The amount read does not grow with the file, and Kafka's search compares at most
// 2 + log₂ entries.
func TestLookupsReadLittle(t *testing.T) {
	p, end, endTime := largePartition(3 << 30)
	read := int64(0)
	p.wrap = func(_ string, r io.ReaderAt) io.ReaderAt { return counting{r, &read} }
	rng := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		for _, target := range []Target{{Offset: rng.Int64N(end)}, {ByTime: true, Timestamp: 1_600_000_000_000 + rng.Int64N(endTime-1_600_000_000_000)}} {
			read = 0
			r, err := p.Lookup(context.Background(), target, Options{})
			if err != nil || r.Found == nil {
				t.Fatalf("%+v: %+v, %v", target, r, err)
			}
			if read > 300_000 {
				t.Errorf("%+v: %d bytes read", target, read)
			}
			s := &r.Walks[0].Offset
			if limit := 2 + 16; len(s.Read) > limit || s.Warm && len(s.Read) > 12 {
				t.Errorf("%+v: %d entries read of %d, warm %v", target, len(s.Read), s.Entries, s.Warm)
			}
		}
	}
}
