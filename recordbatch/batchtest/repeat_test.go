package batchtest

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// mixedTemplate returns a segment with batches of very different sizes, an
// empty one, a v1 message.
func mixedTemplate() *Segment {
	return NewSegment(100,
		NewBatch(100, ts, someRecords(3, 9)...),
		EmptyBatch(110, 4, ts),
		V1(120, ts, nil, nil),
		NewBatch(121, ts+5, someRecords(900, 100)...).WithCodec(Zstd, Compression{}),
	)
}

// A repeated log equals one that is encoded batch by batch with moved fields.
func TestRepeatEqualsEncoded(t *testing.T) {
	const rounds, step = 5, 777
	template := mixedTemplate()
	r := NewRepeat(template, rounds*template.Layout.Size+200, step)
	whole := NewSegment(100)
	for round := range int64(rounds) + 1 {
		offsets, time := round*(1021-100), round*step
		entries := []Entry{
			NewBatch(100+offsets, ts+time, someRecords(3, 9)...),
			EmptyBatch(110+offsets, 4, ts+time),
			V1(120+offsets, ts, nil, nil),
			NewBatch(121+offsets, ts+5+time, someRecords(900, 100)...).WithCodec(Zstd, Compression{}),
		}
		if round == rounds {
			entries = entries[:1]
		}
		whole.Add(entries...)
	}
	// The empty batch has base timestamp -1, which grows too.
	for i := range whole.Layout.Batches {
		if b := &whole.Layout.Batches[i]; b.Count == 0 {
			data := whole.Layout.Bytes(whole.Data, i)
			b.BaseTimestamp = -1 + int64(i/4)*step
			be.PutUint64(data[PosBaseTimestamp:], uint64(b.BaseTimestamp))
			FixCRC(data)
			b.CRC = be.Uint32(data[PosCRC:])
		}
	}

	var streamed bytes.Buffer
	if n, err := r.WriteTo(&streamed); err != nil || n != r.Size() {
		t.Fatalf("wrote %d of %d bytes: %v", n, r.Size(), err)
	}
	if !bytes.Equal(streamed.Bytes(), whole.Data) {
		t.Fatal("streamed bytes differ")
	}
	for i := range whole.Layout.Batches {
		if diff := difference(whole.Layout.Batches[i], r.Batch(int64(i))); diff != "" {
			t.Fatalf("batch %d: %s", i, diff)
		}
	}
	index, times := whole.Layout.RebuiltIndexes(100)
	gotIndex, gotTimes := r.RebuiltIndexes(100)
	if diff := cmp.Diff(index, gotIndex) + cmp.Diff(times, gotTimes); diff != "" {
		t.Error(diff)
	}

	rng := rand.New(rand.NewPCG(1, 1))
	for range 300 {
		from := rng.Int64N(r.Size())
		p := make([]byte, rng.IntN(400))
		n, err := r.ReadAt(p, from)
		end := min(from+int64(len(p)), r.Size())
		if !bytes.Equal(p[:n], whole.Data[from:end]) || (n < len(p)) != (err == io.EOF) {
			t.Fatalf("read of %d bytes at %d: %d, %v", len(p), from, n, err)
		}
	}
}

func TestCountingReaderAt(t *testing.T) {
	c := CountingReaderAt{R: bytes.NewReader(make([]byte, 10))}
	for _, position := range []int64{0, 7} {
		if _, err := c.ReadAt(make([]byte, 6), position); err != nil && err != io.EOF {
			t.Fatal(err)
		}
	}
	if c.Calls.Load() != 2 || c.Bytes.Load() != 9 {
		t.Errorf("%d calls, %d bytes, want 2 and 9", c.Calls.Load(), c.Bytes.Load())
	}
}

func BenchmarkRepeat(b *testing.B) {
	for _, step := range []int64{0, 1000} {
		r := NewRepeat(Uniform(1, 16<<10, None).template, 1<<30, step)
		b.Run(fmt.Sprintf("step=%d", step), func(b *testing.B) {
			b.SetBytes(r.Size())
			for b.Loop() {
				if _, err := r.WriteTo(io.Discard); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
