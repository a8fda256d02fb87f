package intact

import (
	"context"
	"errors"
	"io"
	"sort"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// An overlap may be far longer than a Reader's window, so it takes a scan of its own. That is only made for a log whose offsets
// go back. The scans in this file end silently at an error, because the Reader is going to meet that error too.

// FindOverlaps scans the log for superseded series, unless it has done so before. A Reader calls it when it meets a batch
// that goes back, but it has then already returned the batches before its window. So call it first if the log is
// known to have such a batch, or set Options.LookAhead.
func (l *Log) FindOverlaps(ctx context.Context) {
	if l.hasSoughtOverlaps || l.parts != nil { // the batches of a carved log rise
		return
	}
	l.hasSoughtOverlaps = true
	f, size, err := l.open()
	if err != nil {
		return
	}
	defer f.Close()
	var decoder recordbatch.Decoder
	decoder.Within(ctx)
	finder := overlapFinder{log: l}
	afterDamage := false
	for b, err := range recordbatch.NewScanner(f, size, recordbatch.Options{File: l.Path, Base: l.BaseOffset}).Batches() {
		if _, isDamage := errors.AsType[*recordbatch.CorruptError](err); isDamage && ctx.Err() == nil {
			afterDamage = true
			continue
		}
		if err != nil || ctx.Err() != nil {
			l.overlaps = finder.found
			return
		}
		e := Entry{Batch: *b}
		e.readOffsets(&decoder)
		finder.add(storedBatch{Span: e.Span, position: b.Position, crc: b.CRC, epoch: b.PartitionLeaderEpoch, compacted: e.Compacted()}, afterDamage)
		afterDamage = false
	}
	l.overlaps = finder.finish()
}

// lookAhead calls FindOverlaps if the headers of the log show a reason to. It reads them only once, and only up to the first
// length that is damaged.
func (l *Log) lookAhead(ctx context.Context, f io.ReaderAt, size int64) {
	if l.hasLookedAhead || l.hasSoughtOverlaps || l.parts != nil {
		return
	}
	l.hasLookedAhead = true
	previous := int64(unknownOffset)
	for b, err := range recordbatch.Headers(f, size, 0) {
		if err != nil || ctx.Err() != nil {
			return
		}
		// The header of a wrapper doesn't show where it begins.
		if b.Offset <= previous || logcheck.IsWrapper(b) {
			l.FindOverlaps(ctx)
			return
		}
		previous = b.LastOffset()
	}
}

// supersedingOverlap returns the overlap to which the first batch in the window belongs, or nil. An overlap doesn't count if
// it was found too late, so that the Reader has already returned some of its batches.
func (r *Reader) supersedingOverlap() *overlap {
	e := r.window[0]
	all := e.Log.overlaps
	i := sort.Search(len(all), func(i int) bool { return all[i].endPosition > e.FromPosition })
	if i == len(all) || e.FromPosition < all[i].position || r.expected > all[i].resumesAt {
		return nil
	}
	return &all[i]
}
