package logdir

import (
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/recordbatch"
)

// maxSampledEntries is how many entries of each index are used to infer the base offset.
const maxSampledEntries = 16

// inferBase returns the base offset of a renamed segment whose file names don't show it. Usually
// that is first, the offset of its first batch. After a compaction it is lower, and only the
// indexes show it: if the entry with the relative offset 30 leads to a batch that ends at 480, the
// base is 450.
//
// A lower base is used if all entries of the .index agree on it, and the indexes together give it
// more votes than first. So is a higher one that closes the gap after the first batch, whose offset is then too low.
func inferBase(first int64, s *Segment) int64 {
	if s.Index == nil && s.TimeIndex == nil {
		return first
	}
	log, size, err := s.Log.Open()
	if err != nil {
		return first // the error is reported when the log is read
	}
	defer log.Close()
	byPosition := basesByPosition(log, size, s.Index)
	byTime := basesByTime(log, size, s.TimeIndex)
	votes := map[int64]int{}
	for _, base := range byPosition {
		votes[base]++
	}
	if len(votes) > 1 {
		return first
	}
	for _, base := range byTime {
		votes[base]++
	}
	best := first
	withoutGap := first + gapAfterFirstBatch(log, size)
	for _, base := range append(byPosition, byTime...) {
		isPossible := 0 <= base && (base < first || base == withoutGap)
		if isPossible && votes[base] > votes[best] {
			best = base
		}
	}
	return best
}

// gapAfterFirstBatch returns how many offsets the headers skip between the first two batches.
func gapAfterFirstBatch(log io.ReaderAt, size int64) int64 {
	var next int64
	for b, err := range recordbatch.Headers(log, size, 0) {
		if err != nil || b.IsLegacy() { // such a header has the last offset, so it seems to follow a gap
			break
		}
		if b.Position > 0 {
			return max(0, b.Offset-next)
		}
		next = b.LastOffset() + 1
	}
	return 0
}

// basesByPosition returns the base offset that each of the first entries of an .index implies.
func basesByPosition(log io.ReaderAt, logSize int64, index *Entry) (bases []int64) {
	if index == nil {
		return nil
	}
	f, size, err := index.Open()
	if err != nil {
		return nil
	}
	defer f.Close()
	entries := indexfile.NewOffsetReader(f, size, 0) // only the relative offsets are used
	for e, err := range entries.EntriesBetween(0, min(entries.Slots(), maxSampledEntries)) {
		if err != nil || e.Position <= 0 || int64(e.Position) >= logSize {
			break
		}
		if b := HeaderIn(log, logSize, int64(e.Position)); b != nil {
			bases = append(bases, b.LastOffset()-int64(e.RelativeOffset))
		}
	}
	return bases
}

// basesByTime is like basesByPosition, for a .timeindex. Its entries have no position, so each is matched with the
// first batch that has its timestamp, within the first sniff.HeadSize bytes.
func basesByTime(log io.ReaderAt, logSize int64, index *Entry) (bases []int64) {
	if index == nil {
		return nil
	}
	f, size, err := index.Open()
	if err != nil {
		return nil
	}
	defer f.Close()
	relative := map[int64]int32{} // by timestamp
	entries := indexfile.NewTimeReader(f, size, 0)
	for e, err := range entries.EntriesBetween(0, min(entries.Slots(), maxSampledEntries)) {
		if err != nil {
			break
		}
		relative[e.Timestamp] = e.RelativeOffset
	}
	for b, err := range recordbatch.Headers(log, logSize, 0) {
		if err != nil || b.Position > sniff.HeadSize || len(relative) == 0 {
			break
		}
		if offset, ok := relative[b.MaxTimestamp]; ok {
			bases = append(bases, b.LastOffset()-int64(offset))
			delete(relative, b.MaxTimestamp)
		}
	}
	return bases
}
