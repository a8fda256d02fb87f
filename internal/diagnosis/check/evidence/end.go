package evidence

import (
	"context"
	"io"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// To find missing offsets, kafsck needs the last offset of every segment. If the caller hasn't read a log, this file
// gets that offset cheaply, by using the .index to skip to the last batches.

// endOf returns the map of a log, which covers at least its last batches.
func (a *stateBuilder) endOf(s *logdir.Segment) (logcheck.Map, error) {
	if log, isKnown := a.known.Maps[s.Log.Path]; isKnown {
		return log, nil
	}
	return readEnd(s)
}

// readEnd reads a log from the batch that the last matching entry of its index points to. If no entry matches, it reads
// all headers. The first batch always counts for the message format and for the producers.
func readEnd(s *logdir.Segment) (logcheck.Map, error) {
	f, size, err := s.Log.Open()
	if err != nil {
		return logcheck.NewMap(s.BaseOffset), err
	}
	defer f.Close()
	log := logcheck.Log{Segment: logcheck.SegmentOf(s.Log, s.Log.Partition()), Reader: f, Size: size, From: lastIndexed(s, f, size)}
	log.Base = s.BaseOffset
	end, err := readMap(log)
	// If a hole is exactly where the index entry points, the entry may be wrong, and not the log.
	beginsInHole := func() bool { return log.From > 0 && end.Holes != nil && end.Holes[0].Finding.Position == log.From }
	if beginsInHole() && size > smallLog { // as for a torn last batch, which an earlier entry can confirm
		log.From = lastIndexed(s, f, log.From)
		end, err = readMap(log)
	}
	if beginsInHole() {
		log.From = 0
		end, err = readMap(log)
	}
	if first := logdir.HeaderIn(f, size, 0); first != nil {
		end.Legacy = end.Legacy || first.IsLegacy()
		if !end.Producers && first.ProducerID >= 0 {
			end.Producers = logdir.IsIntact(f, size, first)
		}
	}
	return end, err
}

// readMap reads only the headers of a large log that must be read from its beginning.
func readMap(log logcheck.Log) (logcheck.Map, error) {
	log.SkipsWrappers = log.From == 0 && log.Size > smallLog
	walk := logcheck.NewWalk(context.Background(), log)
	if log.SkipsWrappers {
		return walk.Finish(walk.Headers())
	}
	return walk.Finish(walk.Steps())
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
