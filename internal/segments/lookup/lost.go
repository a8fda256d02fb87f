package lookup

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A lookup returns the first record at or after its target. If a segment is missing, it would silently
// return a later record. This file detects that case, and reports the lost offsets.

// offsetBeforeAnswer returns an offset that the lookup may have skipped, and whose record could have changed the
// answer. It only does so between two segments or at an end of the log, where a loss leaves no damaged bytes.
//
// For example, if a lookup of offset 150 finds the first batch of segment 200, it returns 150. If a lookup by time
// finds that batch, it returns 199, because the time may belong to a record before the segment.
func offsetBeforeAnswer(r *Result) (offset int64, ok bool) {
	byOffset := !r.Target.ByTime && r.Target.Special == NotSpecial
	switch {
	case r.Found == nil && byOffset:
		return r.Target.Offset, true
	case r.Why == NoSuchTime && len(r.Considered) > 0: // the newest segment was scanned to its end
		return r.Considered[len(r.Considered)-1].end, true
	case r.Found == nil: // the answer may have been in records that are lost after the end
		return r.LogEnd, r.LogEnd >= 0
	case r.Found.BatchPosition > 0: // the answer is in the middle of a segment
		return 0, false
	case byOffset:
		return r.Target.Offset, r.Target.Offset < r.Found.BatchBaseOffset
	}
	return r.Found.BatchBaseOffset - 1, r.Found.BatchBaseOffset > 0
}

// endsOfShortLogs returns the end offsets of the segments in which a lookup by time expects a match, but whose logs have
// none. For example, the target is 12:00, and a .timeindex ends at 13:00, but its log is empty or ends at 11:00.
func endsOfShortLogs(r *Result) (ends []int64) {
	for _, c := range slices.Concat(r.Considered, r.surveyed) {
		indexOutlivesLog := c.Source != FromTimeIndex && c.lastSlotTimestamp >= r.Target.Timestamp && c.lastEntryOffset >= c.end
		searchedInVain := c.Chosen && r.Why == NoTimeInside
		if indexOutlivesLog || searchedInVain {
			ends = append(ends, c.end)
		}
	}
	return ends
}

// addLosses adds a finding for each loss of records that may have changed the answer, or that explains a finding about
// an index.
func (p *Partition) addLosses(r *Result, isNamedLog bool) {
	var losses []finding.Finding
	for _, f := range r.Findings {
		if finding.SuggestsLongerLog(f) {
			base := logdir.ParseName(filepath.Base(f.File)).BaseOffset
			losses = append(losses, assess.In(p.store).MissingIn(p.listing, p.listing.OffsetsOf(base)).Proved()...)
		}
	}
	skipped := p.skippedLosses(r, isNamedLog)
	r.Lost = skipped.Proved() != nil
	r.MayBeLost = skipped != nil && !r.Lost
	losses = append(losses, skipped...)
	slices.SortFunc(losses, func(a, b finding.Finding) int { return cmp.Compare(a.Offset, b.Offset) })
	losses = slices.CompactFunc(losses, func(a, b finding.Finding) bool { return a.Offset == b.Offset })
	r.Findings = append(r.Findings, losses...)
}

// skippedLosses returns the proved and the possible losses that may have changed the answer. One loss may occur several times.
// A named log only answers for the offsets up to the next log.
func (p *Partition) skippedLosses(r *Result, isNamedLog bool) (losses assess.Lacks) {
	skipped := endsOfShortLogs(r)
	if offset, ok := offsetBeforeAnswer(r); ok {
		skipped = append(skipped, offset)
	}
	for _, offset := range skipped {
		wanted := offsets.Span{First: offset, Last: offset}
		switch first := &p.Segments[0]; {
		case isNamedLog && offset >= first.BaseOffset:
			losses = append(losses, assess.In(p.store).MissingBeside(p.listing, first.Log, assess.LogEnd{Offset: offset}, wanted)...)
		case !isNamedLog && evidence.HasReached(p.listing, offset): // some file shows that the offset was once written
			losses = append(losses, assess.In(p.store).MissingIn(p.listing, wanted)...)
		}
	}
	return losses
}
