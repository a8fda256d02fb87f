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

// loadsIndexes reports whether the release checks indexes when it loads them.
func (r *release) loadsIndexes() bool { return r.before(2, 3) }

// loadOffsets applies the release's load-time check to an .index.
func (r *release) loadOffsets(s *segmentCheck, x *indexfile.OffsetReader) {
	if !r.loadsIndexes() {
		return
	}
	failed := failsLoad(x.KafkaSanity(x.File))
	if n := x.Slots(); n > 0 && r.before(2) {
		// The entry must be larger than the base offset, so one zero slot at
		// the end fails the check.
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
	// After an unclean shutdown the newest segment is always recovered. Partitions
	// that are being deleted don't matter.
	isNewest := s.next < 0
	recovered := env.live || isNewest && !env.closedCleanly || env.marker.SetAside()
	for _, f := range s.partition.report.findings {
		fails := slices.Contains(s.failingIndexes, f.File)
		padding := f.Code == finding.IndexPreallocated || f.Code == finding.TimeIndexPreallocated
		harmless := padding && (recovered || !fails) || !padding && f.Severity < finding.Error
		preventsStartup := r.before(0, 9) && (!recovered || f.Code == finding.IndexSize && r.before(0, 8, 1))
		switch {
		case !slices.Contains(files, f.File), harmless:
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
