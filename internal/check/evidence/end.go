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

// To find missing offsets, kafsck needs the last offset of every segment. This file gets it cheaply,
// by using the .index to skip to the last batches of the .log.

// End describes the end of a log.
type End struct {
	// NextOffset is the offset after the last complete batch in the file, intact or
	// damaged, or the segment's base offset if there is none.
	NextOffset int64
	// Position is the first byte after that batch.
	Position int64
	// Producers means that the first batch, or one of the last ones, has a producer id. Only then does it matter
	// if the partition has no producer snapshot.
	Producers bool
	// Damage has the damaged and the misplaced batches near the end of the log.
	Damage []*finding.Finding

	// oldFormat means that the first batch, or one of the last ones, is a message of format v0 or v1.
	oldFormat bool
	// emptyPlaceholder means that the last batch is one without records that kafsck repair wrote to mark lost
	// offsets. In __transaction_state, such a batch can make a coordinator before Kafka 4.0 hang.
	emptyPlaceholder bool
	// dated means that one of the last batches has a timestamp.
	dated bool
	// onlyUndatedPlaceholders means that every batch of the log is a placeholder without a timestamp.
	onlyUndatedPlaceholders bool
}

// readEnd reads the end of a log: from the batch that the last matching entry
// of its index points to. If no entry matches, it reads all headers.
func readEnd(s *logdir.Segment) (End, error) {
	end := End{NextOffset: s.BaseOffset}
	log, size, err := s.Log.Open()
	if err != nil {
		return end, err
	}
	defer log.Close()
	from := lastIndexed(s, log, size)
	first, hasFirst := headerAt(log, size, 0)
	end.oldFormat = hasFirst && first.IsLegacy()
	end.onlyUndatedPlaceholders = hasFirst && from == 0 // until See meets another batch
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
			return end, err
		}
		if f := step.Finding; f != nil && from > 0 && f.Position == from {
			// The fault is exactly where the index entry points, so the entry may be wrong, not the log. Read the
			// log again without the index.
			s := *s
			s.Index = nil
			return readEnd(&s)
		}
		if step.Finding != nil && !step.InPlace() {
			end.Damage = append(end.Damage, step.Finding)
		}
		end.See(step)
	}
	if !end.Producers && hasFirst && first.ProducerID >= 0 {
		end.Producers = isIntact(log, size, &first)
	}
	return end, nil
}

// isIntact reports whether the batch of a header has a right checksum.
func isIntact(log io.ReaderAt, size int64, header *recordbatch.Batch) bool {
	options := recordbatch.Options{From: header.Position, To: header.EndPosition()}
	for _, err := range recordbatch.NewScanner(log, size, options).Batches() {
		return err == nil
	}
	return false
}

// See moves the end past the next step of the log. A damaged or misplaced batch counts with the offsets that it must
// have had: its records existed, although they can't be read.
func (e *End) See(step *logcheck.Step) {
	b := step.Batch
	if b == nil {
		return
	}
	last := b.LastOffset()
	if !step.InPlace() {
		f := step.Finding
		if f == nil || f.LastOffset < 0 || f.EndPosition != b.EndPosition() {
			return
		}
		// The finding's offsets reach up to the next segment, and may so include a segment that is gone.
		believable := step.Damaged && last >= f.Offset && int64(b.Count) <= int64(b.LastOffsetDelta)+1
		if !believable || last > f.LastOffset {
			last = f.LastOffset
		}
	}
	e.NextOffset, e.Position = max(e.NextOffset, last+1), b.EndPosition()
	e.emptyPlaceholder = !step.Damaged && logcheck.IsEmptyPlaceholder(b)
	e.dated = e.dated || b.MaxTimestamp > 0
	e.onlyUndatedPlaceholders = e.onlyUndatedPlaceholders && !e.dated && step.InPlace() && logcheck.IsPlaceholder(b)
	if !step.Damaged && b.ProducerID >= 0 {
		e.Producers = true
	}
	e.oldFormat = e.oldFormat || b.IsLegacy()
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
