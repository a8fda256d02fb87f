package intact

import (
	"math/bits"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/check/heal"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// This file lets a Reader heal batches. There are two kinds of healing:
//
//   - healDamage searches the bytes between two intact batches for batches that can be corrected.
//   - healHeader corrects a batch whose checksum is right, but whose base offset or leader epoch isn't.

// maxDamage is how many consecutive damaged bytes are searched for batches that can be repaired. The rest of a longer
// range stays damaged.
const maxDamage = 32 << 20

// damage is the range of damaged bytes between two intact batches.
type damage struct {
	from, to int64 // positions; none if equal
	expected int64 // the expected offset of its first batch
}

func (d *damage) exists() bool { return d.from != d.to }

// add extends the damage to the end of l, a range of bytes that the scan has left out as unusable.
func (d *damage) add(l *Left) {
	if !d.exists() {
		d.from = l.Position
	}
	d.to = l.EndPosition
}

// searchesDamage reports whether any option asks for the content of damaged bytes.
func (o *Options) searchesDamage() bool { return o.Heal || o.CountHealable || o.Unproved }

// healDamage yields the batches that can be repaired in r.damage, the damaged bytes that the scan has just passed.
// Without Options.Heal, it only counts them in r.healable. next is the offset of the intact batch after the damage, or
// −1 if there is none. It returns false if yield asks to stop. disk reads the log's file, with zeros in place of
// unreadable sectors.
func (r *Reader) healDamage(log *Log, disk *tolerant, next int64, yield func(*Entry, error) bool) bool {
	d := r.damage
	r.damage.from, r.damage.to = 0, 0
	// A log with several parts is a single batch whose pieces were found in a disk image.
	if !d.exists() || len(log.parts) > 1 || !r.options.searchesDamage() {
		return true
	}
	data := make([]byte, min(d.to-d.from, maxDamage))
	if err := blocks.ReadFull(disk, data, d.from); err != nil {
		return true // the file became shorter; that is reported as damage
	}
	start := d.from
	for _, b := range heal.Damaged(data, d.expected) {
		e := &Entry{Log: log, logIndex: r.logIndex, reader: r, FromPosition: start + int64(b.From), ToPosition: start + int64(b.To)}
		e.setData(b.Data, e.FromPosition)
		e.readOffsets(&r.decoder)
		e.markHealed(b.How, b.Detail, b.Lost)
		overlapsNext := next >= 0 && e.Last >= next
		switch {
		case e.First < max(log.BaseOffset, d.expected):
			continue // its offsets don't belong here
		case e.Reliability() == Unproved: // all records decode, but the checksum is still wrong
			if !r.options.Unproved || overlapsNext {
				continue
			}
			r.locateQueuedLeft(e)
		case e.Reliability() == Rescued && !r.options.Rescue: // only some of its records survive
			continue
		case !r.options.Heal:
			r.healable.add(e)
			continue
		default:
			// The batch is accepted, so its bytes are no longer reported as left out. The entry keeps those reports in
			// case it is dropped later.
			r.locateQueuedLeft(e)
			e.damage = r.takeQueuedLeft(e.FromPosition, e.ToPosition)
			// The batch splits the damage in two. If the positions 100 to 900 are damaged and the batch has 300 to
			// 500, damage precedes both this batch (AfterLoss) and the next one (r.inDamage).
			e.AfterLoss = e.FromPosition > d.from
			d.from = e.ToPosition
			r.inDamage = e.ToPosition < d.to
			// The range of base offsets that the scan noted for the damaged batches no longer applies after the split.
			// nil means that the remaining damage may hide any offset.
			r.damagedBases = nil
			r.damage.expected = e.Last + 1
		}
		if !yield(e, nil) {
			return false
		}
	}
	return true
}

func (e *Entry) markHealed(how, detail string, lost int64) {
	e.Healed = &Healed{
		File: e.Log.Path, Position: e.FromPosition, EndPosition: e.ToPosition, FirstOffset: jsonvalue.Offset(e.First), LastOffset: jsonvalue.Offset(e.Last),
		How: how, Detail: detail, RecordsKept: e.Records, RecordsLost: lost,
	}
}

// locateQueuedLeft gives the offsets of e to the queued range that it was recovered from, if that has nothing else.
func (r *Reader) locateQueuedLeft(e *Entry) {
	for i := len(r.unreported) - 1; i >= 0 && r.unreported[i].logIndex == r.logIndex; i-- {
		if w := &r.unreported[i]; w.left.Position == e.FromPosition && w.left.EndPosition == e.ToPosition {
			locate(w.left, logcheck.Affected{First: e.First, Last: e.Last})
			w.damage = nil
			return
		}
	}
}

// takeQueuedLeft removes the repaired bytes between two positions of the current file from the queue of ranges to
// report as left out. It returns the removed parts.
func (r *Reader) takeQueuedLeft(from, to int64) (removed []*Left) {
	var rest []waitingLeft
	for _, w := range r.unreported {
		if w.logIndex != r.logIndex || w.left.EndPosition <= from || w.left.Position >= to {
			rest = append(rest, w)
			continue
		}
		within := *w.left
		within.Position, within.EndPosition = max(within.Position, from), min(within.EndPosition, to)
		removed = append(removed, &within)
		if w.left.Position < from {
			before := *w.left
			before.EndPosition = from
			rest = append(rest, waitingLeft{w.logIndex, &before, new(logcheck.Damage)})
		}
		if w.left.EndPosition > to {
			after := *w.left
			after.Position = to
			rest = append(rest, waitingLeft{w.logIndex, &after, new(logcheck.Damage)})
		}
	}
	r.unreported = rest
	return removed
}

// healHeader repairs one flipped bit in a field that no checksum covers: the base offset, or the leader epoch. It works
// on the first batch in r.window. It gets the fault of that batch, and returns the fault that remains.
func (r *Reader) healHeader(fault logcheck.Fault) logcheck.Fault {
	e := r.window[0]
	if e.Healed != nil {
		return fault
	}
	offset, epoch := r.unflippedOffset(e, fault), r.unflippedEpoch(e)
	if !r.options.Heal {
		if offset != e.Batch.Offset {
			r.healable.add(e)
		}
		return fault
	}
	var detail string
	switch {
	case epoch != e.Batch.PartitionLeaderEpoch:
		detail = "leader epoch"
	case offset != e.Batch.Offset:
		detail = "base offset"
	default:
		return fault
	}
	if e.Rewrite(offset, epoch) != nil {
		return fault
	}
	e.summarize(&r.summaries[0])
	e.markHealed(heal.Bit, detail, 0)
	e.Healed.ByNeighbours = true
	return r.checkFirst()
}

// unflippedOffset returns the true offset in the header of e if it differs from the stored one in a single bit, and
// otherwise the stored one. For example, a batch of one record that says 75, between the offsets 10 and 12, gets 11.
// Nothing is corrected if a neighbour may be the wrong batch instead.
func (r *Reader) unflippedOffset(e *Entry, fault logcheck.Fault) int64 {
	if !fault.Misplaced() {
		return e.Batch.Offset
	}
	s, w := e.Log.segment(), r.firstWindow()
	first, known := s.TrueFirst(fault, &w)
	if known && w.Batch.IsOneBitFrom(first) && s.Rival(fault, &w) == nil {
		return w.Batch.HeaderIfAt(first)
	}
	return e.Batch.Offset
}

// unflippedEpoch returns the leader epoch of e, with one bit corrected if both neighbors
// have the same one.
func (r *Reader) unflippedEpoch(e *Entry) int32 {
	epoch := e.Batch.PartitionLeaderEpoch
	around := r.lastReturned.PartitionLeaderEpoch
	next := r.successor()
	hasPrevious := r.lastReturned.Size > 0
	surrounded := hasPrevious && next != nil && around == next.Batch.PartitionLeaderEpoch
	if surrounded && bits.OnesCount32(uint32(epoch^around)) == 1 {
		return around
	}
	return epoch
}
