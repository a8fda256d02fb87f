// Package index answers the index command: the entries of index files with the
// verdict of the log on each, and the indexes that other settings would give.
package index

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/recordbatch"
)

// visit calls read for each chosen partition of a store with its chosen segments, and
// for each named file with its segment. It stops when read or failed returns false.
func visit(ctx context.Context, s *store.Store, read func(*logdir.Target, *logdir.View, []logdir.Segment) bool, failed func(error) bool) {
	view := func(t *logdir.Target, p *logdir.Partition, unlisted error) bool {
		more := true
		err := p.View(ctx, func(v *logdir.View) error {
			if t.File != nil {
				more = read(t, v, []logdir.Segment{v.SegmentOf(t.File).In(v.Partition)})
				return nil
			}
			more = read(t, v, s.Filter().Segments(v.Loaded().Segments))
			return v.Unread()
		})
		err = cmp.Or(unlisted, err)
		return more && ctx.Err() == nil && (err == nil || failed(err))
	}
	for _, t := range s.Targets() {
		switch {
		case t.File != nil && !view(t, t.File.Partition(), nil), t.Partition != nil && !view(t, t.Partition, nil):
			return
		case t.Dir != nil:
			for _, ref := range s.Filter().Select(t.Dir.Partitions) {
				if p, err := ref.Open(); !view(t, p, err) {
					return
				}
			}
		}
	}
}

// filesOf returns the indexes of a segment, in the order of the output.
func filesOf(s *logdir.Segment) []*logdir.Entry {
	return slices.DeleteFunc([]*logdir.Entry{s.Index, s.TimeIndex, s.TxnIndex}, func(e *logdir.Entry) bool { return e == nil })
}

// indexed returns the segments with the indexes that a target means.
func indexed(t *logdir.Target, segments []logdir.Segment) ([]logdir.Segment, error) {
	segments = slices.DeleteFunc(slices.Clone(segments), func(s logdir.Segment) bool { return len(filesOf(&s)) == 0 })
	switch {
	case t.File != nil && t.File.File.Kind.IsIndex():
		return []logdir.Segment{segments[0].Only(t.File.File.Kind)}, nil
	case t.File != nil && t.File.File.Kind != logdir.KindLog:
		return nil, fmt.Errorf("%s: not an .index, .timeindex or .txnindex", t.Path)
	case len(segments) > 0 || t.Dir != nil:
		return segments, nil
	case t.File != nil:
		return nil, fmt.Errorf("%s: no index beside it", t.Path)
	}
	return nil, fmt.Errorf("%s: no index in it", t.Path)
}

// Largest returns the segment of a file, or the largest of a partition, and among how
// many it was chosen.
func Largest(t *logdir.Target) (segment logdir.Segment, of int, err error) {
	switch {
	case t.Dir != nil:
		return segment, 0, fmt.Errorf("%s: is a log directory; --html needs a partition or a .log of it", t.Path)
	case t.File != nil:
		segment, of = t.File.Partition().SegmentOf(t.File), 1
	default:
		logs := t.Partition.Logs()
		if of = len(logs); of > 0 {
			segment = t.Partition.SegmentOf(new(slices.MaxFunc(logs, func(a, b logdir.Entry) int { return cmp.Compare(a.Size, b.Size) })))
		}
	}
	if segment.Log == nil {
		return segment, 0, fmt.Errorf("%s: --html needs a .log", t.Path)
	}
	return segment, of, nil
}

// Files is a segment that is open to be drawn.
type Files struct {
	Log     *logdir.Entry
	Size    int64
	Headers iter.Seq2[*recordbatch.Batch, error] // as recordbatch.Scanner.Headers
	Index   *indexfile.OffsetReader              // nil if there is none
}

// WithFiles calls use with the log and the .index of a segment. If only the index can't
// be opened, use gets none, and that is the error.
func WithFiles(s logdir.Segment, use func(*Files) error) error {
	if !s.Log.File.HasOffset {
		return fmt.Errorf("%s: a page needs a .log named by its base offset", s.Log.Path)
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
