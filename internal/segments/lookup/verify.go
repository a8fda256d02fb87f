package lookup

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/finding"
)

// verify implements kafsck lookup --verify. It checks the indexes of the segments that were searched, and repeats the
// lookup without indexes. If the two results differ, it keeps the second, which no wrong index can have misled. In
// l.result, it sets IndexesMatchLog, unless there was no index to check.
func (l *lookup) verify() error {
	indexesMatch := true
	checked := false                // whether there was any index to check
	for i := range l.result.Walks { // one for each segment that was searched
		if _, err := l.openSegment(l.result.Walks[i].Segment); err != nil {
			return err
		}
		// Both calls use one check of the open segment's indexes. In its result x, Offsets is for the .index and
		// Times for the .timeindex; each is nil if that file is missing or unreadable.
		l.reportIndexFaults()
		x := l.checkedIndexes()
		checked = checked || x != nil && (x.Offsets != nil || x.Times != nil)
		l.noteVerified(x)
	}
	for i := range l.result.Findings {
		if f := &l.result.Findings[i]; f.Slot >= 0 && f.Severity == finding.Error { // a wrong index entry
			indexesMatch = false
		}
	}
	unindexed := l.partition.newLookup(l.ctx, l.result.Target, Options{NoIndex: true})
	defer unindexed.close()
	if err := unindexed.run(); err != nil {
		return err
	}
	for _, f := range unindexed.result.Findings {
		l.report(f) // only this scan sees damage before the position that the index gave
	}
	with := l.result.Found
	without := unindexed.result.Found
	if !same(with, without) {
		indexesMatch = false
		f := finding.At(finding.IndexOffsetMismatch, l.partition.Path)
		if l.result.Target.ByTime {
			f.Code = finding.TimeIndexMismatch
		}
		f.Message = fmt.Sprintf("with the index the lookup lands %s, without it %s", with.where(), without.where())
		f.Broker = "a broker uses the index, and so returns the wrong result"
		l.report(f)
		// Take over the answer, and the fields that explain why nothing was found.
		l.result.Found, l.result.Why = without, unindexed.result.Why
		l.result.Missed = unindexed.result.Missed
		l.result.LogEnd, l.result.LargestTimestamp = unindexed.result.LogEnd, unindexed.result.LargestTimestamp
	}
	if checked || !indexesMatch {
		l.result.IndexesMatchLog = &indexesMatch
	}
	return nil
}

// noteVerified notes which indexes of the open segment were checked. x may be nil.
func (l *lookup) noteVerified(x *checks.Indexes) {
	if x == nil {
		return
	}
	if x.Offsets != nil {
		l.result.Verified = append(l.result.Verified, l.open.segment.Index.Name)
	}
	if x.Times != nil {
		l.result.Verified = append(l.result.Verified, l.open.segment.TimeIndex.Name)
	}
	// Not every index entry can be compared with a damaged log.
	if l.logDamaged() {
		l.result.Unverified = true
	}
}

func same(a, b *Found) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// where describes a result for a message. f may be nil.
func (f *Found) where() string {
	if f == nil {
		return "nowhere"
	}
	if !f.HasRecord {
		return fmt.Sprintf("in the batch at position %d", f.BatchPosition)
	}
	return fmt.Sprintf("at offset %d in the batch at position %d", f.Offset, f.BatchPosition)
}
