package carve

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// sector is the smallest piece of a file, in bytes, that a file system stores
// separately.
const sector = 512

// span is the first and the last offset of batches.
type span struct{ first, last int64 }

// expected returns the offset that follows.
func (s span) expected() int64 { return s.last + 1 }

// run is a series of consecutive batches in a file, by rising offsets. Damage
// may be between them.
type run struct {
	span
	number   int32 // among all runs
	source   int
	from, to int64 // positions
	prior    int64 // position where the previous run in the source ends
	batches  int64
	records  int64
	head     []producer // the first sequences of each producer
	tail     []producer
	// torn means that the file has the start of another batch after the run.
	torn bool
}

// batch is what is known about a batch until the next one shows whether its
// base offset, which no checksum covers, can be right.
type batch struct {
	span
	from, to int64 // positions
	records  int64
	producer producer
	identity identity
}

// newBatch returns what is known about b. Impossible offsets are −1.
func newBatch(d *recordbatch.Decoder, b *recordbatch.Batch) *batch {
	n := &batch{from: b.Position, to: b.EndPosition()}
	n.first, n.last, n.records = d.Span(b)
	if n.first < 0 || n.last < n.first || n.last == math.MaxInt64 {
		n.span = span{-1, -1}
	}
	// Markers of a transaction are the same in all partitions that it wrote to.
	if !b.IsControl() {
		n.identity = identity{b.Offset, b.Size, b.CRC}
	}
	if n.producer.id = -1; b.BaseSequence >= 0 {
		n.producer = producer{id: b.ProducerID, epoch: b.ProducerEpoch, first: b.BaseSequence, last: b.LastSequence()}
	}
	return n
}

// mayHaveForeignOffset reports whether the base offset of a batch found at position may
// belong to another file. If a file system cuts a batch within the first 17
// bytes, which the checksum doesn't cover, the rest of it is found with
// whatever precedes it on the disk as its start.
func mayHaveForeignOffset(position int64) bool {
	return (position+recordbatch.MagicPosition)%sector < recordbatch.MagicPosition
}

// add appends a batch. One that is out of place belongs to the file, but its offsets
// are ignored.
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
	if r.batches <= producerBatches && !slices.ContainsFunc(r.head, func(p producer) bool { return p.id == b.producer.id }) {
		r.head = append(r.head, b.producer)
	}
	r.tail = noteLast(r.tail, &b.producer)
}
