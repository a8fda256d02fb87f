package recordbatch

import (
	"errors"
	"io"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func decoderWithMemory(t *testing.T, bytes int64) *Decoder {
	limits := budget.Default
	limits.Unit = bytes
	d := new(Decoder)
	d.Within(budget.With(t.Context(), limits))
	return d
}

// requireMemory checks that a batch can be decoded with enough memory, and that
// the decoder neither keeps that memory nor exceeds a smaller budget.
func requireMemory(t *testing.T, b *Batch, enough int64) {
	t.Helper()
	d := decoderWithMemory(t, enough)
	if _, err := d.Inspect(b); err != nil {
		t.Fatal(err)
	}
	if err := d.share.Hold(enough); err != nil {
		t.Fatalf("the memory was not returned: %v", err)
	}
	if _, err := d.Inspect(b); !errors.Is(err, ErrDecompressLimit) {
		t.Errorf("without free memory: %v", err)
	}
}

func TestALargeRecordNeedsItsSize(t *testing.T) {
	const size = budget.Small + 100
	requireMemory(t, batchInFile(withValue(string(make([]byte, size)))), size+100)
}

func TestALargeWrapperIsLoadedOnce(t *testing.T) {
	stored := batchtest.Compression{Stored: true, Tail: make([]byte, budget.Small)}
	b := batchInFile(batchtest.NewWrapper(1, batchtest.Lz4, stored, batchtest.V1(0, 0, nil, nil)).Append(nil))
	requireMemory(t, b, b.Size)
}

func TestALargeSnappyBlockNeedsItsSize(t *testing.T) {
	records := make([]batchtest.Record, 130)
	value := make([]byte, 32<<10)
	for i := range records {
		records[i].Value = value
	}
	data := batchtest.NewBatch(0, 0, records...).WithCodec(batchtest.Snappy, batchtest.Compression{SnappyRaw: true}).Encode()
	requireMemory(t, loadedBatch(data), 5<<20)
}

func TestSmallBatchesNeedNoBudget(t *testing.T) {
	data := batchtest.V0(0, nil, make([]byte, budget.Small-26)).Append(nil)
	if _, err := decoderWithMemory(t, 0).Inspect(batchInFile(data)); err != nil {
		t.Error(err)
	}
}

func TestALargeZstdWindowNeedsBudget(t *testing.T) {
	const window4MiB, window5MiB = 0x60, 0x62
	large := zstdRLE(window5MiB, 40)
	d := &decoderWithMemory(t, 5<<20).decompressor
	_ = d.Reset(CodecZstd, 2, joined(large, large))
	if _, err := io.Copy(io.Discard, d); err != nil {
		t.Errorf("two frames share the window: %v", err)
	}
	_ = d.Reset(CodecZstd, 2, large)
	_ = d.share.Hold(5 << 20)
	if _, err := d.Read(make([]byte, 1)); !errors.Is(err, ErrDecompressLimit) {
		t.Errorf("without free memory: %v", err)
	}
	_ = d.Reset(CodecZstd, 2, zstdRLE(window4MiB, 32))
	if _, err := d.Read(make([]byte, 1)); err != nil {
		t.Errorf("a usual window: %v", err)
	}
}

func TestDamageEverywhereNeedsFewPages(t *testing.T) {
	segment := batchtest.NewSegment(0)
	for offset := range int64(2000) {
		segment.Add(batchtest.NewBatch(offset, 0, batchtest.Record{Value: []byte("value")}), batchtest.Raw{0xff})
	}
	scanner := scannerOf(segment.Data, Options{})
	for range scanner.Batches() {
	}
	used := 0
	for _, p := range scanner.inspector.ranges.pages {
		if p.bytes != nil {
			used++
		}
	}
	if used == 0 || used > 4 {
		t.Errorf("%d of %d pages have memory", used, len(scanner.inspector.ranges.pages))
	}
}

func TestOnlyBuffersAboveTheKeptSizeNeedBudget(t *testing.T) {
	d := Decompressor{share: decoderWithMemory(t, 0).share}
	if _, err := d.scratch(keptScratch); err != nil {
		t.Fatalf("the largest lz4 block: %v", err)
	}
	if d.release(); d.buf == nil {
		t.Error("the buffer for the largest lz4 block isn't kept")
	}
	if _, err := d.scratch(keptScratch + 1); !errors.Is(err, ErrDecompressLimit) {
		t.Errorf("one more byte, without a budget: %v", err)
	}
}

func TestAGrowingBufferReturnsWhatItHeld(t *testing.T) {
	d := decoderWithMemory(t, 1<<30)
	d.buffer = make([]byte, budget.Small)
	for _, want := range []int64{2 * budget.Small, 4 * budget.Small} {
		d.writeAt = len(d.buffer)
		if !d.grow(MaxRecordSize*8) || d.held != want {
			t.Fatalf("a buffer of %d bytes holds %d of the budget, want %d", len(d.buffer), d.held, want)
		}
	}
}

func TestARecordsLengthIsBelievedOnceAnEighthHasArrived(t *testing.T) {
	for arrived, want := range map[int]int{99: 2 * 99, 100: 800} {
		d := decoderWithMemory(t, 0)
		d.buffer = make([]byte, arrived)
		d.writeAt = arrived
		if !d.grow(800) || len(d.buffer) != want {
			t.Errorf("after %d of 800 bytes the buffer has %d, want %d", arrived, len(d.buffer), want)
		}
	}
}

func TestOnlyASmallZstdWindowIsKept(t *testing.T) {
	for window, kept := range map[uint64]bool{zstdKeptWindow: true, zstdKeptWindow + 1: false} {
		stream, err := newZstd()
		if err != nil {
			t.Fatal(err)
		}
		z := zstdReader{stream: stream, window: window}
		if z.release(); (z.stream != nil) != kept {
			t.Errorf("a window of %d bytes: kept is %v", window, !kept)
		}
		stream.Close()
	}
}
