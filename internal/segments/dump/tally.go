package dump

import (
	"context"
	"iter"
	"math"

	"github.com/kafsck/kafsck/recordbatch"
)

// A batch doesn't store its uncompressed size, and decompressing a log costs many times as
// much as reading it. So a tally decompresses the first sampleHead bytes of a log, and then
// enough batches to cover 1/sampleShare of the compressed bytes. Any other batch is assumed to
// compress like the last one of its codec that was measured.
const (
	sampleHead  = 256 << 10
	sampleShare = 128
)

// tally sums up the batches of one log in Figures, the totals that dump shows with --summary or --format table.
type tally struct {
	*Figures
	exact   bool // decompress every batch (--deep-iteration)
	decoder recordbatch.Decoder

	compressed int64                         // bytes of all compressed batches so far
	measured   int64                         // bytes of those that were decompressed
	ratios     map[recordbatch.Codec]float64 // uncompressed size / stored size of the last measured batch
}

// observe passes on the chunks of a scan, and counts their intact batches.
func (t *tally) observe(ctx context.Context, chunks iter.Seq2[*recordbatch.Chunk, error]) iter.Seq2[*recordbatch.Chunk, error] {
	t.decoder.Within(ctx) // share the run's limits on memory and decompression
	t.ratios = map[recordbatch.Codec]float64{}
	return func(yield func(*recordbatch.Chunk, error) bool) {
		for chunk, err := range chunks {
			for i := 0; err == nil && i < len(chunk.Items); i++ {
				if item := &chunk.Items[i]; item.IsBatch() && item.Err == nil {
					t.count(&item.Batch)
				}
			}
			if !yield(chunk, err) {
				return
			}
		}
	}
}

func (t *tally) count(b *recordbatch.Batch) {
	t.coverTimes(b.FirstTimestamp(), b.MaxTimestamp)
	if b.IsControl() {
		t.coverOffsets(b.BaseOffset(), b.LastOffset())
		t.ControlBatches++
		return
	}
	first, records, size := b.BaseOffset(), int64(max(b.Count, 0)), b.Size
	switch {
	case b.Codec() == recordbatch.CodecNone && b.IsLegacy():
		records = 1
	case b.IsLegacy(): // before Kafka 0.11, the header of a compressed batch has neither its first offset nor a count
		in, _ := t.decoder.Inspect(b)
		first = in.FirstOffset
		records = int64(in.Count)
		size = t.decoder.Decompressed()
	case b.Codec() != recordbatch.CodecNone && records > 0:
		size = t.uncompressedSize(b)
	}
	t.coverOffsets(first, b.LastOffset())
	t.Batches++
	t.Records += records
	t.LargestBatch = max(t.LargestBatch, b.Size)
	t.StoredBytes += b.Size
	t.UncompressedBytes += size
	t.addProducer(b.ProducerID)
	t.Formats = withSorted(t.Formats, b.Magic)
	if records > 0 { // a batch that compaction has emptied says nothing about the producer's codec
		t.Codecs = withSorted(t.Codecs, b.Codec())
	}
}

// uncompressedSize measures or estimates the size that a batch would have without compression.
func (t *tally) uncompressedSize(b *recordbatch.Batch) int64 {
	t.compressed += b.Size
	ratio, known := t.ratios[b.Codec()]
	if t.exact || !known || t.measured < sampleHead+t.compressed/sampleShare {
		t.measured += b.Size
		if _, err := t.decoder.Inspect(b); err == nil {
			size := recordbatch.HeaderSize + t.decoder.Decompressed()
			t.ratios[b.Codec()] = float64(size) / float64(b.Size)
			return size
		}
	}
	if !known {
		ratio = 1
	}
	t.Estimated = true
	return int64(math.Round(ratio * float64(b.Size)))
}
