package logcheck

import (
	"errors"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// The header of a damaged or misplaced batch can't say which offsets it had. This file takes them from the intact
// neighbours instead: if the batch before ends at 199 and the log goes on at 250, they are 200 to 249.

const unknown = -1

// Affected are the offsets that a fault makes unreadable. Each is −1 if it is unknown, and First and Last are also −1
// if the fault has cost no offset, as with bytes that were inserted between two batches.
type Affected struct {
	First, Last int64
	// Continue is the offset at which the log goes on with an intact batch.
	Continue int64
}

// assign puts the offsets into a finding.
func (a Affected) assign(f *finding.Finding) {
	if f.Offset != a.First {
		f.Internal.DeclaredOffset = new(f.Offset)
	}
	f.Offset = a.First
	f.LastOffset = a.Last
	if a.Continue >= 0 {
		f.Detail.ContinueOffset = new(a.Continue)
	}
}

// between returns the offsets between the batches that are in place before and after the place of a window.
func (s *Segment) between(w *Window) Affected {
	a := Affected{First: s.expected(w.Previous), Last: unknown, Continue: unknown}
	ahead := w.inFile()
	if i := s.firstInPlace(w, ahead); i >= 0 && !s.reachesNext(ahead[i].First) {
		a.Continue = ahead[i].First
	} else if w.Complete {
		a.Continue = s.Next
	}
	switch {
	case a.Continue > a.First:
		a.Last = a.Continue - 1
	case a.Continue >= 0:
		a.First = unknown
	}
	return a
}

// has reports whether an offset may be one of the affected ones.
func (a Affected) has(offset int64) bool {
	return a.First >= 0 && offset >= a.First && (a.Last < 0 || offset <= a.Last)
}

// endsLog reports whether nothing limits the offsets, because no batch is in place after the window's place.
func (a Affected) endsLog(w *Window) bool { return a.Continue < 0 && w.Complete }

// Damage describes bytes that are not an intact batch.
type Damage struct {
	// Header is the first bytes of the damage, parsed as a batch header. It is nil if they can't be one.
	Header *Batch
	// Framed means that the length in Header is right. The damage then begins after the length field, so the base
	// offset is intact.
	Framed bool
	// Whole means that the damage also ends with that batch.
	Whole bool
	// NextFirst is the base offset of a framed damaged batch that follows directly, or 0.
	NextFirst int64
}

// DamageAt describes one damaged range that a scan of a log has reported. header is the batch that it returned with
// the damage, or nil.
func DamageAt(log io.ReaderAt, header *recordbatch.Batch, e *recordbatch.CorruptError) Damage {
	d := Damage{Framed: header != nil, Whole: header != nil}
	if header == nil {
		var data [recordbatch.HeaderSize]byte
		isTorn := errors.Is(e, recordbatch.ErrTornTail)
		hadHeader := isTorn || errors.Is(e, recordbatch.ErrBadSize) || errors.Is(e, recordbatch.ErrChecksum)
		if !hadHeader || blocks.ReadFull(log, data[:], e.Position) != nil {
			return d
		}
		d.Framed = isTorn
		header = new(recordbatch.Batch)
		recordbatch.ParseHeader(header, data[:], e.Position)
	}
	d.Header = new(Batch)
	d.Header.Set(header)
	return d
}

// SameFault reports whether unrecognisable bytes belong to the damage directly before them, given the codes of both.
// A batch with a wrong magic stays apart, because a broker's recovery may keep it. So does an incomplete end that a
// broker may have left there by itself.
func (s *Segment) SameFault(first, next finding.Code) bool {
	switch {
	case first == finding.BatchBadMagic || next == finding.LogTornTail:
		return false
	case next == finding.LogZeroTail:
		return s.Next >= 0 || s.Partition != nil && situation.Of(s.Partition).Closed()
	}
	return true
}

// Lost returns the offsets that damage at the place of a window has made unreadable. The damaged header may narrow
// the range that the neighbours leave, but never widens it.
func (s *Segment) Lost(w *Window, d Damage) Affected {
	a := s.between(w)
	if a.First < 0 {
		return a
	}
	if d.NextFirst > a.First && a.has(d.NextFirst) {
		a.Last = d.NextFirst - 1
	}
	h := d.Header
	beginsInRange := h != nil && a.has(h.First) && !s.overflows(h.First)
	trusted := beginsInRange && (d.Framed || h.First == a.First)
	// A v0 or v1 header has the last offset, and looks like one of format v2 if its magic is damaged.
	mayBeLegacy := trusted && (h.legacy || w.touchesLegacy())
	followsGap := trusted && !mayBeLegacy && h.First > a.First
	if followsGap {
		a.First = h.First
	}
	// Two fields of a header give its number of offsets. One fault makes them disagree, except in a compacted batch,
	// in which they disagreed before.
	knowsLast := trusted && h.Records == h.Count() && a.has(h.Last)
	// In a compacted log, a damaged last offset may agree with the number of records by chance.
	mayBeCompacted := func() bool { return followsGap || !isGapless(w.inFile()) || w.allowsGaps() }
	lastIsUndisputed := func() bool { return a.Last < 0 || a.Last == h.Last || h.legacy || !mayBeCompacted() }
	switch {
	case knowsLast && d.Whole && lastIsUndisputed():
		a.Last = h.Last
	case a.Last < 0 && a.endsLog(w):
		if end := s.recordedEnd(); end > a.First {
			a.Last = end - 1
		}
		switch {
		case knowsLast, trusted && BatchEndsAt(s.Partition, h.Last+1):
			a.Last = max(a.Last, h.Last)
		case trusted && h.Records > 0 && BatchEndsAt(s.Partition, h.First+h.Records):
			a.Last = max(a.Last, h.First+h.Records-1)
		}
	}
	if a.Last < 0 && !trusted {
		a.First = unknown // nothing shows that the bytes ever had a record
	}
	return a
}

// touchesLegacy reports whether a neighbour of the window's place is a message of format v0 or v1.
func (w *Window) touchesLegacy() bool {
	followsLegacy := w.Before != nil && w.Before.legacy
	precedesLegacy := len(w.Ahead) > 0 && w.Ahead[0].legacy
	return followsLegacy || precedesLegacy
}

// Displaced returns the offsets that the fault of a window's batch affects.
func (s *Segment) Displaced(fault Fault, w *Window) Affected {
	b := w.Batch
	if !fault.Misplaced() {
		return Affected{First: b.First, Last: b.Last, Continue: unknown}
	}
	a := s.between(w)
	if fault == LastTooHigh {
		return Affected{First: b.First, Last: w.Ahead[0].First - 1, Continue: w.Ahead[0].First}
	}
	if first, known := s.TrueFirst(fault, w); known {
		a.First = first
		a.Last = first + b.width() - 1
		return a
	}
	switch {
	case s.hasOwnOffsets(fault, w, a):
		a.First = b.First
		a.Last = b.Last
	case a.First < 0 || a.Last >= 0:
	case w.neighbourAgrees() || b.repeats(w.Before) || !a.endsLog(w):
		a.First = unknown
	default:
		a.Last = a.First + b.Count() - 1
		if w.AfterFault || w.allowsGaps() {
			a.Last = max(a.Last, s.recordedEnd()-1)
		}
	}
	return a
}

// neighbourAgrees reports whether the misplaced batch of a window is continuous with a batch next to it, so that the
// two are misplaced together.
func (w *Window) neighbourAgrees() bool {
	b := w.Batch
	ahead := w.inFile()
	continuesFault := w.AfterFault && b.continues(w.Before)
	isContinued := len(ahead) > 0 && ahead[0].continues(b)
	return b.isRun || continuesFault || isContinued
}

// hasOwnOffsets reports whether the offsets of a misplaced batch are right, and the file's name or the batch's position
// is wrong. room are the offsets between its neighbours.
func (s *Segment) hasOwnOffsets(fault Fault, w *Window, room Affected) bool {
	switch fault {
	case BelowBase:
		return s.isMisnamed(w)
	case GoesBack:
		return movedBack(w, room)
	case Jumps:
		return s.movedForward(w)
	}
	return false
}

// isMisnamed reports whether the file has other batches than the window's, and all of them are below the base offset.
func (s *Segment) isMisnamed(w *Window) bool {
	ahead := w.inFile()
	risesFromFault := w.AfterFault && w.Before != nil && w.Before.Last < w.Batch.First
	hasOthers := w.Batch.isRun || len(ahead) > 0 || risesFromFault
	noneIsInPlace := w.Previous < s.Base && s.firstInPlace(w, ahead) < 0
	return hasOthers && noneIsInPlace
}

// movedBack reports whether the batch of a window belongs in the latest gap, and not between its neighbours.
func movedBack(w *Window, room Affected) bool {
	b := w.Batch
	fitsGap := w.SawGaps && w.LastGap.Has(b.First) && w.LastGap.Has(b.Last)
	hasNoRoom := room.First < 0
	fillsGapExactly := room.Last < 0 && w.LastGap == b.Span // which decides if nothing limits the room
	return fitsGap && (hasNoRoom || fillsGapExactly)
}

// movedForward reports whether the batch of a window exactly fills a gap between the batches ahead.
func (s *Segment) movedForward(w *Window) bool {
	b := w.Batch
	if len(w.Ahead) == 0 || w.Ahead[0].First != s.expected(w.Previous) {
		return false
	}
	overlaps := func(other Batch) bool { return other.Overlaps(b.Span) }
	precedes := func(other Batch) bool { return b.continues(&other) }
	return slices.ContainsFunc(w.Ahead, precedes) && !slices.ContainsFunc(w.Ahead, overlaps)
}

// rival returns the neighbour that may have the wrong offsets instead of the batch of a window, or nil. In a log with
// gaps, the offsets 10, 15, 13, 20 may have been 10, 11, 13, 20 as well as 10, 15, 17, 20. It also returns the
// offsets that cover both possibilities.
func (s *Segment) rival(fault Fault, w *Window) (*Batch, Affected) {
	b := w.Batch
	pair := *w // the window of the first of the two batches
	var rival *Batch
	switch {
	case b.isRun: // its batches need fewer offsets than it spans
	case fault == Jumps && len(w.inFile()) > 0:
		rival = &w.Ahead[0]
	case fault == GoesBack && w.Before != nil && !w.AfterFault && w.Before.First > w.Before.floor:
		rival = w.Before
		pair.Previous = rival.floor - 1
		pair.Batch = rival
		pair.Ahead = slices.Concat([]Batch{*b}, w.Ahead)
	}
	if rival == nil || !s.isTie(&pair) {
		return nil, Affected{}
	}
	both := pair
	both.Ahead = pair.Ahead[1:]
	a := s.between(&both)
	if a.Last >= 0 {
		return rival, a
	}
	if end := s.recordedEnd(); end > max(b.Last, rival.Last) {
		a.Last = end - 1
	}
	return rival, a
}

// Rival returns the neighbour that may be misplaced instead of the window's batch, or nil.
func (s *Segment) Rival(fault Fault, w *Window) *Batch {
	rival, _ := s.rival(fault, w)
	return rival
}

func isGapless(batches []Batch) bool {
	for i := 1; i < len(batches); i++ {
		if !batches[i].continues(&batches[i-1]) {
			return false
		}
	}
	return true
}
