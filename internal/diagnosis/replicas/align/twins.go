package align

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
)

// No checksum covers the base offset of a batch, and in a compacted log a wrong one may fit into a gap. Two replicas
// then have the same bytes at different offsets, and each seems to have lost a batch that the other one has:
//
//	offset     0123456
//	replica 0  a.b...c
//	replica 1  a...b.c
//
// A producer may send the same bytes twice, but no cleaner removes the later copy and keeps the earlier one. Only a
// follower that was offline between the two can have that. So one of the offsets is almost certainly wrong. The merge
// keeps the more likely one, and the search for losses reports that the replicas differ, so that a repair asks.

// twinOf returns a stream that has best's next batch as its head, but at a later offset that best has skipped. It
// returns nil if there is none, or if damage may hide the other copy in either of them.
func (m *Merger) twinOf(best *stream) *stream {
	e := best.head
	ahead := best.Ahead()
	if e.AfterLoss || e.Healed != nil || e.SubstitutesLostData() || len(ahead) == 0 || ahead[0].AfterLoss {
		return nil
	}
	for _, s := range m.streams {
		h := s.head
		if h == nil || h.AfterLoss || h.Healed != nil || s.start > e.First {
			continue
		}
		isSame := h.Batch.CRC == e.Batch.CRC && h.Batch.Size == e.Batch.Size
		if isSame && h.First > e.First && h.First <= e.Room.Last {
			return s
		}
	}
	return nil
}

// dropTwin drops one of two heads that are the same batch at different offsets, and reports whether there were any.
func (m *Merger) dropTwin(best *stream) bool {
	loser := m.twinOf(best)
	if loser == nil {
		return false
	}
	winner := best
	bestIsBetter, by := m.better(best.head, loser.head)
	if overlapsNext := loser.head.Last > best.head.Room.Last; overlapsNext && by != byMajority {
		bestIsBetter = true
		by = byDamage
	}
	if !bestIsBetter {
		winner, loser = loser, winner
	}
	if m.onTwins != nil {
		m.onTwins(winner, loser)
	}
	kept, left := winner.head, loser.head
	loser.head = nil
	m.reportDecision(left, kept.Log.Path, kept.Batch.PartitionLeaderEpoch, by)
	loser.overrule(left, intact.OutOfPlace, fmt.Sprintf("%s has the same batch at offset %d", kept.Log.Path, kept.First))
	return true
}

// twins notes that the replica of a dropped twin differs from the others. Without a majority, both replicas do.
func (r *keyReading) twins(winner, loser *stream) {
	dissenters := []*stream{loser}
	if r.merger.votes(winner.head) <= r.merger.votes(loser.head) {
		dissenters = append(dissenters, winner)
	}
	for _, s := range dissenters {
		r.differs[s.number] = r.differs[s.number].Plus(offsets.Spans{s.head.Span})
	}
}
