package notation

import (
	"fmt"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Log is what a drawing shows.
type Log struct {
	// Segments has at least one segment.
	Segments []Segment
	// End is the offset after the drawing.
	End int64
	// Epochs is what a broker would have in leader-epoch-checkpoint.
	Epochs []batchtest.EpochStart
	// HighWatermark is −1 if none is drawn.
	HighWatermark int64
	// CleanerOffset is 0 if none is drawn.
	CleanerOffset int64
}

// Segment covers the offsets from Base up to End, which is the base of the next segment.
type Segment struct {
	Base, End int64
	Batches   []Batch
}

// HasGap reports whether one of the segment's offsets has neither a batch nor damage.
func (s Segment) HasGap() bool { return int64(len(s.Batches)) < s.End-s.Base }

// Kind says what is at an offset.
type Kind int

// The kinds of Batch.
const (
	Data Kind = iota
	Commit
	Abort
	Damage
)

// Batch is the content of one offset.
type Batch struct {
	Kind   Kind
	Offset int64
	Epoch  int32
	// An empty Value is a tombstone.
	Key, Value string
	// Producer is 1 or 2, or 0 for none. Sequence counts its earlier data batches.
	Producer      int64
	Sequence      int32
	Transactional bool
	Empty         bool
	// ToDamage means that the test must damage the batch.
	ToDamage bool
}

// Batches returns the batches of all segments.
func (l Log) Batches() (all []Batch) {
	for _, s := range l.Segments {
		all = append(all, s.Batches...)
	}
	return all
}

// Encode returns the segments, with the result of build for each batch.
func (l Log) Encode(build func(Batch) batchtest.Batch) (segments []*batchtest.Segment) {
	for _, s := range l.Segments {
		segment := batchtest.NewSegment(s.Base)
		for _, b := range s.Batches {
			segment.Add(build(b))
		}
		segments = append(segments, segment)
	}
	return segments
}

// Record returns the drawn record of a data batch.
func (b Batch) Record() batchtest.Record {
	r := batchtest.KV(b.Key, b.Value)
	if b.Value == "" {
		r.Value = nil
	}
	return r
}

// Build returns the batch with a timestamp. If it has data, that is the given record.
func (b Batch) Build(timestamp int64, record batchtest.Record) batchtest.Batch {
	var built batchtest.Batch
	switch b.Kind {
	case Damage:
		panic(fmt.Sprintf("offset %d is damaged bytes, not a batch", b.Offset))
	case Commit, Abort:
		built = batchtest.Marker(b.Offset, timestamp, b.Producer, 0, b.Kind == Commit, 0)
	case Data:
		built = batchtest.NewBatch(b.Offset, timestamp, record)
		if b.Producer != 0 {
			built = built.WithProducer(b.Producer, 0, b.Sequence)
		}
		if b.Transactional {
			built = built.WithAttributes(batchtest.AttrTransactional)
		}
	}
	if b.Empty {
		built.Records = nil
	}
	return built.WithEpoch(b.Epoch)
}
