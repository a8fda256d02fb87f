package sanity

import (
	"errors"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logdir"
)

// Up to 2.2 a broker checks the indexes of every segment when it loads them, by
// their length and their last slot (OffsetIndex.sanityCheck,
// TimeIndex.sanityCheck, called by Log.loadSegments and
// LogSegment.sanityCheck). If one fails, the broker recovers the segment and
// rebuilds all of its indexes; up to 0.8.2 it does not start. Since 2.3 indexes
// are trusted (KAFKA-7283).
//
// This file repeats that check if the user has named such a release. r.before(2, 3) means a release older than
// 2.3, and is false if none was named. A segmentCheck checks one segment, whose base offset is s.base. A slot is
// the space for one index entry, and KafkaSanity returns the exception that Kafka's sanityCheck throws, if any.
// A finding's Broker field says what a broker does about it.

// loadsIndexes reports whether the release checks indexes when it loads them.
func (r *release) loadsIndexes() bool { return r.before(2, 3) }

// loadOffsets applies the release's load-time check to an .index.
func (r *release) loadOffsets(s *segmentCheck, x *indexfile.OffsetReader) {
	if !r.loadsIndexes() {
		return
	}
	failed := failsLoad(x.KafkaSanity(x.File))
	if n := x.Slots(); n > 0 && r.before(2) {
		// Before 2.0, the last entry's offset must be above the base offset. So a slot of zeros at the end fails
		// the check.
		last, err := x.Entry(n - 1)
		failed = failed || err == nil && last.Offset <= s.base
	}
	if failed {
		s.failingIndexes = append(s.failingIndexes, x.File)
	}
}

// loadTimes applies the release's load-time check to a .timeindex.
func (r *release) loadTimes(s *segmentCheck, x *indexfile.TimeReader) {
	if r.loadsIndexes() && !r.before(0, 10, 1) && failsLoad(x.KafkaSanity(x.File)) {
		s.failingIndexes = append(s.failingIndexes, x.File)
	}
}

func failsLoad(err error) bool {
	var thrown *indexfile.KafkaError
	return errors.As(err, &thrown) && strings.HasSuffix(thrown.Class, ".CorruptIndexException")
}

// applyLoadCheck updates the findings about a segment's indexes if one of them fails the load-time check: the
// release then either rebuilds them or does not start.
func (r *release) applyLoadCheck(s *segmentCheck, segment *logdir.Segment) {
	if len(s.failingIndexes) == 0 {
		return
	}
	var files []string
	for _, e := range []*logdir.Entry{segment.Index, segment.TimeIndex, segment.TxnIndex} {
		if e != nil {
			files = append(files, e.Path)
		}
	}
	env := s.partition.env
	// recovered means that the failing check has no effect of its own. The broker is already running (live), or
	// it recovers the segment anyway, as it does with the newest one after an unclean shutdown, or the directory
	// ends in -delete or -stray (SetAside) and is never served.
	isNewest := s.next < 0
	recovered := env.live || isNewest && !env.closedCleanly || env.marker.SetAside()
	for _, f := range s.partition.report.findings {
		fails := slices.Contains(s.failingIndexes, f.File)
		padding := f.Code == finding.IndexPreallocated || f.Code == finding.TimeIndexPreallocated
		// Preallocated zeros only matter if they make this index fail in a segment that isn't recovered anyway.
		// Other findings only matter if they are errors.
		harmless := padding && (recovered || !fails) || !padding && f.Severity < finding.Error
		// Releases before 0.9 don't rebuild a failing index. Before 0.8.1, an index of a wrong size stops the
		// broker even in a segment that it would recover.
		preventsStartup := r.before(0, 9) && (!recovered || f.Code == finding.IndexSize && r.before(0, 8, 1))
		if harmless || !slices.Contains(files, f.File) {
			continue
		}
		f.Detail.AtStartup = "" // this release never uses the wrong entry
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
