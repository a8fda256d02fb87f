// Package retention models a broker's retention pass: which segments of a log it deletes
// (UnifiedLog.deleteOldSegments). The first pass is 30 seconds after startup.
package retention

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// Segment is what retention knows about a segment.
type Segment struct {
	End     int64 // the base offset of the next segment; unused for the last one
	Size    int64 // of its batches, without preallocated zeros
	Largest int64 // the timestamp that gives its age; see the function Largest
}

// Limits are the log start offset, retention.ms and retention.bytes. A negative
// retention keeps everything.
type Limits struct{ LogStart, Ms, Bytes int64 }

// Expired reports whether a segment with this largest timestamp is too old.
func (l Limits) Expired(largest int64, now time.Time) bool {
	return l.Ms >= 0 && now.UnixMilli()-largest > l.Ms
}

// Due returns how many of the oldest segments a pass deletes. That includes the active
// segment, unless it is empty: the broker rolls a new one first.
func Due(segments []Segment, l Limits, now time.Time) int {
	// Delete the segments below the log start offset.
	n := 0
	for n < len(segments)-1 && segments[n].End <= l.LogStart {
		n++
	}
	if last := len(segments) - 1; last >= 0 && segments[last].Size == 0 {
		segments = segments[:last]
	}
	// Delete further segments as long as the rest still has at least retention.bytes.
	surplus := -l.Bytes
	for _, s := range segments[n:] {
		surplus += s.Size
	}
	for ; l.Bytes >= 0 && n < len(segments) && surplus >= segments[n].Size; n++ {
		surplus -= segments[n].Size
	}
	// Delete further segments that are older than retention.ms.
	for n < len(segments) && l.Expired(segments[n].Largest, now) {
		n++
	}
	return n
}

// Largest returns the timestamp from which retention computes a segment's age, in epoch
// milliseconds (LogSegment.largestTimestamp). It uses the last entry of the time index, or else the
// largest batch timestamp, or else the file's modification time.
func Largest(s *logdir.Segment) (int64, error) {
	last, err := lastIndexed(s.TimeIndex)
	if last.Timestamp >= 0 || err != nil {
		return last.Timestamp, err
	}
	return largestFrom(s, noEntry)
}

// AsLoaded returns the timestamp by which a broker dates a segment that it loads without recovery. It believes the
// .timeindex, even a damaged one, and uses the log's modification time if that file has no timestamp.
func AsLoaded(s *logdir.Segment) (int64, error) {
	if s.TimeIndex != nil {
		if last, err := LastSlot(s.TimeIndex); last >= 0 || err != nil {
			return last, err
		}
	}
	return s.Log.ModTime.UnixMilli(), nil
}

// LastSlot returns the timestamp in the last slot of a .timeindex, or −1 if it has none. A broker
// that loads the file without recovering its segment takes that for the largest timestamp, even
// if the slot only has zeros.
func LastSlot(index *logdir.Entry) (int64, error) {
	f, size, err := index.Open()
	if err != nil {
		return -1, err
	}
	defer f.Close()
	r := indexfile.NewTimeReader(f, size, index.ParsedName.BaseOffset)
	if r.Slots() == 0 {
		return -1, nil
	}
	entry, err := r.Entry(r.Slots() - 1)
	return entry.Timestamp, err
}

// Newest returns what Largest would return if the time index were complete, as it is after a recovery. It also
// reads the batches from the last index entry on, because after a crash or a truncation of the index, they may
// have larger timestamps.
func Newest(s *logdir.Segment) (int64, error) {
	last, err := lastIndexed(s.TimeIndex)
	if err != nil {
		return -1, err
	}
	if last.Timestamp < 0 {
		last = noEntry
	}
	return largestFrom(s, last)
}

// largestFrom returns the largest timestamp of an index entry and the batches after it, or the
// file's modification time if there is none.
func largestFrom(s *logdir.Segment, last indexfile.TimeEntry) (int64, error) {
	_, largest, err := walk(s, last.Offset)
	largest = max(largest, last.Timestamp)
	if largest < 0 && err == nil {
		return s.Log.ModTime.UnixMilli(), nil
	}
	return largest, err
}

// noEntry stands for an empty or missing time index.
var noEntry = indexfile.TimeEntry{Timestamp: -1}

// lastIndexed returns the last entry of a .timeindex, or noEntry.
func lastIndexed(e *logdir.Entry) (indexfile.TimeEntry, error) {
	if e == nil {
		return noEntry, nil
	}
	f, size, err := e.Open()
	if err != nil {
		return noEntry, err
	}
	defer f.Close()
	r := indexfile.NewTimeReader(f, size, e.ParsedName.BaseOffset)
	if r.Slots() == 0 {
		return noEntry, nil
	}
	entry, err := r.Entry(r.Slots() - 1)
	if err == nil && entry.Timestamp == 0 && entry.RelativeOffset == 0 { // the file ends with preallocated zeros
		var layout indexfile.Layout
		if layout, err = r.Layout(); err != nil || layout.Entries == 0 {
			return noEntry, err
		}
		entry, err = r.Entry(layout.Entries - 1)
	}
	return entry, err
}

// Size returns where the batches of a segment end. With log.preallocate the newest file
// has zeros after them, until the broker rolls it or stops cleanly.
func Size(s *logdir.Segment) (int64, error) {
	// The highest possible offset makes the walk begin at the last entry of the .index.
	end, _, err := walk(s, math.MaxInt64)
	return end, err
}

// walk reads the batch headers from the .index entry for the offset from, up to the first damage. It returns the
// position after the last batch, and the largest timestamp or −1.
func walk(s *logdir.Segment, from int64) (end, largest int64, err error) {
	f, size, err := s.Log.Open()
	if err != nil {
		return 0, -1, err
	}
	defer f.Close()
	end = s.Position(f, size, from) // 0 without a usable entry
	largest = -1
	for b, err := range recordbatch.Headers(f, size, end) {
		if _, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged {
			break
		} else if err != nil {
			return 0, -1, fmt.Errorf("%s: %w", s.Log.Path, err)
		}
		end = b.EndPosition()
		largest = max(largest, b.MaxTimestamp)
	}
	return end, largest, nil
}
