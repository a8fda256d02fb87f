package salvage

import (
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// This file narrows down in which hole a lost transaction marker can have been, with the help of the witnesses.

// suspects are the holes of a log that may have had a transaction marker. A transaction whose producer never
// writes again spans all later holes, so each hole is classified only once, and not for each transaction. The
// two lists of running totals let suspects.of answer for any range of holes without walking through it.
type suspects struct {
	witnesses *witnesses
	holes     []hole
	// before[i] is the number of suspects among the first i holes of the log. If only the first and the last of
	// three holes are suspects, it is [0 1 1 2].
	before []int
	// uncoveredBefore[i] is how many of the first i suspects may have had an abort that no index lists.
	uncoveredBefore []int
}

func findSuspects(all []hole, w *witnesses) *suspects {
	found := &suspects{witnesses: w, before: []int{0}, uncoveredBefore: []int{0}}
	for _, h := range all {
		found.consider(h)
		found.before = append(found.before, len(found.holes))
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
	uncovered := all.uncoveredBefore[len(all.holes)]
	if !w.knowsAllAborts(h.Span) {
		uncovered++
	}
	all.holes = append(all.holes, h)
	all.uncoveredBefore = append(all.uncoveredBefore, uncovered)
}

// of returns the holes that may have had the marker that ends s, a series of batches of one transaction. The candidates
// are s.holes, which lie between s and the producer's next batch. covered reports whether the indexes would list that
// marker if it were an abort.
//
// If a producer snapshot shows the transaction as still open, the holes before that snapshot are ruled out:
//
//	batch  hole  hole  snapshot  hole  hole
//	                             ^^^^  ^^^^ only these can have had the marker
func (all *suspects) of(s *stretch) (holes []hole, covered bool) {
	from := all.before[s.holesBefore]
	to := all.before[s.holesBefore+len(s.holes)]
	// mayHaveEndedBy is false if the first snapshot after suspect i still has this transaction open. first is where the
	// producer's open transaction begins in that snapshot: −1 if there is no such transaction or no snapshot, and above
	// s.LastOffset if it is a later transaction.
	mayHaveEndedBy := func(i int) bool {
		_, first, _ := all.witnesses.openAt(s.ProducerID, all.holes[i].Last+1)
		return first < 0 || first > s.LastOffset
	}
	if from == to || !mayHaveEndedBy(to-1) {
		return nil, true
	}
	from += sort.Search(to-from, func(i int) bool { return mayHaveEndedBy(from + i) })
	bound := all.witnesses.endedBefore(s.Transaction, all.holes[from].First)
	return all.holes[from:to], all.knowAborts(from, to, bound)
}

// knowAborts reports whether the abort markers in a range of suspects are known, as far as they come before bound. An
// index may have lost its later entries, because those can't be about a transaction that had already ended:
//
//	473  [474-532 lost]      the producer's transaction at 473 is open
//	      474-478            the index covers this, and its only entry is the same producer's abort of 476-478
func (all *suspects) knowAborts(from, to int, bound int64) bool {
	reaching := from + sort.Search(to-from, func(i int) bool { return all.holes[from+i].Last >= bound })
	if all.uncoveredBefore[reaching] > all.uncoveredBefore[from] {
		return false
	}
	if reaching == to || all.holes[reaching].First >= bound {
		return true
	}
	return all.witnesses.knowsAllAborts(offsets.Span{First: all.holes[reaching].First, Last: bound - 1})
}
