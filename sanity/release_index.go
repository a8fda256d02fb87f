package sanity

import (
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// Up to 2.2 a broker checks the indexes of every segment when it loads them, by
// their length and their last slot (OffsetIndex.sanityCheck,
// TimeIndex.sanityCheck, called by Log.loadSegments and
// LogSegment.sanityCheck). If one fails, the broker recovers the segment and
// rebuilds all of its indexes; up to 0.8.2 it does not start. Since 2.3 indexes
// are trusted (KAFKA-7283).
//
// This file repeats that check if the user has named such a release.

// loadsIndexes reports whether the release checks indexes when it loads them.
func (r *release) loadsIndexes() bool { return r.before(2, 3) }

// loadOffsets applies the release's load-time check to the .index of the segment s. The check of the index itself
// reports any read error.
func (r *release) loadOffsets(s *segmentCheck, x *indexfile.OffsetReader) {
	if !r.loadsIndexes() {
		return
	}
	if reason, _ := startup.CheckOffsetIndex(r.version, x, s.base, x.File); reason != "" {
		s.failingIndexes = append(s.failingIndexes, x.File)
	}
}

// loadTimes does the same for a .timeindex. Releases before 0.10.1 have no time index.
func (r *release) loadTimes(s *segmentCheck, x *indexfile.TimeReader) {
	if !r.loadsIndexes() || r.before(0, 10, 1) {
		return
	}
	if reason, _ := startup.CheckTimeIndex(x, x.File); reason != "" {
		s.failingIndexes = append(s.failingIndexes, x.File)
	}
}

// applyLoadCheck updates the findings about a segment's indexes if one of them fails the load-time check: the
// release then either rebuilds them or does not start. A finding's Broker field says which.
func (r *release) applyLoadCheck(s *segmentCheck, segment *logdir.Segment) {
	if len(s.failingIndexes) == 0 {
		return
	}
	var files []string
	for _, e := range segment.Indexes() {
		files = append(files, e.Path)
	}
	known := s.partition.known
	isNewest := s.nextBase < 0
	recoveredAnyway := isNewest && !known.Closed()
	// The failing check has no effect of its own if the broker is already running, if it recovers the segment anyway,
	// or if the directory ends in -delete or -stray and is never served.
	checkMatters := !known.Running() && !recoveredAnyway && !known.Suffix.IsDeleteOrStray()
	for _, f := range s.partition.report.findings {
		fails := slices.Contains(s.failingIndexes, f.File)
		padding := f.Code == finding.IndexPreallocated || f.Code == finding.TimeIndexPreallocated
		harmless := f.Severity < finding.Error
		if padding { // preallocated zeros only do harm if they make this index fail a check that matters
			harmless = !fails || !checkMatters
		}
		// Releases before 0.9 don't rebuild a failing index. Before 0.8.1, an index of a wrong size stops the
		// broker even in a segment that it would recover.
		sizeIsFatal := f.Code == finding.IndexSize && r.before(0, 8, 1)
		isFatal := checkMatters || sizeIsFatal
		preventsStartup := r.before(0, 9) && isFatal
		if harmless || !slices.Contains(files, f.File) {
			continue
		}
		// An earlier check may have noted in AtStartup that the broker takes a wrong log end from the index's last
		// entry. That can't happen here, because this release rebuilds the index or doesn't start.
		f.Detail.AtStartup = ""
		switch {
		case preventsStartup:
			f.Severity = finding.Error
			f.Broker = "the broker does not start: the index fails the check of " + r.name()
		case fails:
			f.Severity = finding.Warning
			f.Broker = "the index fails the check of " + r.name() + ", which then recovers the segment and rebuilds its indexes"
		default:
			f.Severity = finding.Warning
			f.Broker = "the next startup rebuilds this index, because " + baseName(s.failingIndexes[0]) + " fails the check of " + r.name() + ", which then recovers the segment"
		}
	}
}
