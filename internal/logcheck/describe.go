package logcheck

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
)

// What a broker does with offsets that are out of order.
const (
	brokerBelowBase   = "after an unclean shutdown, the broker does not start: LogSegmentOffsetOverflowException; lookups can't find the batch's records"
	brokerGoesBack    = "if recovery writes an index entry for this batch, it throws InvalidOffsetException and empties the whole segment; otherwise lookups find the wrong batch"
	brokerAtEnd       = "the broker doesn't notice it, so consumers get the records with wrong offsets, and this replica's log ends later than the others"
	brokerLastTooHigh = "recovery keeps the batch; lookups of the next batch's offsets find this one"
	brokerWrongHeader = "the broker believes the header, so lookups can find the wrong batch, and recovery can fail or end the log at the wrong offset"
	brokerOverflow    = "after an unclean shutdown, the broker splits the segment; the log cleaner fails on it"
	brokerOverlap     = "lookups of the shared offsets use the next segment, so nobody reads them from this batch"
)

// Describe returns the finding for a fault that Order has returned.
func (s *Segment) Describe(fault Fault, w *Window) finding.Finding {
	f := s.explain(fault, w)
	affected := s.Displaced(fault, w)
	if rival, both := s.rival(fault, w); rival != nil {
		affected = both
		f.Detail.OtherPosition = new(rival.Position)
		f.Message += fmt.Sprintf("; the log has gaps, so the batch at position %d may be the wrong one instead", rival.Position)
	}
	affected.assign(&f)
	if fault == WrongHeader {
		f.Detail.DeclaredOffset = new(w.Batch.stored)
	}
	if fault == JumpsAtEnd {
		f.Detail.DeclaredOffset = nil // this finding has always had the true offsets
	}
	return f
}

// explain returns the finding for a fault, with the offsets that the batch declares.
func (s *Segment) explain(fault Fault, w *Window) finding.Finding {
	b := w.Batch
	about := func(code finding.Code, broker, format string, args ...any) finding.Finding {
		f := finding.At(code, s.File)
		f.Position = b.Position
		f.EndPosition = b.End
		f.Offset = b.First
		f.LastOffset = b.Last
		f.Message = fmt.Sprintf(format, args...)
		f.Broker = broker
		return f
	}
	switch fault {
	case BelowBase:
		return about(finding.OffsetBelowBase, brokerBelowBase, "base offset %d is below the segment's base offset %d", b.First-b.belowBase, s.Base)
	case GoesBack:
		f := about(finding.OffsetNotIncreasing, brokerGoesBack, "the batch has base offset %d, but the previous batch ends with offset %d", b.First, w.Previous)
		if b.repeats(w.Before) && w.Before.End == b.Position {
			f.Message += "; the same batch is there twice"
		}
		return f
	case Jumps:
		code, broker := finding.OffsetNotIncreasing, brokerGoesBack
		if s.overflows(b.Last) {
			code, broker = finding.OffsetOverflow, brokerOverflow
		}
		next := w.Ahead[firstInPlace(s.expected(w.Previous)-1, w.Ahead)].First
		if w.Previous < 0 {
			return about(code, broker, "base offset %d is too high, because the next batch begins at %d", b.First, next)
		}
		return about(code, broker, "base offset %d doesn't fit between the previous batch, which ends at offset %d, and the next one, which begins at %d", b.First, w.Previous, next)
	case JumpsAtEnd:
		first, _ := s.trueFirstAtEnd(w)
		return about(finding.OffsetNotIncreasing, brokerAtEnd, "the last batch of the log has a damaged base offset: it says %d, but the batch belongs at offset %d", b.First, first)
	case WrongHeader:
		return about(finding.OffsetNotIncreasing, brokerWrongHeader, "the header has offset %d, but the last message inside the wrapper has %d", b.stored, b.Last)
	case LastTooHigh:
		return about(finding.BatchLastOffsetMismatch, brokerLastTooHigh, "the header's last offset is %d, but the next batch begins at %d", b.Last, w.Ahead[0].First)
	}
	if s.overflows(b.Last) {
		return about(finding.OffsetOverflow, brokerOverflow, "last offset %d is %d above the segment's base offset; the limit is 2147483647", b.Last, uint64(b.Last-s.Base))
	}
	return about(finding.OffsetOverlapsNextSegment, brokerOverlap, "the batch has last offset %d, but the next segment begins at %d", b.Last, s.Next)
}
