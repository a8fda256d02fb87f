package logcheck

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the part of a Walk that handles bytes which are not an intact batch.

// Damage returns the finding for bytes that are not an intact batch. header is the batch that the scan returned with
// them, or nil. One fault often destroys the end of a batch and the batches after it, so the finding also covers any
// unrecognisable bytes that follow directly. When the scan gets to those, Damage returns nil.
//
// An incomplete batch or zeros at the end of the log are an error here too. The caller passes the finding to
// an Assessor, which knows whether a crash or a running broker explains it.
func (w *Walk) Damage(header *recordbatch.Batch, e *recordbatch.CorruptError) *finding.Finding {
	defer func() { w.afterFault = true }()
	if e.EndPosition <= w.reportedTo {
		return nil
	}
	f := finding.FromCorruptIn(w.log.subject(), e)
	defer w.seen.addHole(Hole{Finding: &f}, header)
	if f.Code.IsTail() {
		w.log.RefineTail(&f)
		w.locateTail(&f, e)
		w.nameConversion(&f)
		w.markIfBeforeLogStart(&f)
		w.describeEnd(&f)
		return &f
	}
	w.ahead.moveTo(f.EndPosition, w.log.Base)
	d := DamageAt(w.log.Reader, header, e)
	w.extend(&f, &d)
	w.nameConversion(&f)
	w.reportedTo = f.EndPosition
	w.lost(d, f.EndPosition).assign(&f)
	if !d.Whole {
		w.addResumption(&f, impassable)
	}
	w.markIfBeforeLogStart(&f)
	w.describeEnd(&f)
	return &f
}

// nameConversion adds the cause to the first damage of a log that was saved as UTF-16.
func (w *Walk) nameConversion(f *finding.Finding) {
	if f.Position == 0 && sniff.IsMangledAsUTF16(w.log.Reader, w.log.Size) {
		f.Message += ", because the file was " + logdir.ConvertedToUTF16
	}
}

// lost returns the offsets of damage that ends at a position. The look ahead must have moved there.
func (w *Walk) lost(d Damage, end int64) Affected {
	window := w.window(nil, end)
	knowsPrevious := true
	if w.skippedHead {
		window.Previous, knowsPrevious = w.lastBeforeDamage(d)
	}
	lost := w.log.Lost(&window, d)
	if !knowsPrevious {
		lost.First = unknown
		lost.Last = unknown
	}
	return lost
}

// lastBeforeDamage returns the offset before the damage with which a walk inside the file begins. The header of a v0 or
// v1 message has its last offset, so only the batch before it shows where it begins.
func (w *Walk) lastBeforeDamage(d Damage) (last int64, known bool) {
	switch {
	case !d.Framed:
		return unknown, false
	case !d.Header.legacy:
		return d.Header.First - 1, true
	}
	var from int64
	for _, entry := range w.index().Value {
		if position := int64(entry.Position); position < w.log.From {
			from = position
		}
	}
	last, found := w.ahead.lastBefore(w.log.From, from)
	if !found || last >= d.Header.First {
		return unknown, false
	}
	return last, true
}

// locateTail corrects the offsets of an incomplete end, which so far come from the torn batch's header. In a closed
// segment, the batches after that one are gone too. A v0 or v1 header doesn't have the first offset.
func (w *Walk) locateTail(f *finding.Finding, e *recordbatch.CorruptError) {
	if w.log.Next >= 0 {
		f.Detail.ContinueOffset = new(w.log.Next)
	}
	d := DamageAt(w.log.Reader, nil, e)
	isLegacy := d.Header != nil && d.Header.legacy
	if w.log.Next < 0 && !isLegacy {
		return
	}
	w.ahead.moveTo(w.log.Size, w.log.Base)
	w.lost(d, w.log.Size).assign(f)
}

// extend adds the damage that belongs to the same fault to a finding. The finding keeps the first part's code, because
// a broker stops there. Zeros point to the cause, so the message names them.
func (w *Walk) extend(f *finding.Finding, d *Damage) {
	end := f.EndPosition
	var zeros int64
	for _, next := range w.ahead.damage {
		if next.position != f.EndPosition {
			break
		}
		if next.framed || !w.log.SameFault(f.Code, next.code) {
			d.NextFirst = next.first
			break
		}
		if next.code == finding.LogZeroHole || next.code == finding.LogZeroTail {
			zeros += next.end - next.position
		}
		f.EndPosition = next.end
		d.Whole = false
	}
	if f.EndPosition > end {
		f.Message += fmt.Sprintf(", and the next %d bytes are not a batch either", f.EndPosition-end)
	}
	if zeros > 0 {
		f.Message += fmt.Sprintf(" (%d of them are zeros)", zeros)
	}
}
