package intact

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// A broker writes a batch before its index entries. If an entry fails, the producer gets an error, but the bytes stay in
// the log, and the next batch gets the same base offset (KAFKA-19407). Only the last of those attempts can have been
// acknowledged, and it supersedes the others:
//
//	180-199  200-220  200-204  200-224  225-249
//	         refused  refused

// isSuperseded reports whether a later batch with the same base offset takes the place of the first one in the window.
func (r *Reader) isSuperseded() bool {
	first := r.window[0]
	n := 1
	for n < len(r.window) && first.sharesBaseWith(r.window[n]) {
		n++
	}
	last := r.window[n-1]
	if n == 1 || identify(&first.Batch) == identify(&last.Batch) {
		return false
	}
	isContinued := func(e *Entry) bool { return r.continuesAt(n, e.Last+1) }
	// Damage may give a batch the base offset of its predecessor, but hardly does that twice in a row.
	followsAttempt := r.before.End > 0 && r.before.First == first.First
	isPair := n == 2 && !followsAttempt
	switch {
	case isPair && r.hasRoomForSecond():
		return false
	case slices.ContainsFunc(r.window[1:n], isContinued):
		return true
	case isContinued(first):
		return false
	}
	mayBeFlipped := r.mayBeCompacted() || r.summaries[1].IsOneBitFrom(first.Last+1)
	return !isPair || !mayBeFlipped
}

// continuesAt reports whether the log goes on with an offset after the first n batches in the window.
func (r *Reader) continuesAt(n int, offset int64) bool {
	if n < len(r.window) {
		return r.window[n].First == offset
	}
	log := r.window[n-1].Log
	return offset == log.NextBaseOffset || logcheck.BatchEndsAt(log.partition, offset)
}

// hasRoomForSecond reports whether the second batch in the window, with those that continue it, fits exactly between
// the first batch and the rest of the log.
func (r *Reader) hasRoomForSecond() bool {
	end := r.window[0].Last + 1
	for n := 1; n < len(r.window); n++ {
		end += r.window[n].Count()
		if n+1 < len(r.window) && r.window[n+1].First != r.window[n].Last+1 {
			return r.window[n+1].First == end
		}
	}
	seesWholeSeries := r.ended || len(r.window) == 2
	return seesWholeSeries && r.continuesAt(len(r.window), end)
}

// sharesBaseWith reports whether a later batch may be another attempt to append at the base offset of e. The broker may
// have rolled a segment in between. A batch that follows damage may only be the value of a damaged record.
func (e *Entry) sharesBaseWith(later *Entry) bool {
	if later.First != e.First || later.AfterLoss || e.Compacted() {
		return false
	}
	beginsSegment := later.Log.Named && later.Log.BaseOffset == later.First
	return later.Log == e.Log || beginsSegment
}

// inheritLoss notes that any damage before a superseded batch now precedes e.
func (e *Entry) inheritLoss(superseded *Entry) {
	e.AfterLoss = superseded.AfterLoss
	e.damagedBases = superseded.damagedBases
}
