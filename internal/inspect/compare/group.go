package compare

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/recordbatch"
)

// Two replicas can hold the same records in different batches, for example with another compression. Where their
// batches aren't identical, this file compares them record by record.
//
// It does so for one group of overlapping batches at a time. If replica a has the batches 0–4 and 5–9, and b has 0–6
// and 7–9, all four are one group, because 9 is the first offset at which both end a batch.

// cursor iterates over the records of one replica in a group of batches that
// overlap those of the other.
type cursor struct {
	s       *side
	part    *Part
	record  *recordbatch.Record // the next record; nil at the end of the group
	open    bool                // whether the decoder is reading s.head
	broken  int64               // batches that can't be decoded completely
	control bool                // whether record is in a control batch
}

// next reads the next record. end is the last offset of the group. A batch that begins at or before
// end belongs to the group, and moves end forward if it reaches further.
func (c *cursor) next(end *int64) error {
	c.record = nil
	for {
		if !c.open {
			if c.s.head == nil || c.s.head.First > *end {
				return nil
			}
			*end = max(*end, c.s.head.Last)
			if c.part == nil {
				c.part = c.s.part()
			} else {
				c.part.join(c.s.part())
			}
			c.s.decoder.Reset(&c.s.head.Batch)
			c.open = true
			c.control = c.s.head.Batch.IsControl()
		}
		if c.s.decoder.Next() {
			c.record = c.s.decoder.Record()
			return nil
		}
		if c.s.decoder.Err() != nil {
			c.broken++
		}
		c.open = false
		if err := c.s.advance(); err != nil {
			return err
		}
	}
}

// compareRecords compares the records of overlapping batches, up to an offset at which
// batches of both replicas end.
func (c *comparison) compareRecords() error {
	a, b := &cursor{s: c.a}, &cursor{s: c.b}
	first := min(c.a.head.First, c.b.head.First)
	end := max(c.a.head.Last, c.b.head.Last)
	epochsDiffer := c.a.head.Batch.PartitionLeaderEpoch != c.b.head.Batch.PartitionLeaderEpoch
	boundsDiffer := c.a.head.First != c.b.head.First || c.a.head.Last != c.b.head.Last
	r := &Range{Kind: SameRecords}
	noteDifference := func(offset int64) {
		if c.summary.FirstDifference < 0 && offset >= c.options.From {
			c.summary.FirstDifference = Offset(offset)
		}
	}
	if err := a.next(&end); err != nil {
		return err
	}
	for {
		// A cursor without a record either needs its next one, or has reached the end of the group. That end can
		// still move, because a batch that one side adds may overlap more batches of the other. So records are only
		// compared once the end has stayed where it was.
		before := end
		if b.record == nil {
			if err := b.next(&end); err != nil {
				return err
			}
		}
		if a.record == nil {
			if err := a.next(&end); err != nil {
				return err
			}
		}
		if end != before {
			continue
		}
		if a.record == nil && b.record == nil {
			break
		}
		bothHaveRecords := a.record != nil && b.record != nil
		aComesFirst := bothHaveRecords && a.record.Offset < b.record.Offset
		switch {
		case b.record == nil || aComesFirst: // only a has this offset
			noteDifference(a.record.Offset)
			r.AloneInA++
			a.record = nil
		case a.record == nil || b.record.Offset < a.record.Offset: // only b has this offset
			noteDifference(b.record.Offset)
			r.AloneInB++
			b.record = nil
		default:
			if a.control != b.control || !align.SameRecord(a.record, b.record) {
				noteDifference(a.record.Offset)
				r.Differing++
			}
			a.record, b.record = nil, nil
		}
	}
	r.FirstOffset = Offset(first)
	r.LastOffset = Offset(end)
	r.A = a.part
	r.B = b.part
	switch {
	case a.broken+b.broken > 0:
		noteDifference(first)
		r.Kind = Different
		r.Message = fmt.Sprintf("not all records can be decoded: %d batches in replica a, %d in replica b", a.broken, b.broken)
	case r.Differing+r.AloneInA+r.AloneInB > 0:
		r.Kind = Different
	case boundsDiffer || a.part.Batches != b.part.Batches:
		r.Message = "the batches have different boundaries"
	case epochsDiffer:
		r.Message = "the leader epochs of the batches differ"
	default:
		r.Message = "the batches have different headers or compression"
	}
	c.add(r)
	return nil
}
