package simulate

import "github.com/kafsck/kafsck/recordbatch"

// BatchOf returns the fields of a batch that the rules need. last is the last
// offset of the previous batch, −1 if there is none. The header of a wrapper of old
// messages only has its last offset, so it is assumed to begin after last.
func BatchOf(b *recordbatch.Batch, last int64) Batch {
	batch := Batch{Size: b.Size, FirstOffset: b.Offset, LastOffset: b.LastOffset(), MaxTimestamp: b.MaxTimestamp}
	if b.IsLegacy() && b.Codec() != recordbatch.CodecNone && last >= 0 {
		batch.FirstOffset = min(last+1, b.Offset)
	}
	return batch
}
