package logcheck

import (
	"cmp"
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
)

// unusualConsequences has the faults whose consequence isn't the usual one of their code.
var unusualConsequences = map[Fault]string{
	JumpsAtEnd:  "the broker doesn't notice it, so {readers} get the records with wrong offsets, and this replica's log ends later than the others",
	LastTooHigh: "recovery keeps the batch; lookups of the next batch's offsets find this one",
	WrongHeader: "the broker believes the header, so lookups can find the wrong batch, and recovery can fail or end the log at the wrong offset",
}

// Describe returns the finding for a fault that Order has returned.
func (s *Segment) Describe(fault Fault, w *Window) finding.Finding {
	f := s.explain(fault, w)
	affected := s.Displaced(fault, w)
	if rival, both := s.rival(fault, w); rival != nil {
		affected = both
		f.Detail.OtherPosition = new(rival.Position)
		f.Message += fmt.Sprintf("; the log has gaps, so the batch at position %d may be the wrong one instead", rival.Position)
	} else if fault == GoesBack && s.mayFollowFailedAppend(w) {
		f.Detail.OtherPosition = new(w.Before.Position)
		f.Message += fmt.Sprintf("; the batch at position %d has the same base offset, and may be left from a failed append", w.Before.Position)
	}
	affected.assign(&f)
	if fault == WrongHeader {
		f.Internal.DeclaredOffset = new(w.Batch.stored)
	}
	if fault == JumpsAtEnd {
		f.Internal.DeclaredOffset = nil // this finding has always had the true offsets
	}
	return f
}

// mayFollowFailedAppend reports whether a batch has the base offset of a different one directly before it, and the log has
// no room for both. Package intact decides which of them to keep.
func (s *Segment) mayFollowFailedAppend(w *Window) bool {
	b := w.Batch
	if w.Before == nil || w.Before.End != b.Position || w.Before.First != b.First || b.repeats(w.Before) {
		return false
	}
	next := s.Next
	if len(w.Ahead) > 0 {
		next = w.Ahead[0].First
	}
	return next >= 0 && next <= w.Previous+b.Count()
}

// explain returns the finding for a fault, with the offsets that the batch declares.
func (s *Segment) explain(fault Fault, w *Window) finding.Finding {
	b := w.Batch
	about := func(code finding.Code, format string, args ...any) finding.Finding {
		f := finding.About(code, s.subject())
		f.Position = b.Position
		f.EndPosition = b.End
		f.Offset = b.First
		f.LastOffset = b.Last
		f.Message = fmt.Sprintf(format, args...)
		f.Broker = cmp.Or(f.Readers().Fill(unusualConsequences[fault]), f.Broker)
		return f
	}
	switch fault {
	case BelowBase:
		return about(finding.OffsetBelowBase, "base offset %d is below the segment's base offset %d", b.First-b.belowBase, s.Base)
	case GoesBack:
		f := about(finding.OffsetNotIncreasing, "the batch has base offset %d, but the previous batch ends with offset %d", b.First, w.Previous)
		if b.repeats(w.Before) && w.Before.End == b.Position {
			f.Message += "; the same batch is there twice"
		}
		return f
	case Jumps:
		code := finding.OffsetNotIncreasing
		if s.overflows(b.Last) {
			code = finding.OffsetOverflow
		}
		next := w.Ahead[s.firstInPlace(w, w.Ahead)].First
		if w.Previous < 0 {
			return about(code, "base offset %d is too high, because the next batch begins at %d", b.First, next)
		}
		return about(code, "base offset %d doesn't fit between the previous batch, which ends at offset %d, and the next one, which begins at %d", b.First, w.Previous, next)
	case JumpsAtEnd:
		first, _ := s.trueFirstAtEnd(w)
		return about(finding.OffsetNotIncreasing, "the last batch of the log has a damaged base offset: it says %d, but the batch belongs at offset %d", b.First, first)
	case WrongHeader:
		return about(finding.OffsetNotIncreasing, "the header has offset %d, but the last message inside the wrapper has %d", b.stored, b.Last)
	case LastTooHigh:
		return about(finding.BatchLastOffsetMismatch, "the header's last offset is %d, but the next batch begins at %d", b.Last, w.Ahead[0].First)
	}
	if s.overflows(b.Last) {
		return about(finding.OffsetOverflow, "last offset %d is %d above the segment's base offset; the limit is 2147483647", b.Last, uint64(b.Last-s.Base))
	}
	return about(finding.OffsetOverlapsNextSegment, "the batch has last offset %d, but the next segment begins at %d", b.Last, s.Next)
}
