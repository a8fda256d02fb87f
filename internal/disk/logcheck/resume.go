package logcheck

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// A broker finds an offset by following the batch lengths from the last index entry before it, up to the first batch
// that reaches the offset (FileRecords.searchForOffsetFromStartingPosition). It gets past neither a destroyed length nor
// a batch whose offsets are too high. So the first intact batches after such a fault may be out of a consumer's reach.

// impassable is the offset from which a broker's search gets past a destroyed length.
const impassable = math.MaxInt64

// addResumption adds to a finding where a consumer can resume, if that is later than its ContinueOffset. passableFrom is
// the lowest offset whose search gets past the fault.
func (w *Walk) addResumption(f *finding.Finding, passableFrom int64) {
	next := f.Detail.ContinueOffset
	if next == nil || *next >= passableFrom || w.log.reachesNext(*next) {
		return
	}
	if !w.index().OK() {
		return // a broker would build a new index first
	}
	resume := min(passableFrom, w.indexedAfter(f.EndPosition, *next))
	if w.log.Next >= 0 {
		resume = min(resume, w.log.Next)
	}
	switch {
	case resume == impassable:
		f.Detail.Unreachable = true
	case resume > *next:
		f.Detail.ResumeOffset = &resume
	}
}

// markIfBeforeLogStart notes in a finding that a broker gets past the fault for every offset that a consumer may fetch.
func (w *Walk) markIfBeforeLogStart(f *finding.Finding) {
	if w.log.Partition == nil {
		return
	}
	logStart := situation.LogStartOf(w.log.Partition).DeletedBelow()
	if logStart <= w.log.Base {
		return
	}
	f.Internal.DeletedBelow = logStart
	resume := cmp.Or(f.Detail.ResumeOffset, f.Detail.ContinueOffset)
	// A broker gets past a last batch with a wrong checksum, and appends at the offset that a clean shutdown has recorded.
	if end, known := situation.Of(w.log.Partition).ClosedEnd(); known && resume == nil && f.Code == finding.BatchCRCMismatch {
		resume = &end
	}
	if resume != nil && !f.Detail.Unreachable && *resume <= logStart {
		f.Detail.BeforeLogStart = true
		finding.SetUsualEffect(f)
	}
}

// passableFrom returns the lowest offset whose search gets past the misplaced batch of a window.
func passableFrom(w *Window) int64 {
	isLater := func(b Batch) bool { return b.Last > w.Batch.Last }
	if !slices.ContainsFunc(w.inFile(), isLater) {
		return impassable
	}
	return w.Batch.Last + 1
}

// indexedAfter returns the offset of the first usable index entry from a position on, where the log continues with the
// offset next. It returns impassable if there is none.
func (w *Walk) indexedAfter(position, next int64) int64 {
	entries := w.index.entriesFrom(position)
	// If bytes were inserted or removed, all later entries are wrong, so don't try more than a few.
	const mostTried = 16
	for _, e := range entries[:min(mostTried, len(entries))] {
		header := logdir.HeaderIn(w.ahead.log, w.log.Size, int64(e.Position))
		if header == nil {
			continue
		}
		fitsEntry := header.IsLegacy() || header.Offset <= e.Offset
		if header.Offset >= next && fitsEntry {
			return e.Offset
		}
	}
	return impassable
}
