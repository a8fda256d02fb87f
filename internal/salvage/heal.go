package salvage

import (
	"math/bits"

	"github.com/kafsck/kafsck/internal/salvage/heal"
	"github.com/kafsck/kafsck/internal/stream/blocks"
	"github.com/kafsck/kafsck/recordbatch"
)

// maxDamage is how many consecutive damaged bytes are searched for data that can
// be repaired.
const maxDamage = 32 << 20

// damage is the damage between two intact batches.
type damage struct {
	from, to int64 // positions; none if equal
	due      int64 // offset with which it should begin
}

func (w *damage) add(l *Left) {
	if w.from == w.to {
		w.from = l.Position
	}
	w.to = l.EndPosition
}

// healDamage yields the batches that can be repaired in the damage that ends
// here, or counts them. next is the offset of the intact batch after it; −1 if
// there is none.
func (s *stream) healDamage(log *logFile, disk *tolerant, next int64, yield func(*candidate, error) bool) bool {
	w := s.damage
	s.damage.from, s.damage.to = 0, 0
	if w.from == w.to || len(log.parts) > 1 {
		return true
	}
	data := make([]byte, min(w.to-w.from, maxDamage))
	if err := blocks.ReadFull(disk, data, w.from); err != nil {
		return true // the file became shorter; that is reported as damage
	}
	start := w.from
	for _, b := range heal.Damaged(data, w.due) {
		c := &candidate{log: log, stream: s, from: start + int64(b.From), to: start + int64(b.To)}
		c.setData(b.Data, c.from)
		c.first, c.last, c.records = s.decoder.Span(&c.batch)
		if c.first < max(log.base, w.due) {
			continue
		}
		if b.How == heal.Unproved {
			if !s.options.unproved || next >= 0 && c.last >= next {
				continue
			}
			s.healed(c, b.How, b.Detail, b.Lost)
			if !yield(c, nil) {
				return false
			}
			continue
		}
		if b.How == heal.Records && s.options.wholeBatches {
			continue
		}
		if !s.options.Heal {
			s.healable.Batches++
			s.healable.Records += c.records
			continue
		}
		s.healed(c, b.How, b.Detail, b.Lost)
		c.damage = s.covered(log, c.from, c.to)
		c.afterLoss = c.from > w.from
		w.from, s.lost, s.framed = c.to, c.to < w.to, nil
		s.damage.due = c.last + 1
		if !yield(c, nil) {
			return false
		}
	}
	return true
}

// healed marks c as repaired.
func (s *stream) healed(c *candidate, how, detail string, lost int64) {
	c.healed = &Healed{
		File: c.log.path, Position: c.from, EndPosition: c.to, FirstOffset: Offset(c.first), LastOffset: Offset(c.last),
		How: how, Detail: detail, RecordsKept: c.records, RecordsLost: lost,
	}
}

// covered removes a repaired range from the ranges to report as left out, and
// returns the removed parts.
func (s *stream) covered(log *logFile, from, to int64) (damage []*Left) {
	var rest []waitingLeft
	for _, w := range s.waiting {
		if w.number != log.number || w.left.EndPosition <= from || w.left.Position >= to {
			rest = append(rest, w)
			continue
		}
		within := *w.left
		within.Position, within.EndPosition = max(within.Position, from), min(within.EndPosition, to)
		damage = append(damage, &within)
		if w.left.Position < from {
			before := *w.left
			before.EndPosition = from
			rest = append(rest, waitingLeft{w.number, &before})
		}
		if w.left.EndPosition > to {
			after := *w.left
			after.Position = to
			rest = append(rest, waitingLeft{w.number, &after})
		}
	}
	s.waiting = rest
	return damage
}

// followsOn returns false if the sequences of a producer show that b isn't the
// batch after a.
func followsOn(a, b *recordbatch.Batch) bool {
	return a.BaseSequence < 0 || b.BaseSequence < 0 || a.ProducerID != b.ProducerID || a.ProducerEpoch != b.ProducerEpoch ||
		b.BaseSequence == recordbatch.AddSequence(a.LastSequence(), 1)
}

// healHeader repairs fields of the next batch that no checksum covers: one
// flipped bit of the base offset, if the batch then fits exactly between its
// neighbors, or of the leader epoch, if both neighbors have the same one.
func (s *stream) healHeader() {
	c := s.window[0]
	if c.healed != nil || c.batch.IsLegacy() {
		return
	}
	var next *candidate
	if len(s.window) > 1 {
		next = s.window[1]
	}
	offset, epoch, detail := c.first, c.batch.PartitionLeaderEpoch, ""
	if due := s.dueIn(c.log); oneBitApart(c.first, due) && followsOn(&s.last, &c.batch) &&
		(next != nil && next.first-due == c.last+1-c.first && followsOn(&c.batch, &next.batch) || s.strayed(c)) {
		offset, detail = due, "base offset"
	}
	if around := s.last.PartitionLeaderEpoch; s.due > 0 && next != nil && around == next.batch.PartitionLeaderEpoch && bits.OnesCount32(uint32(epoch^around)) == 1 {
		epoch, detail = around, "leader epoch"
	}
	if detail == "" {
		return
	}
	if !s.options.Heal {
		if offset != c.first {
			s.healable.Batches++
			s.healable.Records += c.records
		}
		return
	}
	if c.rewrite(offset, epoch) != nil {
		return
	}
	s.spans[0] = c.span
	s.recount()
	s.healed(c, heal.Bit, detail, 0)
}

// rewrite gives a v2 batch another base offset and leader epoch.
func (c *candidate) rewrite(offset int64, epoch int32) error {
	if err := c.batch.Load(); err != nil {
		return err
	}
	c.setData(recordbatch.WithOffset(c.batch.Data, offset, epoch), c.batch.Position)
	c.last += offset - c.first
	c.first = offset
	return nil
}

// setData replaces the bytes of the batch. The stored checksum becomes the computed
// one, so that decoding doesn't stop at a wrong one.
func (c *candidate) setData(data []byte, position int64) {
	recordbatch.ParseHeader(&c.batch, data, position)
	c.batch.Data, c.batch.ComputedCRC, c.batch.Checked = data, c.batch.CRC, true
}
