package salvage

import (
	"fmt"

	"github.com/kafsck/kafsck/recordbatch"
)

// What decides between replicas.
const (
	byEpoch      = "leader-epoch"
	byMajority   = "majority"
	byDamage     = "undamaged"
	byOrder      = "order"
	byCompaction = "compaction"
)

var overruledBy = map[string]string{
	byEpoch:    "another replica has a batch with the right leader epoch at the same offsets",
	byMajority: "most replicas have other bytes at the same offsets",
	byDamage:   "another replica has other bytes at the same offsets, and no damage before them",
	byOrder:    "another replica, named first, has other bytes at the same offsets",
}

// merger merges the streams of several replicas into one log. Of the versions that
// compaction has made of a batch, it takes the fullest.
type merger struct {
	streams []*stream
	lineage *lineage
	report  *reporter
	due     int64
	kept    recent
}

// next returns the next batch of the merged log, or nil at its end. If there are several
// streams, it sets their stances.
func (m *merger) next() (*candidate, error) {
	for {
		var best *candidate
		for _, s := range m.streams {
			if err := m.advance(s); err != nil {
				return nil, err
			}
		}
		for _, s := range m.streams {
			if h := s.head; h != nil && (best == nil || m.before(h, best)) {
				best = h
			}
		}
		if best == nil {
			return nil, nil
		}
		if len(m.streams) > 1 {
			if m.dropTwin(best) {
				continue
			}
			m.settle(best)
			m.kept.add(&best.batch)
		}
		best.stream.head, m.due = nil, best.last+1
		return best, nil
	}
}

// before reports whether a comes before b: it has the smaller offset, or the
// same offset and the better claim. What stands in for a loss never displaces a batch.
func (m *merger) before(a, b *candidate) bool {
	if x, y := a.standsIn(), b.standsIn(); x != y && a.first <= b.last && b.first <= a.last {
		return y
	}
	if a.first != b.first {
		return a.first < b.first
	}
	if a.records != b.records && versions(a, b) {
		return a.records > b.records
	}
	better, _ := m.better(a, b)
	return better
}

// better reports whether a has the better claim to offsets that b has too, and
// the reason. The criteria, in this order, are: the right leader epoch, the
// smaller doubt, the number of replicas with the same batch, no damage directly
// before it (after damage, an apparent batch may be part of a record), a neighbor
// that confirms its offset, and the order of the replicas.
func (m *merger) better(a, b *candidate) (better bool, by string) {
	right := func(c *candidate) bool {
		epoch, known := m.lineage.history.At(c.first)
		return known && epoch == c.batch.PartitionLeaderEpoch
	}
	switch x, y := right(a), right(b); {
	case x != y:
		return x, byEpoch
	case a.doubt() != b.doubt():
		return a.doubt() < b.doubt(), byDamage
	}
	switch x, y := m.votes(a), m.votes(b); {
	case x != y && max(x, y) > 1:
		return x > y, byMajority
	case a.afterLoss != b.afterLoss:
		return b.afterLoss, byDamage
	case a.loose() != b.loose():
		return b.loose(), byDamage
	}
	return a.stream.number < b.stream.number, byOrder
}

// equal reports whether two replicas have the same batch. If a batch can't be
// read any more, they count as different.
func equal(a, b *candidate) bool {
	if a.first != b.first {
		return false
	}
	same, err := recordbatch.SameContent(&a.batch, &b.batch)
	return same && err == nil
}

// votes returns how many replicas have the batch c.
func (m *merger) votes(c *candidate) (n int) {
	for _, s := range m.streams {
		if h := s.head; h != nil && (h == c || h.healed == nil && !s.replica.further && equal(h, c)) {
			n++
		}
	}
	return n
}

// advance reads the next usable batch of a stream.
func (m *merger) advance(s *stream) error {
	if c := s.stance.thinned; c != nil && !c.giveWay(nil) {
		s.leave(c, Duplicate, "another replica has the same batch, with all its records")
	}
	s.stance.thinned = nil
	for s.head == nil {
		c, err := s.next()
		if c == nil || err != nil {
			return err
		}
		switch right, diverged := m.lineage.contradicts(c); {
		case diverged:
			m.decide(c, m.lineage.authority, right, byEpoch)
			s.overrule(c, Diverged, fmt.Sprintf("the leader epoch is %d, but the history of %s has %d", c.batch.PartitionLeaderEpoch, m.lineage.authority, right))
		case c.first >= m.due:
			s.head = c
		case c.giveWay(nil):
		case m.kept.has(&c.batch):
			s.leave(c, Duplicate, "another replica has the same batch")
		default:
			m.decide(c, "", c.batch.PartitionLeaderEpoch, byOrder)
			s.overrule(c, Conflict, fmt.Sprintf("another replica has the offsets up to %d in other batches", m.due-1))
		}
	}
	return nil
}

// decide reports that a batch gives way to what another file or replica has.
func (m *merger) decide(left *candidate, kept string, keptEpoch int32, by string) {
	m.report.decided(&Decision{
		FirstOffset: Offset(left.first), LastOffset: Offset(left.last),
		Kept: kept, KeptEpoch: keptEpoch, Left: left.log.path, LeftEpoch: left.batch.PartitionLeaderEpoch, DecidedBy: by,
	})
}

// dropTwin drops a head that is c at another offset, or c if its own offset is the wrong
// one. It reports whether it dropped a batch.
func (m *merger) dropTwin(c *candidate) bool {
	for _, s := range m.streams {
		h := s.head
		if h == nil || h.first == c.first && h.batch.CRC == c.batch.CRC {
			continue
		}
		wrong, right := c, s.twin(c)
		if c.stream.twin(h) == c {
			if better, _ := m.better(c, h); better || right == nil {
				wrong, right = h, c
			}
		}
		if right != nil && m.votes(wrong) == 1 {
			wrong.stream.head = nil
			wrong.stream.overrule(wrong, OutOfPlace, fmt.Sprintf("%s has the same batch at offset %d", right.log.path, right.first))
			return true
		}
	}
	return false
}

// settle sets the stances towards c, and drops the heads that have offsets of it.
func (m *merger) settle(c *candidate) {
	for _, s := range m.streams { // while all of them can still vote
		switch h := s.head; {
		case h == nil || h.first > c.last:
			s.stance = stance{kind: s.without(c)}
		case h == c || equal(h, c):
			s.stance, s.overruled = stance{kind: holds, records: h.records, afterLoss: h.afterLoss}, false
		case versions(h, c):
			s.stance, s.overruled = stance{kind: holds, records: h.records, afterLoss: h.afterLoss, thinned: h}, false
		default:
			_, by := m.better(c, h)
			s.stance = stance{kind: lacks, overruledBy: by}
		}
	}
	for _, s := range m.streams {
		h := s.head
		if h == nil || h == c || h.first > c.last {
			continue
		}
		switch s.head = nil; {
		case s.stance.thinned != nil || h.giveWay(c):
		case s.stance.kind == holds:
			s.leave(h, Duplicate, "another replica has the same batch")
		case h.standsIn():
			s.overrule(h, Duplicate, "it stood in for a loss, and another replica has the batch")
		default:
			m.decide(h, c.log.path, c.batch.PartitionLeaderEpoch, s.stance.overruledBy)
			s.overrule(h, Conflict, overruledBy[s.stance.overruledBy])
		}
	}
}

// close releases everything.
func (m *merger) close() {
	for _, s := range m.streams {
		s.stop()
	}
}
