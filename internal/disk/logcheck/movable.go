package logcheck

import (
	"iter"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// Movable is a batch next to a gap in the offsets. Its neighbours would agree just as well if it were elsewhere in that
// gap, so they can't confirm its offsets.
type Movable struct {
	offsets.Span
	Position     int64
	MaxTimestamp int64
	ProducerID   int64
	// Room are the offsets between its neighbours.
	Room offsets.Span
}

// MayBeginAt reports whether the batch fits between its neighbours if it begins at an offset.
func (m *Movable) MayBeginAt(first int64) bool {
	return m.Room.Has(first) && m.Room.Last-first >= m.Last-m.First
}

// MayEndAt reports whether the batch fits between its neighbours if it ends at an offset.
func (m *Movable) MayEndAt(last int64) bool {
	return m.Room.Has(last) && last-m.Room.First >= m.Last-m.First
}

// Movables reads the log once more, and yields its movable batches up to its first fault. The walk must have reached
// the end of the log. If it has seen no gap, nothing is read.
func (w *Walk) Movables() iter.Seq[Movable] {
	return func(yield func(Movable) bool) {
		endsWithGap := w.previous+1 < w.log.Next
		if w.seen.Gaps == nil && !endsWithGap {
			return
		}
		var held *Movable // waits for the batch after it
		release := func(nextFirst int64) bool {
			if held == nil {
				return true
			}
			held.Room.Last = max(held.Last, nextFirst-1)
			return held.Room == held.Span || yield(*held)
		}
		again := NewWalk(w.ahead.ctx, w.log)
		for step, err := range again.Headers() {
			if err != nil || !step.InPlace() {
				return
			}
			b := &again.batches[again.current]
			if !release(b.First) {
				return
			}
			held = &Movable{Span: b.Span, Position: b.Position, MaxTimestamp: step.Batch.MaxTimestamp, ProducerID: step.Batch.ProducerID}
			held.Room.First = b.floor
		}
		release(w.log.Next)
	}
}
