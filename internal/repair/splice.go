package repair

import (
	"context"
	"io"
	"iter"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/repair/merge"
	"github.com/kafsck/kafsck/internal/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// batches are intact batches by rising offsets. An error ends them.
type batches = iter.Seq2[salvage.Kept, error]

// segmentLog is a .log at hand.
type segmentLog struct {
	logdir.Entry
	next int64 // base offset of the next segment, −1 for none
	// shift corrects the batch whose base offset reads misplaced.
	misplaced, shift int64
}

func (l *segmentLog) batches(ctx context.Context) batches {
	return func(yield func(salvage.Kept, error) bool) {
		for k, err := range salvage.Intact(ctx, l.Entry, l.next) {
			if err == nil && l.shift != 0 && k.First == l.misplaced {
				if err = k.Batch.Load(); err == nil {
					k = made(recordbatch.WithOffset(k.Batch.Data, k.First+l.shift, k.Batch.PartitionLeaderEpoch))
				}
			}
			if !yield(k, err) {
				return
			}
		}
	}
}

// made wraps a batch that is in no file.
func made(data []byte) salvage.Kept {
	b := new(recordbatch.Batch)
	recordbatch.ParseHeader(b, data, 0)
	b.Data = data
	return salvage.Kept{Batch: b, First: b.BaseOffset(), Last: b.LastOffset(), Records: int64(b.Count), Healed: true}
}

// cursor reads batches a few at a time.
type cursor struct {
	pull   func() (salvage.Kept, error, bool)
	stop   func()
	head   salvage.Kept
	peeked bool
	err    error
}

func newCursor(all batches) *cursor {
	c := new(cursor)
	c.pull, c.stop = iter.Pull2(all)
	return c
}

// upTo yields the next batches that begin at or below an offset. Check err afterwards.
func (c *cursor) upTo(offset int64) iter.Seq[salvage.Kept] {
	return func(yield func(salvage.Kept) bool) {
		for c.err == nil {
			if !c.peeked {
				c.head, c.err, c.peeked = c.pull()
			}
			if !c.peeked || c.err != nil || c.head.First > offset {
				return
			}
			if c.peeked = false; !yield(c.head) {
				return
			}
		}
	}
}

// splice yields the batches of pieces that are at hand. It reads each log once.
func (p *partition) splice(ctx context.Context, pieces []merge.Piece) batches {
	return func(yield func(salvage.Kept, error) bool) {
		cursors, reading := map[*merge.Copy]*cursor{}, map[*merge.Copy]*inventory.Segment{}
		defer func() {
			for _, c := range cursors {
				c.stop()
			}
		}()
		for _, piece := range pieces {
			from := piece.From
			if from == nil {
				continue
			}
			if reading[from] != piece.Segment {
				if c := cursors[from]; c != nil {
					c.stop()
				}
				cursors[from], reading[from] = newCursor(p.replicaOf(from).logs[piece.Segment.Base].batches(ctx)), piece.Segment
			}
			for k := range cursors[from].upTo(piece.Last) {
				if k.Last >= piece.First && !yield(k, nil) {
					return
				}
			}
			if err := cursors[from].err; err != nil {
				yield(salvage.Kept{}, err)
				return
			}
		}
	}
}

// writeSegment writes the pieces of a segment, with the markers that were in its holes.
func (p *partition) writeSegment(ctx context.Context, w io.Writer, s merge.Segment, markers []salvage.Marker) error {
	c := newCursor(p.splice(ctx, s.Pieces))
	defer c.stop()
	for _, piece := range s.Pieces {
		for k := range c.upTo(piece.Last) {
			if _, err := k.Batch.WriteTo(w); err != nil {
				return err
			}
		}
		if piece.From == nil {
			if _, err := w.Write(p.closeHole(piece.Span, markers)); err != nil {
				return err
			}
		}
	}
	return c.err
}

// closeHole returns the batches that take the place of lost ones.
func (p *partition) closeHole(hole inventory.Span, markers []salvage.Marker) (data []byte) {
	closed := false
	for _, m := range markers {
		if hole.First <= m.Offset && m.Offset <= hole.Last {
			epoch, _ := p.merged.Epochs.At(m.Offset)
			data, closed = append(data, recordbatch.WithOffset(m.Batch, m.Offset, epoch)...), m.Offset == hole.Last
		}
	}
	// Formats without leader epochs have no empty batches either.
	if epoch, ok := p.merged.Epochs.At(hole.Last); ok && !closed {
		data = append(data, evidence.Filler(hole.Last, epoch)...)
	}
	return data
}
