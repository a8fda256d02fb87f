package index

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Drawn chooses the segment that --html shows, and returns how many there were to choose from. For
// a file, that is its own segment. For a partition, it is the largest segment that has one of the
// faults, or the largest of all if none has.
func Drawn(s *store.Store, t *logdir.Target, faults []finding.Finding) (segment logdir.Segment, candidates int, err error) {
	var segments []logdir.Segment
	switch {
	case t.LogDir != nil:
		return segment, 0, fmt.Errorf("%s is a log dir, but --html draws one segment: name a partition directory or a .log", t.Path)
	case t.File != nil:
		segments = []logdir.Segment{t.File.Segment()}
	default:
		segments = slices.Clone(s.Filter().Segments(t.Partition.Segments))
	}
	segments = slices.DeleteFunc(segments, func(s logdir.Segment) bool { return s.Log == nil })
	if len(segments) == 0 {
		return segment, 0, fmt.Errorf("%s: --html needs a .log", t.Path)
	}
	faulty := func(s logdir.Segment) bool { return len(FaultsOf(s, faults)) > 0 }
	segment = slices.MaxFunc(segments, func(a, b logdir.Segment) int {
		return cmp.Or(order.TrueFirst(faulty(b), faulty(a)), cmp.Compare(a.Log.Size, b.Log.Size))
	})
	return segment, len(segments), nil
}

// IntervalOf returns the index.interval.bytes that rebuild-index would use for a partition or a file.
func IntervalOf(s *store.Store, t *logdir.Target) int64 {
	return s.Config(t.Listing()).IndexInterval.Value
}

// HasIndex reports whether a partition has any index.
func HasIndex(p *logdir.Partition) bool { return hasIndex(p.Segments) }

func hasIndex(segments []logdir.Segment) bool {
	return slices.ContainsFunc(segments, func(s logdir.Segment) bool { return len(s.Indexes()) > 0 })
}

// FaultsOf returns the warnings and errors about the files of a segment.
func FaultsOf(segment logdir.Segment, findings []finding.Finding) []finding.Finding {
	files := segment.Files()
	return slices.DeleteFunc(slices.Clone(findings), func(f finding.Finding) bool {
		ofSegment := slices.ContainsFunc(files, func(e *logdir.Entry) bool { return filepath.Clean(e.Path) == filepath.Clean(f.File) })
		return !ofSegment || f.Severity == finding.Info
	})
}

// Files is a segment that is open to be drawn.
type Files struct {
	Log     *logdir.Entry
	Size    int64
	Headers iter.Seq2[*recordbatch.Batch, error] // as recordbatch.Scanner.Headers
	Index   *indexfile.OffsetReader              // nil if there is none
}

// WithFiles calls use with the log and the .index of a segment. If the index can't be opened, it
// calls use without an index, and then returns the error.
func WithFiles(s logdir.Segment, use func(*Files) error) error {
	if !s.Log.ParsedName.HasOffset {
		return fmt.Errorf("%s: --html needs a .log named by its base offset", s.Log.Path)
	}
	log, size, err := s.Log.Open()
	if err != nil {
		return err
	}
	defer log.Close()
	files := &Files{Log: s.Log, Size: size, Headers: recordbatch.NewScanner(log, size, recordbatch.Options{File: s.Log.Path, Base: s.BaseOffset}).Headers()}
	if s.Index == nil {
		return use(files)
	}
	f, size, err := s.Index.Open()
	if err == nil {
		defer f.Close()
		files.Index = indexfile.NewOffsetReader(f, size, s.BaseOffset)
		files.Index.File = s.Index.Path
	}
	return errors.Join(err, use(files))
}
