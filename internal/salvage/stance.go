package salvage

import "slices"

// stance is what one replica has at the offsets of a merged batch.
type stance struct {
	kind stanceKind
	// records and afterLoss describe its version of the batch, if it holds one. thinned
	// is that version if it has other bytes; the merger releases it.
	records   int64
	afterLoss bool
	thinned   *candidate
	// overruledBy is set if it has another batch.
	overruledBy string
}

type stanceKind uint8

const (
	// lacks: the log is damaged there, has other data, or doesn't reach there.
	lacks stanceKind = iota
	holds
	// skips: an intact file goes over the offsets, so it was written without them.
	skips
	// passes: the offsets lie between two intact files. Compaction leaves that, and so
	// does the loss of a segment or of its end.
	passes
)

// blind reports whether the stream can't show what lies just before the merged batch.
func (s *stream) blind() bool { return s.stance.kind == lacks || s.stance.afterLoss }

// without says in which way a stream is without c. Its head comes after c.
func (s *stream) without(c *candidate) stanceKind {
	if len(s.logs) == 0 || !s.logs[0].named || c.first < s.logs[0].base || s.overruled {
		return lacks
	}
	switch h := s.head; {
	case h == nil && (s.lost || s.outOfPlace || c.last >= s.logs[len(s.logs)-1].base):
		return lacks
	case h != nil && h.afterLoss && (h.framed == nil || h.framed.has(c.first)):
		return lacks
	case h != nil && c.first >= h.log.base:
		return skips
	case s.replica.partition == nil || s.replica.lostLogAt(c.first) || s.replica.swappedAt(c.first):
		return lacks
	}
	return passes
}

// versions reports whether two batches are one that the cleaner has rewritten in some
// replica. It keeps offsets, producer and epoch (MemoryRecords.filterTo).
func versions(a, b *candidate) bool {
	x, y := &a.batch, &b.batch
	return a.span == b.span && a.doubt() < rescued && b.doubt() < rescued && (a.rewritten() || b.rewritten()) && x.Magic == y.Magic &&
		x.ProducerID == y.ProducerID && x.BaseSequence == y.BaseSequence && x.PartitionLeaderEpoch == y.PartitionLeaderEpoch
}

// rewritten reports whether the batch shows traces of the cleaner.
func (c *candidate) rewritten() bool {
	_, horizon := c.batch.DeleteHorizonMs()
	return !c.batch.IsLegacy() && (horizon || c.records <= c.last-c.first)
}

// twin returns the batch of another stream that has the content of c at another offset,
// or nil. No checksum covers the offset, so one of the two is damaged. A producer may
// also send the same bytes twice, but then both fit between their neighbors.
func (s *stream) twin(c *candidate) *candidate {
	if !c.loose() {
		return nil
	}
	var twin *candidate
	look := func(o *candidate) (agrees bool) {
		if o == nil || o.batch.CRC != c.batch.CRC || o.batch.Size != c.batch.Size || c.batch.IsLegacy() {
			return false
		}
		if c.room.has(o.first) && (!c.afterLoss && !o.loose() || oneBitApart(o.first, c.first)) {
			twin = o
		}
		return o.first == c.first
	}
	if look(s.head) || slices.ContainsFunc(s.window, look) {
		return nil
	}
	return twin
}
