package intact

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch"
)

// Recent remembers the last 1024 batches that a reader of a log has accepted, so that it can recognize a second
// copy of one of them as a duplicate. The zero value is empty.
type Recent struct {
	ring   []identity // grows up to mostRecent entries
	oldest int        // where the next batch goes once ring is full
}

const mostRecent = 1024

// identity is what two copies of a batch have in common. The CRC covers the content, but neither the base offset
// nor the leader epoch, so those are compared too.
type identity struct {
	offsets.Span
	size  int64
	crc   uint32
	epoch int32
}

func identify(b *recordbatch.Batch) identity {
	return identity{offsets.Span{First: b.BaseOffset(), Last: b.LastOffset()}, b.Size, b.CRC, b.PartitionLeaderEpoch}
}

// Add remembers a batch.
func (r *Recent) Add(b *recordbatch.Batch) {
	if len(r.ring) < mostRecent {
		r.ring = append(r.ring, identify(b))
		return
	}
	r.ring[r.oldest] = identify(b)
	r.oldest = (r.oldest + 1) % mostRecent
}

// Has reports whether the same batch was added lately.
func (r *Recent) Has(b *recordbatch.Batch) bool { return slices.Contains(r.ring, identify(b)) }
