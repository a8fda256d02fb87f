package simulate

import "github.com/kafsck/kafsck/recordbatch"

// BatchOf returns the fields of a batch that decide which index entries a broker writes for it. previousLast is the
// last offset of the previous batch, or −1 if there is none. Before Kafka 0.11, the header of a compressed batch only
// has its last offset, so such a batch is assumed to begin right after the previous one.
func BatchOf(b *recordbatch.Batch, previousLast int64) Batch {
	batch := Batch{Size: b.Size, FirstOffset: b.Offset, LastOffset: b.LastOffset(), MaxTimestamp: b.MaxTimestamp}
	if b.IsLegacy() && b.Codec() != recordbatch.CodecNone && previousLast >= 0 {
		batch.FirstOffset = min(previousLast+1, b.Offset)
	}
	return batch
}
