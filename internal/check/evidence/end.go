package evidence

import (
	"context"
	"errors"
	"io"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/check/indexcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// To find missing offsets, kafsck needs the last offset of every segment. If the caller hasn't read a log, this file
// gets that offset cheaply, by using the .index to skip to the last batches.

// endOf returns the outline of a log, which covers at least its last batches, and the faults among those.
func (a *stateBuilder) endOf(s *logdir.Segment) (logcheck.Outline, []*finding.Finding, error) {
	if outline, isKnown := a.known.Outlines[s.Log.Path]; isKnown {
		return outline, outline.Trailing, nil
	}
	return readEnd(s)
}

// readEnd reads a log from the batch that the last matching entry of its index points to. If no entry matches, it reads
// all headers. The first batch always counts for the message format and for the producers.
func readEnd(s *logdir.Segment) (end logcheck.Outline, faults []*finding.Finding, err error) {
	log, size, err := s.Log.Open()
	if err != nil {
		return logcheck.NewOutline(s.BaseOffset), nil, err
	}
	defer log.Close()
	from := lastIndexed(s, log, size)
	segment := logcheck.SegmentOf(s.Log, s.Log.Partition())
	segment.Base = s.BaseOffset
	onlyHeaders := from == 0 && size > smallLog
	walk := logcheck.NewWalk(context.Background(), logcheck.Log{
		Segment: segment, Reader: log, Size: size, From: from, SkipsWrappers: onlyHeaders,
	})
	steps := walk.Steps()
	if onlyHeaders {
		steps = walk.Headers()
	}
	for step, err := range steps {
		if err != nil {
			return *walk.Outline(), faults, err
		}
		if f := step.Finding; f != nil && from > 0 && f.Position == from {
			// The fault is exactly where the index entry points, so the entry may be wrong, not the log. Read the
			// log again without the index.
			s := *s
			s.Index = nil
			return readEnd(&s)
		}
		if step.Finding != nil && !step.InPlace() {
			faults = append(faults, step.Finding)
		}
	}
	end = *walk.Outline()
	if first, ok := headerAt(log, size, 0); ok {
		end.Legacy = end.Legacy || first.IsLegacy()
		if !end.Producers && first.ProducerID >= 0 {
			end.Producers = isIntact(log, size, &first)
		}
	}
	return end, faults, nil
}

// isIntact reports whether the batch of a header has a right checksum.
func isIntact(log io.ReaderAt, size int64, header *recordbatch.Batch) bool {
	options := recordbatch.Options{From: header.Position, To: header.EndPosition()}
	for _, err := range recordbatch.NewScanner(log, size, options).Batches() {
		return err == nil
	}
	return false
}

// smallLog is the size in bytes up to which a log without a matching index entry is read
// completely. In a larger log, only the headers are read.
const smallLog = 1 << 20

// lastIndexed returns the position of the batch that the last entry inside the log points to. If
// that doesn't match, it tries earlier entries, so that one bad page of the index doesn't force a
// read of the whole log. It returns 0 if none matches.
func lastIndexed(s *logdir.Segment, log io.ReaderAt, size int64) int64 {
	if s.Index == nil || s.Index.Size < indexfile.OffsetEntrySize {
		return 0
	}
	f, length, err := s.Index.Open()
	if err != nil {
		return 0 // reported by callers that need the index
	}
	defer f.Close()
	r := indexfile.NewOffsetReader(f, length, s.BaseOffset)
	// The first n entries point inside the log. Try the last of them, then those 2, 4, 8, … entries from the end.
	n := sort.Search(usedSlots(r), func(i int) bool {
		e, err := r.Entry(i)
		return err != nil || int64(e.Position) >= size
	})
	probe := indexcheck.Probe{Log: log, Size: size, Reach: smallLog}
	for back := 1; back <= n; back *= 2 {
		if e, err := r.Entry(n - back); err == nil && probe.OffsetFits(e) {
			return int64(e.Position)
		}
	}
	return 0
}

// usedSlots returns how many slots of an index come before the zeros at its
// end. It uses a binary search, because an index may have megabytes of zeros.
func usedSlots(r *indexfile.OffsetReader) int {
	return sort.Search(r.Slots(), func(i int) bool {
		e, err := r.Entry(i)
		return err != nil || e.RelativeOffset == 0 && e.Position == 0
	})
}

// headerAt reads the header of the batch at a position; ok is false if there is
// none.
func headerAt(log io.ReaderAt, size, position int64) (b recordbatch.Batch, ok bool) {
	var header [recordbatch.HeaderSize]byte
	n, err := log.ReadAt(header[:], position)
	if n <= recordbatch.MagicPosition || err != nil && !errors.Is(err, io.EOF) {
		return b, false
	}
	recordbatch.ParseHeader(&b, header[:n], position)
	return b, b.Magic >= 0 && b.Magic <= 2 && b.Size > recordbatch.LogOverhead && b.EndPosition() <= size
}
