package sanity

import (
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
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

// afterFailedLoadCheck corrects a finding about an index of a segment in which an index fails the load-time check. The
// release then either rebuilds them all or does not start.
func (r *release) afterFailedLoadCheck(s *segmentCheck, f *finding.Finding) {
	known := s.partition.known
	isNewest := s.nextBase < 0
	recoveredAnyway := isNewest && !known.Closed()
	// The failing check has no effect of its own if the broker is already running, if it recovers the segment anyway,
	// or if the directory ends in -delete or -stray and is never served.
	checkMatters := !known.Running() && !recoveredAnyway && !known.Suffix.IsDeleteOrStray()
	fails := slices.Contains(s.failingIndexes, f.File)
	harmless := f.Severity < finding.Error
	if f.Code.IsAboutIndexZeros() {
		harmless = !fails || !checkMatters // zeros only do harm if they make this index fail a check that matters
	}
	isMissing := f.Code == finding.IndexMissing || f.Code == finding.TimeIndexMissing
	// The recovery also creates a missing index, but no broker recovers a remote segment.
	staysMissing := isMissing && (!checkMatters || s.partition.listing.Remote != nil)
	if harmless || staysMissing {
		return
	}
	// Releases before 0.9 don't rebuild a failing index. Before 0.8.1, an index of a wrong size stops the
	// broker even in a segment that it would recover.
	sizeIsFatal := f.Code == finding.IndexSize && r.before(0, 8, 1)
	isFatal := checkMatters || sizeIsFatal
	effect := finding.Effect{Harm: finding.RecoveryAtStartup}
	f.Severity = finding.Warning
	switch {
	case r.before(0, 9) && isFatal:
		f.Severity = finding.Error
		effect.Harm = finding.StartupFails
		effect.Text = "the broker does not start: the index fails the check of " + r.name()
	case fails:
		effect.Text = "the index fails the check of " + r.name() + ", which then recovers the segment and rebuilds its indexes"
	default:
		effect.Text = "the next startup rebuilds this index, because " + baseName(s.failingIndexes[0]) + " fails the check of " + r.name() + ", which then recovers the segment"
	}
	f.SetEffects(effect)
}
