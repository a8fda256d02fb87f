package evidence

import (
	"fmt"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// When a .log is truncated or deleted, its indexes may still name the offsets that it had. This file turns such entries
// into evidence of a loss, unless other files confirm that the log ends where it should.

// indexEvidence returns the evidence from a segment's indexes for offsets after the end of its log. Only an index that
// is otherwise valid is evidence.
func (a *stateBuilder) indexEvidence(s *logdir.Segment, end logcheck.Map) []finding.Claim {
	// The broker stopped cleanly with the partition ending at this empty segment, so the segment has lost nothing.
	if s.Log != nil && s.Log.Size == 0 && a.closedAt(end.NextOffset) {
		return nil
	}
	evidence := manifestEvidence(s, end)
	add := func(e *logdir.Entry, offset int64) {
		evidence = append(evidence, finding.Claim{File: e.Path, Says: fmt.Sprintf("it has an entry for offset %d", offset), LastOffset: offset})
	}
	if offset, ok := a.offsetIndexPastEnd(s, end); ok {
		add(s.Index, offset)
	}
	if offset, ok := a.timeIndexPastEnd(s, end); ok {
		add(s.TimeIndex, offset)
	}
	return evidence
}

// timeIndexPastEnd returns the offset of the last entry of a .timeindex, if its batch is past the end
// of the log.
func (a *stateBuilder) timeIndexPastEnd(s *logdir.Segment, end logcheck.Map) (offset int64, ok bool) {
	hasBatches := end.NextOffset > s.BaseOffset
	nextBase := a.partition.NextBaseOffset(s.BaseOffset)
	endsAsExpected := end.NextOffset == nextBase || a.closedAt(end.NextOffset)
	// For a log with batches, the time index only counts if the end of the log is intact, and neither the next segment
	// nor a clean shutdown confirms that end. After a damaged end, the entry may just name the damaged batch, which has
	// its own finding. A last batch that a crash has torn would otherwise turn from a warning into an error.
	if hasBatches && (endsAsExpected || len(end.Trailing()) > 0) {
		return 0, false
	}
	a.withFile(s.TimeIndex, func(r io.ReaderAt, size int64) {
		entries := indexfile.NewTimeReader(r, size, s.BaseOffset)
		// Without batches, there is nothing to compare the entries with, so they only have to be plausible by
		// themselves. Otherwise TimedOffsetPast also checks that the earlier entries match this log.
		if !hasBatches {
			offset, ok = indexcheck.LastTimedOffset(entries)
			return
		}
		log := &logOnDemand{entry: s.Log}
		defer log.close()
		offset, ok = indexcheck.TimedOffsetPast(entries, log, end.Position, end.NextOffset, nextBase)
	})
	return offset, ok
}

// offsetIndexPastEnd returns the offset of the last entry of an .index, if its batch is
// past the end of the log.
func (a *stateBuilder) offsetIndexPastEnd(s *logdir.Segment, end logcheck.Map) (offset int64, ok bool) {
	a.withFile(s.Index, func(r io.ReaderAt, size int64) {
		entries := indexfile.NewOffsetReader(r, size, s.BaseOffset)
		log := &logOnDemand{entry: s.Log}
		defer log.close()
		offset, ok = indexcheck.OffsetPast(entries, log, end.Position, end.NextOffset)
		// If other files confirm the end of the log, an index without any entry that points into this log probably
		// belongs to another segment.
		if ok && s.Log != nil && a.endIsConfirmed(s, end) {
			first, err := entries.Entry(0)
			ok = err == nil && int64(first.Position) < end.Position
		}
	})
	return offset, ok
}

// endIsConfirmed reports whether other files agree with the end of a segment's log. They are then more credible
// than an .index whose entries all point past that end, which may belong to another segment.
func (a *stateBuilder) endIsConfirmed(s *logdir.Segment, end logcheck.Map) bool {
	if end.Position > 0 && a.closedAt(end.NextOffset) {
		return true
	}
	// A broker gives both indexes their first entry together, and trims them together. So the .timeindex shows
	// whether to believe the .index.
	newest := a.partition.NextBaseOffset(s.BaseOffset) < 0 // no segment follows
	if s.TimeIndex != nil && s.TimeIndex.Size == 0 {
		// The log and its .timeindex agree that the segment has no batches. That is plausible if the log cleaner has
		// run on the partition and may have emptied the segment, which it never does to the newest one.
		return !newest && a.partition.Cleaned() && end.Position == 0
	}
	agrees := false
	a.withFile(s.TimeIndex, func(r io.ReaderAt, size int64) {
		times := indexfile.NewTimeReader(r, size, s.BaseOffset)
		offset, ok := indexcheck.LastTimedOffset(times)
		// An index keeps its preallocated zeros until the broker rolls the segment or stops cleanly.
		untrimmed, _ := times.IsZero(times.Slots() - 1)
		// The broker rolled the segment where the log ends now: the time index ends within the log, and there is a
		// producer snapshot at the log's end offset (rolledAt).
		rolledAtEnd := ok && offset < end.NextOffset && a.rolledAt(end.NextOffset)
		// Or the segment was the active one at a crash, so its own .index would be untrimmed like its time index.
		// OffsetPast only accepts a trimmed .index, which must then be another segment's.
		activeAtCrash := untrimmed && newest && !situation.Of(a.partition).Closed()
		agrees = rolledAtEnd || activeAtCrash
	})
	return agrees
}

// closedAt reports whether the broker stopped cleanly with the log ending at this offset. The offset must be both
// the recovery point and the end of the whole partition.
func (a *stateBuilder) closedAt(offset int64) bool {
	end, known := situation.Of(a.partition).ClosedEnd()
	return known && end == offset && offset == a.EndOffset
}

// logOnDemand opens a log at the first read. An index that ends inside its log needs none, and a view may have released
// that log, which retention can delete at any time. A nil entry reads as an empty file.
type logOnDemand struct {
	entry *logdir.Entry
	file  *logdir.File
}

func (l *logOnDemand) ReadAt(p []byte, position int64) (n int, err error) {
	if l.entry == nil {
		return 0, io.EOF
	}
	if l.file == nil {
		if l.file, _, err = l.entry.Open(); err != nil {
			return 0, err
		}
	}
	return l.file.ReadAt(p, position)
}

func (l *logOnDemand) close() {
	if l.file != nil {
		_ = l.file.Close()
	}
}

// withFile calls read with a listed file. It does nothing if the file is missing, is empty or can't be opened.
func (a *stateBuilder) withFile(e *logdir.Entry, read func(io.ReaderAt, int64)) {
	if e == nil || e.Size == 0 {
		return
	}
	r, size, err := e.Open()
	if err != nil {
		return
	}
	defer r.Close()
	read(r, size)
}
