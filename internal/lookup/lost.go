package lookup

import (
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/offsets"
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

// addLosses adds a finding if the answer is wrong because the partition has lost records.
func (p *Partition) addLosses(r *Result) {
	offset, ok := offsetBeforeAnswer(r)
	if !ok || !evidence.HasReached(p.listing, offset) { // no file shows that the offset was ever written
		return
	}
	lost := p.store.LostRecords(p.listing, offsets.Span{First: offset, Last: offset})
	r.Lost = len(lost) > 0
	r.Findings = append(r.Findings, lost...)
}
