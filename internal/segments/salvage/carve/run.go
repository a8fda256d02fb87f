package carve

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file has what the search remembers about each run.

// sector is the smallest piece of a file, in bytes, that a file system stores
// separately.
const sector = 512

// span is the first and the last offset of batches.
type span struct{ first, last int64 }

// nextOffset returns the offset that follows.
func (s span) nextOffset() int64 { return s.last + 1 }

// run is a series of consecutive batches in a file, by rising offsets. Damage
// may be between them.
type run struct {
	span
	number         int32 // among all runs
	source         int   // the index of the file in which it was found
	from, to       int64 // positions
	previousRunEnd int64 // the position at which the preceding run in the same source ends
	batches        int64
	records        int64
	firstProducers []producer // each producer's first batch among the run's first producerBatches batches
	lastProducers  []producer // each producer's last batch among the run's last producerBatches batches
	// torn means that the run is followed by the beginning of a batch that isn't complete there. If its rest
	// isn't found and the log ends here, salvage reports that batch as lost.
	torn bool
}

// batch is what is known about a batch until the next one shows whether its
// base offset, which no checksum covers, can be right.
type batch struct {
	span
	from, to int64 // positions
	records  int64
	producer producer
	identity identity // for recognising another copy of this batch
}

// newBatch returns what is known about b. Impossible offsets are −1.
func newBatch(d *recordbatch.Decoder, b *recordbatch.Batch) *batch {
	n := &batch{from: b.Position, to: b.EndPosition()}
	n.first, n.last, n.records = d.Span(b)
	if n.first < 0 || n.last < n.first || n.last == math.MaxInt64 {
		n.span = span{-1, -1}
	}
	// A transaction marker gets no identity, because the same marker can be in several partitions.
	if !b.IsControl() {
		n.identity = identity{b.Offset, b.Size, b.CRC}
	}
	n.producer.id = -1
	if b.BaseSequence >= 0 {
		n.producer = producer{id: b.ProducerID, epoch: b.ProducerEpoch, first: b.BaseSequence, last: b.LastSequence()}
	}
	return n
}

// mayHaveForeignOffset reports whether the base offset of a batch found at position may consist of bytes of
// another file. The checksum doesn't cover the first 17 bytes of a batch. If a file is fragmented within those,
// the second fragment still looks like a valid batch, together with whatever precedes it on the disk. Fragments
// begin at sectors, so this tests whether a sector begins 1 to 16 bytes after position.
func mayHaveForeignOffset(position int64) bool {
	return (position+recordbatch.MagicPosition)%sector < recordbatch.MagicPosition
}

// add appends a batch. outOfPlace means that its base offset doesn't fit between its neighbours, and is probably
// damaged. It then counts as part of the run, but its offsets and its producer are ignored.
func (r *run) add(b *batch, outOfPlace bool) {
	r.to = b.to
	r.batches++
	r.records += b.records
	if outOfPlace {
		return
	}
	if r.first < 0 {
		r.first = b.first
	}
	r.last = b.last
	if b.producer.id < 0 {
		return
	}
	b.producer.batch = r.batches
	sameProducer := func(p producer) bool { return p.id == b.producer.id }
	if r.batches <= producerBatches && !slices.ContainsFunc(r.firstProducers, sameProducer) {
		r.firstProducers = append(r.firstProducers, b.producer)
	}
	r.lastProducers = noteLast(r.lastProducers, &b.producer)
}
