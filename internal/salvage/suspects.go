package salvage

import "sort"

// This file narrows down where a lost transaction marker can have been. The evidence comes from the
// witnesses: transaction indexes, producer snapshots, and the headers of damaged batches. A stretch is a
// transaction's batches up to the next lost range.

// suspects are the holes (lost offset ranges) of a log that may have had a transaction marker. A
// transaction whose producer never writes again spans all later holes, so each hole is classified
// only once, and not for each transaction.
type suspects struct {
	witnesses *witnesses
	holes     []hole
	// before has, for each hole of the log and for its end, how many suspects come before it.
	before []int
	// uncoveredBefore has, for each suspect and for their end, how many before it may have had an
	// abort that no index knows.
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

func (all *suspects) consider(h hole) {
	if !h.lost {
		return
	}
	w := all.witnesses
	if h.isTail() {
		// A transaction may simply be open, unless a file shows that the log continued.
		h.Last = w.wentOnTo(h.First) - 1
		if h.Last < h.First {
			return
		}
	}
	if w.onlyData(h.Span) {
		return
	}
	uncovered := all.uncoveredBefore[len(all.holes)]
	if !w.cover(h.Span) {
		uncovered++
	}
	all.holes = append(all.holes, h)
	all.uncoveredBefore = append(all.uncoveredBefore, uncovered)
}

// of returns the holes that may have had the marker of a stretch. covered reports whether all
// abort markers in them are known.
//
//	b . . S . .    a batch, four holes, and a snapshot that has its transaction open
//	        ^ ^    only these are left
func (all *suspects) of(s *stretch) (holes []hole, covered bool) {
	from := all.before[s.holesBefore]
	to := all.before[s.holesBefore+len(s.holes)]
	mayHaveEndedBy := func(i int) bool {
		_, first, _ := all.witnesses.openAt(s.ProducerID, all.holes[i].Last+1)
		return first < 0 || first > s.LastOffset
	}
	if from == to || !mayHaveEndedBy(to-1) {
		return nil, true
	}
	from += sort.Search(to-from, func(i int) bool { return mayHaveEndedBy(from + i) })
	return all.holes[from:to], all.uncoveredBefore[to] == all.uncoveredBefore[from]
}
