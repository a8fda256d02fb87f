package evidence

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// A broker deletes a segment in two steps: it renames the files to .deleted, and removes them a minute later, or at its
// next startup. If a damaged time index has misled retention, these files are the last chance to save the records.
//
// The files can't prove such a mistake, so the finding is only a note. A follower that truncates or drops its log also
// deletes fresh segments, and doesn't trim their time indexes, which then end in zeros.

// deletedSegment describes a segment before the log whose files have the suffix .deleted.
type deletedSegment struct {
	// indexed is the timestamp by which the broker dated it, −1 if its time index has none. largest is
	// the largest timestamp in its batches.
	indexed, largest int64
	end              int64 // the offset after its last batch
}

// expiredEarly reports whether retention may have deleted the segment only because of its time index. The deletion
// happened some time between the broker's last write to the log and now. So the timestamp in the index must
// have expired by now, and the real one must not have expired yet at the last write.
func (s deletedSegment) expiredEarly(limits retention.Limits, lastWrite, now time.Time) bool {
	misdated := s.indexed >= 0 && s.indexed < s.largest
	return misdated && limits.Expired(s.indexed, now) && !limits.Expired(s.largest, lastWrite)
}

// reportEarlyRetention notes the records that retention may have deleted by mistake, and whose files are still there.
func (a *stateBuilder) reportEarlyRetention() {
	segments := a.deletedSegments()
	if len(segments) == 0 || !a.servedAfterStartup() { // the broker must be stopped, and keep this partition
		return
	}
	settings := a.logDir.setup.Settings(a.partition).Retention
	// Skip topics whose cleanup.policy lacks delete, and tiered ones, whose local segments are deleted although
	// their records stay in the log.
	if !settings.Deletes || settings.Tiered {
		return
	}
	// One finding covers all such segments, with a piece of evidence for each.
	f := finding.At(finding.ExpiredEarly, a.partition.Path)
	for _, files := range segments {
		s, err := describeDeleted(files)
		if err != nil || !s.expiredEarly(retention.Limits{Ms: settings.Ms}, a.partition.Newest().Log.ModTime, a.partition.FS().Now()) {
			continue
		}
		if f.Offset < 0 {
			f.Offset = files.BaseOffset
		}
		f.LastOffset = s.end - 1
		says := fmt.Sprintf("its newest record is from %s, but its time index says %s", text.Time(s.largest), text.Time(s.indexed))
		f.Detail.Evidence = append(f.Detail.Evidence, finding.Claim{File: files.Log.Path, Says: says, LastOffset: s.end - 1})
	}
	if f.Detail.Evidence == nil {
		return
	}
	f.Message = fmt.Sprintf("the broker has deleted %s that hadn't expired, either as a follower or because a time index misled retention; they are still in %s",
		text.Count(f.Records(), "record"), text.Count(len(f.Detail.Evidence), ".log.deleted file"))
	a.Findings = append(a.Findings, f)
}

// deletedSegments returns the deleted segments before the log that still have their log and their
// time index, the oldest first. Later ones were replaced by the cleaner, or truncated by a follower.
func (a *stateBuilder) deletedSegments() []*logdir.Segment {
	byOffset := make(map[int64]*logdir.Segment)
	for i := range a.partition.Leftovers {
		e := &a.partition.Leftovers[i]
		base := e.ParsedName.BaseOffset
		if e.ParsedName.Suffix != logdir.Deleted || !e.ParsedName.HasOffset || base >= a.StartOffset {
			continue
		}
		s := cmp.Or(byOffset[base], &logdir.Segment{BaseOffset: base})
		byOffset[base] = s
		switch e.ParsedName.Kind {
		case logdir.KindLog:
			s.Log = e
		case logdir.KindOffsetIndex:
			s.Index = e
		case logdir.KindTimeIndex:
			s.TimeIndex = e
		}
	}
	maps.DeleteFunc(byOffset, func(_ int64, s *logdir.Segment) bool { return s.Log == nil || s.TimeIndex == nil })
	return slices.SortedFunc(maps.Values(byOffset), func(x, y *logdir.Segment) int { return cmp.Compare(x.BaseOffset, y.BaseOffset) })
}

// describeDeleted reads the ends of a deleted segment's files.
func describeDeleted(files *logdir.Segment) (s deletedSegment, err error) {
	end, err := readEnd(files)
	if err != nil || end.Position == 0 {
		return deletedSegment{indexed: -1}, err
	}
	s.end = end.NextOffset
	if s.indexed, err = retention.LastSlot(files.TimeIndex); err != nil {
		return s, err
	}
	s.largest, err = retention.Newest(files)
	return s, err
}
