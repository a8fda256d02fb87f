package salvage

import (
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// This file narrows down in which hole a lost transaction marker can have been. A hole is a range of offsets that no replica
// has. The witnesses are the files that still know of its markers, such as transaction indexes and producer snapshots.

// suspects are the holes of a log that may have had a transaction marker. A transaction whose producer never
// writes again spans all later holes, so each hole is classified only once, and not for each transaction.
type suspects struct {
	witnesses *witnesses
	holes     []hole
	// withUnknownAborts are those of the holes that may have had an abort which no index lists.
	withUnknownAborts []hole
}

func findSuspects(holes []hole, w *witnesses) *suspects {
	found := &suspects{witnesses: w}
	for i, h := range holes {
		h.number = i
		found.consider(h)
	}
	return found
}

// consider adds a hole to the suspects, unless the evidence rules out that it had a marker.
func (all *suspects) consider(h hole) {
	if !h.lost {
		return // nothing is damaged or missing here, as in a gap from compaction
	}
	w := all.witnesses
	h.Last -= h.inNextLog
	if h.isTail() {
		// This hole is everything after the last batch. A transaction may simply be open there, so the
		// hole only counts as far as another file shows that the log once continued.
		h.Last = w.provenLogEnd(h.First) - 1
		if h.Last < h.First {
			return
		}
	}
	if w.onlyData(h.Span) { // damaged batches fill the hole, and their headers show that none was a marker
		return
	}
	all.holes = append(all.holes, h)
	if !w.knowsAllAborts(h.Span) {
		all.withUnknownAborts = append(all.withUnknownAborts, h)
	}
}

// of returns the holes that may have had the marker that ends s, a series of batches of one transaction. The candidates
// are s.holes, which lie between s and the producer's next batch. abortsKnown reports whether the indexes would list that
// marker if it were an abort.
//
// If a producer snapshot shows the transaction as still open, the holes before that snapshot are ruled out:
//
//	batch  hole  hole  snapshot  hole  hole
//	                             ^^^^  ^^^^ only these can have had the marker
func (all *suspects) of(s *stretch) (holes []hole, abortsKnown bool) {
	holes = numbered(all.holes, s.holesBefore, s.holesBefore+len(s.holes)-1)
	mayHaveEndedBy := func(h hole) bool { return !all.isOpenAfter(s, h) }
	if len(holes) == 0 || !mayHaveEndedBy(holes[len(holes)-1]) {
		return nil, true
	}
	_, holes = splitAtFirst(holes, mayHaveEndedBy)
	endedBefore := all.witnesses.endedBefore(s.Transaction, holes[0].First)
	return holes, all.knowAborts(holes, endedBefore)
}

// isOpenAfter reports whether the first producer snapshot after a hole still has the transaction of s open.
func (all *suspects) isOpenAfter(s *stretch, h hole) bool {
	_, firstOffset, _ := all.witnesses.openAt(s.ProducerID, h.Last+1)
	hasOpenTransaction := firstOffset >= 0
	return hasOpenTransaction && firstOffset <= s.LastOffset // otherwise it is a later transaction
}

// knowAborts reports whether the abort markers in a series of suspects are known, as far as they come before bound. An
// index may have lost its later entries, because those can't be about a transaction that had already ended:
//
//	473  [474-532 lost]      the producer's transaction at 473 is open
//	      474-478            the index covers this, and its only entry is the same producer's abort of 476-478
func (all *suspects) knowAborts(holes []hole, bound int64) bool {
	earlier, later := splitAtFirst(holes, func(h hole) bool { return h.Last >= bound })
	if len(earlier) > 0 {
		first, last := earlier[0].number, earlier[len(earlier)-1].number
		if len(numbered(all.withUnknownAborts, first, last)) > 0 {
			return false
		}
	}
	if len(later) == 0 || later[0].First >= bound {
		return true
	}
	return all.witnesses.knowsAllAborts(offsets.Span{First: later[0].First, Last: bound - 1})
}

// numbered returns those of the holes whose number is between first and last, inclusive.
func numbered(holes []hole, first, last int) []hole {
	_, holes = splitAtFirst(holes, func(h hole) bool { return h.number >= first })
	holes, _ = splitAtFirst(holes, func(h hole) bool { return h.number > last })
	return holes
}

// splitAtFirst splits holes before the first one that matches. All later ones must match too, because it is a binary search.
func splitAtFirst(holes []hole, matches func(hole) bool) (before, rest []hole) {
	i := sort.Search(len(holes), func(i int) bool { return matches(holes[i]) })
	return holes[:i], holes[i:]
}
