package logcheck

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Log is a .log file that a Walk goes through.
type Log struct {
	Segment
	Reader io.ReaderAt
	Size   int64
	// From is the position at which the walk begins.
	From int64
	// MayBeCompacted is as in a Window. If it is nil, the log may be compacted.
	MayBeCompacted func() bool
	// SkipsWrappers means that the caller must not pay for decompression. The walk then only decodes a wrapper if the
	// headers are out of order, and misses a wrong offset that leaves them in order.
	SkipsWrappers bool
}

// Walk decides which batches of one log are in place, and which offsets its faults affect. The caller passes it the
// batches and the damage in the order of the file, and gets each result immediately. If that depends on what follows,
// the Walk reads ahead in the file, so that the result is the same however the caller reads.
type Walk struct {
	log   Log
	ahead lookahead
	index Index
	step  Step // the latest result of Step

	previous    int64 // the last offset of the batches that are in place, or −1
	batches     [2]Batch
	current     int   // the index in batches of the latest batch; the other one precedes it
	skippedHead bool  // the walk begins inside the file, and has not seen a batch yet
	afterFault  bool  // as in a Window
	reportedTo  int64 // the end of the bytes that the last finding covers
	runFault    Fault // the fault of the last misplaced batch
	// firstUnreadable is the first damage that StopsRecovery, or nil.
	firstUnreadable *finding.Finding

	seen Map
}

// Verdict is a Walk's result for a batch that isn't in order.
type Verdict struct {
	Fault Fault
	// Finding is nil if the batch belongs to a run of misplaced batches, which the finding of the first one covers.
	Finding *finding.Finding
	// True are the offsets that the batch really has. It is nil if they are unknown.
	True *offsets.Span
}

// NewWalk returns a walk over a log.
func NewWalk(ctx context.Context, log Log) *Walk {
	if log.MayBeCompacted == nil {
		log.MayBeCompacted = func() bool { return true }
	}
	w := &Walk{log: log, ahead: newLookahead(ctx, log.Reader, log.Size), previous: -1, skippedHead: log.From > 0}
	w.seen = NewMap(log.Base)
	w.seen.hidesOffsets = log.From > 0
	w.index = log.Index()
	return w
}

// ResumeAfter tells a walk that begins inside the file with which offset the earlier batches end. Otherwise it
// believes its first batch.
func (w *Walk) ResumeAfter(offset int64) {
	w.previous = offset
	w.skippedHead = false
}

// Batch checks a batch with a right checksum, and returns nil if it is in order. next is the item that follows it in
// the scan. It may be nil, and only saves a read. The walk uses nothing but its Err, and the Offset, Magic and
// Attributes of its Batch.
func (w *Walk) Batch(header *recordbatch.Batch, next *recordbatch.Item) *Verdict {
	w.seen.Count(header)
	b := w.advance(header)
	// This is a fast path for nearly all batches: check would change nothing else.
	isQuiet := !w.skippedHead && !w.afterFault && b.End > w.reportedTo
	isOrdinary := IsComplete(header) && b.Records == b.Count() && !b.placeholder
	if isQuiet && isOrdinary && w.log.fitsAfter(w.previous, b) {
		w.previous = b.Last
		w.seen.extend(b.Last, b.End)
		return nil
	}
	if b.hidesFirst && !w.log.SkipsWrappers {
		w.unwrap(b, header)
	}
	return w.check(b, header, next)
}

// Decoded is like Batch, for a caller who has decoded the records, so that the walk needn't decode a wrapper again.
func (w *Walk) Decoded(header *recordbatch.Batch, content Content, next *recordbatch.Item) *Verdict {
	// A decoder doesn't count back from a v1 header with the offset 0, so that needs Unwrap.
	agreesWithHeader := content.IsPossible() && content.Last == header.Offset
	if !agreesWithHeader {
		return w.Batch(header, next)
	}
	w.seen.Count(header)
	b := w.advance(header)
	b.SetContent(content, w.log.Base)
	return w.check(b, header, next)
}

// unwrap decodes a wrapper, from the file if the caller has only its header.
func (w *Walk) unwrap(b *Batch, header *recordbatch.Batch) {
	if header.HasContent() {
		w.ahead.unwrap(b, header, w.log.Base)
	} else {
		w.scanFrom(b)
	}
}

func (w *Walk) advance(header *recordbatch.Batch) *Batch {
	w.current ^= 1
	b := &w.batches[w.current]
	b.Set(header)
	return b
}

func (w *Walk) check(b *Batch, header *recordbatch.Batch, next *recordbatch.Item) *Verdict {
	if w.skippedHead && !b.hidesFirst {
		w.previous = max(b.First-1, -1)
	}
	w.skippedHead = false
	var verdict *Verdict
	switch {
	case b.End <= w.reportedTo:
		verdict = &Verdict{Fault: w.runFault}
	case w.log.Continues(w.previous, b):
		w.previous = b.Last
	default:
		verdict = w.place(b, header, next)
	}
	misplaced := verdict != nil && verdict.Fault.Misplaced()
	// With more records than offsets, the header's last offset may be too low. The check of the content reports that.
	w.afterFault = misplaced || b.Records > b.Count() || header.LastOffsetDelta < 0
	if !misplaced {
		w.seen.addInPlace(b, header)
	}
	return verdict
}

// place handles a batch that doesn't simply continue the log.
func (w *Walk) place(b *Batch, header *recordbatch.Batch, next *recordbatch.Item) *Verdict {
	if w.fitsPlainly(b, next) {
		w.accept(b)
		return nil
	}
	w.scanFrom(b)
	window := w.window(b, b.End)
	fault := w.log.Order(&window)
	if fault == InOrder {
		w.accept(b)
		return nil
	}
	run, batches := w.runFrom(b, fault, &window)
	if batches > 1 {
		window = w.window(run, run.End)
	}
	verdict := &Verdict{Fault: fault, Finding: new(w.log.Describe(fault, &window))}
	if fault == Jumps {
		w.addResumption(verdict.Finding, passableFrom(&window))
	}
	w.markIfBeforeLogStart(verdict.Finding)
	hole := Hole{Finding: verdict.Finding, Fault: fault, Declared: offsets.Span{First: run.First, Last: max(run.Last, run.stored)}}
	w.seen.addHole(hole, header)
	first, known := w.log.TrueFirst(fault, &window)
	known = known && !hole.IsDisputed()
	switch {
	case !fault.Misplaced():
		verdict.True = new(b.Span)
		w.accept(b)
	case fault == LastTooHigh:
		verdict.True = &offsets.Span{First: first, Last: verdict.Finding.LastOffset}
		w.previous = verdict.True.Last
	case known:
		verdict.True = &offsets.Span{First: first, Last: first + b.width() - 1}
		w.previous = first + run.width() - 1
	}
	if batches > 1 {
		verdict.Finding.Detail.Count = batches
		w.reportedTo = run.End
		w.runFault = fault
	}
	return verdict
}

// runFrom joins a misplaced batch with those directly after it that are wrong in the same way, as in a part of the log
// that is there twice. It also returns their number.
func (w *Walk) runFrom(b *Batch, fault Fault, window *Window) (run *Batch, batches int64) {
	var belongs func(next *Batch) bool
	switch expected := w.log.expected(w.previous); fault {
	case BelowBase:
		belongs = func(next *Batch) bool { return next.First < w.log.Base }
	case GoesBack:
		belongs = func(next *Batch) bool { return next.First < expected }
	case Jumps:
		resumesAt := window.Ahead[w.log.firstInPlace(window, window.Ahead)].Position
		belongs = func(next *Batch) bool { return next.Position < resumesAt }
	default:
		return b, 1
	}
	run = new(*b)
	batches = 1
	for _, next := range w.ahead.from(b.End) {
		follows := next.Position == run.End && next.First > run.Last
		if !follows || !belongs(&next) {
			break
		}
		run.End = next.End
		run.Last = next.Last
		run.Records += next.Records
		run.isRun = true
		batches++
	}
	return run, batches
}

// fitsPlainly reports whether the headers after a batch leave no doubt that it is in place. The next header is enough
// once gaps have turned out to be normal in this log. At the first gap, a whole window must agree.
func (w *Walk) fitsPlainly(b *Batch, next *recordbatch.Item) bool {
	expected := w.log.expected(w.previous)
	switch {
	case b.First < expected || !w.log.holds(b.Last) || w.afterFault || b.isDoubtfulWrapper():
		return false
	case b.First > expected && !b.hidesFirst && w.seen.Gaps == nil:
		framed := w.ahead.readHeaders(b.End, scanBytes)
		headers := w.ahead.headers
		return framed && len(headers) > 0 && w.trustsFirst(headers[0].hidesFirst) && rises(b.Last, headers)
	case next != nil:
		return next.Err == nil && w.trustsFirst(IsWrapper(&next.Batch)) && next.Batch.Offset > b.Last
	}
	successor := w.ahead.successor(b.End)
	return successor != nil && w.trustsFirst(successor.hidesFirst) && successor.First > b.Last
}

// trustsFirst reports whether the offset in the next header is enough to show that its batch begins late enough.
func (w *Walk) trustsFirst(isWrapper bool) bool { return !isWrapper || w.log.SkipsWrappers }

// scanFrom looks ahead from a batch. If that is a wrapper, the scan decodes it too.
func (w *Walk) scanFrom(b *Batch) {
	if !b.hidesFirst {
		w.ahead.moveTo(b.End, w.log.Base)
		return
	}
	w.ahead.moveTo(b.Position, w.log.Base)
	if found := w.ahead.batches; len(found) > 0 && found[0].Position == b.Position {
		*b = found[0]
	}
}

// window returns the window of a batch, or of damage if b is nil. end is the position after it.
func (w *Walk) window(b *Batch, end int64) Window {
	window := Window{
		Previous: w.previous, Batch: b, AfterFault: w.afterFault,
		SawGaps: w.seen.CompactedAt >= 0, MayBeCompacted: w.log.MayBeCompacted, Index: w.index,
	}
	if gaps := w.seen.Gaps; gaps != nil {
		window.SawGaps = true
		window.LastGap = gaps[len(gaps)-1].Span
	}
	before := &w.batches[w.current]
	if b != nil {
		before = &w.batches[w.current^1]
	}
	if before.End > 0 {
		window.Before = before
	}
	w.ahead.fill(&window, end)
	return window
}

// accept continues the log with a batch.
func (w *Walk) accept(b *Batch) {
	b.Place(w.log.expected(w.previous))
	w.previous = b.Last
	if b.First == b.floor || b.hidesFirst || w.afterFault {
		return
	}
	gap := Gap{First: b.floor, Last: b.First - 1, After: w.batches[w.current^1].Position, GivenUp: b.placeholder}
	w.seen.Gaps = appendUpTo(mostGaps, w.seen.Gaps, gap)
}

// Map returns what the walk has seen so far.
func (w *Walk) Map() *Map { return &w.seen }

// Last returns the last offset of the batches that are in place so far, or −1. Offsets of the next segment don't
// count, so that a walk over that segment continues from here.
func (w *Walk) Last() int64 {
	if w.log.reachesNext(w.previous) {
		return w.log.Next - 1
	}
	return w.previous
}

// EndOffset returns the offset after the last batch of the log. It returns false if the walk hasn't
// reached the end of the file, or if the log ends in a fault.
func (w *Walk) EndOffset() (offset int64, ok bool) {
	return w.Last() + 1, w.batches[w.current].End == w.log.Size && !w.afterFault
}
