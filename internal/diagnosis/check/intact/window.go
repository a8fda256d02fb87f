package intact

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// placement says whether a batch in the window is at its proper place in the log. The reader returns batches that are
// inOrder or moved, and drops and reports the others.
type placement uint8

const (
	inOrder     placement = iota
	moved                 // it is after later batches; its offsets exactly fill the gap before them
	tooLow                // it begins below the expected offset
	outOfPlace            // package logcheck has found any other fault in its offsets
	maybeZeroed           // zeros may have overwritten part of its base offset, and nothing confirms it
	refused               // a later batch has the same base offset, and replaces it (see superseded.go)
	overlapped            // a later series has its offsets, and the log continues from that (see overlap.go)
)

// segment returns the place of a log in its partition.
func (l *Log) segment() logcheck.Segment {
	s := logcheck.Segment{File: l.Path, Base: l.BaseOffset, Next: l.NextBaseOffset}
	if l.Named {
		s.Partition = l.partition
	}
	return s
}

// summarize sets what package logcheck needs to know about the batch.
func (e *Entry) summarize(b *logcheck.Batch) {
	b.Set(&e.Batch)
	if e.unwrapped {
		b.SetContent(logcheck.Content{First: e.First, Last: e.Last, Records: e.Records}, e.Log.BaseOffset)
	}
	b.File = e.logIndex
}

// surroundings returns a window for a place in the log r.logs[logIndex]. ahead are the batches after it.
func (r *Reader) surroundings(logIndex int, ahead []logcheck.Batch) logcheck.Window {
	seesLaterFile := len(ahead) > 0 && ahead[len(ahead)-1].File != logIndex
	// The name of the next segment limits the offsets, as in a logcheck.Walk. Other files only have their batches.
	if log := r.logs[logIndex]; seesLaterFile && log.Named && log.NextBaseOffset >= 0 {
		ahead = ahead[:slices.IndexFunc(ahead, func(b logcheck.Batch) bool { return b.File != logIndex })]
	}
	w := logcheck.Window{
		Previous: r.expected - 1, Ahead: ahead, File: logIndex, Complete: r.ended || seesLaterFile,
		BeforeDamage: r.inDamage, SawGaps: r.gapsBelow > 0, MayBeCompacted: r.mayBeCompacted, Index: r.logs[logIndex].index,
	}
	if r.before.End > 0 {
		w.Before = &r.before
	}
	return w
}

// firstWindow returns the window of the first batch that waits.
func (r *Reader) firstWindow() logcheck.Window {
	e := r.window[0]
	w := r.surroundings(e.logIndex, r.summaries[1:])
	w.Batch = &r.summaries[0]
	w.AfterFault = (e.AfterLoss || r.outOfPlace) && e.FromPosition > 0
	return w
}

// checkFirst returns the fault of the first batch that waits.
func (r *Reader) checkFirst() logcheck.Fault {
	e := r.window[0]
	// Order makes its segment escape to the heap, so the test for nearly all batches has its own.
	if s := e.Log.segment(); s.Continues(r.expected-1, &r.summaries[0]) {
		return logcheck.InOrder
	}
	s, w := e.Log.segment(), r.firstWindow()
	fault := s.Order(&w)
	// A gap is normal before a marker that kafsck wrote in place of a lost one.
	if fault == logcheck.JumpsAtEnd && e.SubstitutesLostData() {
		return logcheck.InOrder
	}
	return fault
}

// classifyNext returns the index of the next batch to leave the window, and whether its offsets fit there. The index
// is 0, unless a batch that is stored later belongs before the first one. fault is that of the first one.
func (r *Reader) classifyNext(fault logcheck.Fault) (int, placement) {
	e := r.window[0]
	goesBack := e.First < r.expected || e.Last < e.First
	if goesBack {
		return 0, tooLow
	}
	if r.isSuperseded() {
		return 0, refused
	}
	if r.supersedingOverlap() != nil {
		return 0, overlapped
	}
	// A batch can't have moved here from an earlier segment. Its offset is wrong, and only happens to fit a gap there.
	fitsItsSegment := func(i int) bool { return r.window[i].First >= r.window[i].Log.BaseOffset }
	if i := movedBatch(r.summaries, r.expected); i > 0 && fitsItsSegment(i) && !r.hasRoomWhereItIs(i) {
		return i, moved
	}
	// If this Reader doesn't read the next segment, it can't leave out the batches that are there twice.
	overlapsUnread := e.logIndex == len(r.logs)-1 && e.Log.endsBefore(e.Last)
	switch {
	case fault.Misplaced() || overlapsUnread:
		return 0, outOfPlace
	case r.offsetMayBeZeroed(e):
		return 0, maybeZeroed
	}
	return 0, inOrder
}

// hasRoomWhereItIs reports whether the batch with an index in the window would fit between the batches around it, at
// offsets that no other batch has. Its offset may then be wrong, and only happen to fill an earlier gap.
func (r *Reader) hasRoomWhereItIs(i int) bool {
	e := r.window[i]
	limit := e.Log.NextBaseOffset
	if i+1 < len(r.window) && r.window[i+1].logIndex == e.logIndex {
		limit = r.window[i+1].First
	}
	room := offsets.Between(max(r.window[i-1].Last+1, r.expected), limit)
	for _, other := range r.window {
		room = room.Minus(offsets.Spans{other.Span})
	}
	return slices.ContainsFunc(room, func(free offsets.Span) bool { return free.Count() >= e.Count() })
}

// movedBatch returns the index of a later batch in w that begins a series which exactly fills the gap before w[0],
// for example because two batches were swapped. It returns −1 if there is none. If 10 is expected, and w has the
// offsets 12, 10, 11, 13, the result is 1.
func movedBatch(w []logcheck.Batch, expected int64) int {
	found := -1
	for at := expected; at < w[0].First; {
		next := 1
		for next < len(w) && (w[next].First != at || w[next].Last >= w[0].First) {
			next++
		}
		if next == len(w) {
			return -1
		}
		if found < 0 {
			found = next
		}
		at = w[next].Last + 1
	}
	return found
}

// knowsPrevious reports whether the Reader knows at which offset the next range of a log should begin. A file's name
// shows that, and otherwise only an earlier batch of the same file. A disk image has batches in any order.
func (r *Reader) knowsPrevious(logIndex int) bool {
	log := r.logs[logIndex]
	return log.Named || log.parts == nil && r.lastReturned.Size > 0 && r.before.File == logIndex
}

// locateMisplaced corrects the offsets in the report about the first batch that waits, if its fault shows them to be
// wrong.
func (r *Reader) locateMisplaced(l *Left, fault logcheck.Fault) {
	e := r.window[0]
	if !fault.Misplaced() || !r.knowsPrevious(e.logIndex) {
		return
	}
	s, w := e.Log.segment(), r.firstWindow()
	if a := s.Displaced(fault, &w); a.First != e.First || a.Last != e.Last {
		locate(l, a)
	}
	if rival := s.Rival(fault, &w); rival != nil {
		l.Message += fmt.Sprintf("; the log has gaps, so the batch at position %d, which is kept, may be the wrong one instead", rival.Position)
	}
}

// locate replaces the offsets of a range that is left out, which come from a header that can't be believed.
func locate(l *Left, a logcheck.Affected) {
	l.FirstOffset = jsonvalue.Offset(a.First)
	l.LastOffset = jsonvalue.Offset(a.Last)
	l.Located = true
}
