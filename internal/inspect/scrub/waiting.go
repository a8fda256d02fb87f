package scrub

import (
	"maps"
	"path/filepath"
	"slices"
	"time"
)

// This file compares the listing with that of the last run: which logs are new, and which were deleted while they waited.

const (
	day = 24 * time.Hour
	// longestGap is the longest time between daily runs that is no pause. It allows for a weekend without runs.
	longestGap = 3*day + day/2
)

// interval returns the time that a run at now is responsible for, which is normally the time since the last run. To avoid a
// burst, the first run and the first after a pause only stand for one usual interval. Two long gaps of about the same
// length, as with weekly runs, are a schedule and no pause, whereas gaps of 30 and 10 days are two pauses.
func (r *runs) interval(now time.Time) (_ time.Duration, afterPause bool) {
	if r.Last == 0 {
		return day, false
	}
	gap, gapBefore := now.Sub(time.UnixMilli(r.Last)), time.Duration(r.Gap)*time.Millisecond
	usual := max(day, time.Duration(r.Interval)*time.Millisecond)
	if gap <= max(longestGap, usual+usual/2) || areAlike(gap, gapBefore) {
		return gap, false
	}
	return usual, true
}

// areAlike reports whether neither duration exceeds the other by more than half.
func areAlike(a, b time.Duration) bool { return 2*max(a, b) <= 3*min(a, b) }

// countsAsNew reports whether a waiting log is new. It goes by the last listing if it can, because compaction and copying
// write files with old modification times.
func (s *scrub) countsAsNew(l *log) bool {
	before := s.state.waiting[l.key]
	isCoveredByListing := before != nil || slices.Contains(s.state.runs.Listed, logDirOf(l.key))
	if s.afterPause || !isCoveredByListing {
		// An active segment can hold a week of data, however recently it was modified.
		hasOnlyRecentWork := !l.isActive() || l.grown && !s.afterPause
		return s.state.runs.Last > 0 && hasOnlyRecentWork && l.ModTime.After(s.now.Add(-s.interval))
	}
	switch {
	case before == nil || before.New:
		return true
	case before.Active: // it must be read from its start, so an append doesn't take it out of the backlog
		return !l.isActive()
	default:
		return !l.isUnchanged(before.Size, before.Modified)
	}
}

// logDirOf returns the log dir in the path of a log.
func logDirOf(path string) string { return filepath.Dir(filepath.Dir(path)) }

// partitionOf returns the name of the partition's directory in the path of a log.
func partitionOf(path string) string { return filepath.Base(filepath.Dir(path)) }

// forgetDeletedLogs drops what the state has about logs that no longer exist, and counts the data that was still waiting.
// It keeps the logs of a log dir that this run couldn't list, such as one on a disk that isn't mounted now.
func (s *scrub) forgetDeletedLogs() {
	present := map[string]bool{}
	oldest := map[string]string{} // the name of the first log of each partition
	for _, p := range s.partitions {
		for _, l := range p.logs {
			present[l.key] = true
		}
		if len(p.logs) > 0 {
			oldest[partitionOf(p.logs[0].key)] = p.logs[0].Name
		}
	}
	isGone := func(path string) bool { return !present[path] && slices.Contains(s.listedCompletely, logDirOf(path)) }
	maps.DeleteFunc(s.state.records, func(path string, _ *record) bool { return isGone(path) })
	for path, w := range s.state.waiting {
		if !isGone(path) {
			continue
		}
		delete(s.state.waiting, path)
		// Compaction merges a log into an earlier one, and a move takes it to another log dir. Its data is then in a new log.
		if first, ok := oldest[partitionOf(path)]; !ok || first > filepath.Base(path) {
			s.countDeleted(w)
		}
	}
}

func (s *scrub) countDeleted(w *waiting) {
	runs := s.state.runs
	s.summary.BytesDeletedUnverified += w.Unverified
	runs.DeletedUnverified += w.Unverified
	runs.Missed = runs.Missed || w.Unverified > 0 && !w.ShortLived
}

// wasShortLived reports whether a new log was gone before its turn, although the run is fast enough for the broker. A topic
// that is only kept for minutes loses some segments during every run, which must neither prevent all passes nor raise an alert.
func (s *scrub) wasShortLived(l *log) bool { return l.isNew && l.outdated && !s.isTooSlow() }

// isTooSlow reports whether this run would have outlasted its interval if the outdated logs had stayed. For example, a run
// that reads half as fast as the broker writes ends after 16 hours if the retention is one day, because the rest has expired by then.
func (s *scrub) isTooSlow() bool {
	if s.summary.Bytes == 0 {
		return false
	}
	needed := float64(s.sinceStart.Elapsed()) * float64(s.summary.Bytes+s.outdatedBytes) / float64(s.summary.Bytes)
	return needed > float64(max(s.interval, time.Hour)) // a run that follows another at once has no schedule to keep
}

// saveListing saves the state, with the logs that are waiting now.
func (s *scrub) saveListing() error {
	for _, l := range s.logs {
		if l.isVerified() {
			delete(s.state.waiting, l.key)
			continue
		}
		s.state.waiting[l.key] = &waiting{
			Path: l.key, Size: l.Size, Modified: l.ModTime.UnixNano(), Active: l.isActive(),
			Unverified: l.Size - l.verifiedBytes(), New: l.isNew, ShortLived: s.wasShortLived(l),
		}
	}
	// Until a log dir has been listed completely, a log that the last listing lacks may be old, and have been unreadable.
	s.state.runs.Listed = slices.DeleteFunc(slices.Clone(s.listed), func(dir string) bool {
		return !slices.Contains(s.listedCompletely, dir) && !slices.Contains(s.state.runs.Listed, dir)
	})
	return s.state.save()
}

// endPass begins the next pass if this one has nothing left to read. The pass only counts as complete if none of its data
// was deleted unverified.
func (s *scrub) endPass() {
	runs := s.state.runs
	isLeft := func(l *log) bool {
		if l.wasRead() && l.record.Verified < runs.Began {
			return true
		}
		isLaterThanPass := l.isNew && l.ModTime.UnixMilli() >= runs.Began
		return !l.isVerified() && !isLaterThanPass
	}
	if s.hadReadError || slices.ContainsFunc(s.logs, isLeft) {
		return
	}
	runs.Began = s.store.Now().UnixMilli()
	if !runs.Missed {
		runs.Passed = runs.Began
	}
	runs.Missed = false
}
