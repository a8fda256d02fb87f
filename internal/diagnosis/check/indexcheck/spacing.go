package indexcheck

import (
	"io"
	"math/bits"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// A rebuilt index only equals the original if it uses the same index.interval.bytes, which the
// segment's files don't record. This file estimates that setting from the distances, in bytes of
// the log, between the entries of intact indexes.
//
// A broker adds an entry once more than the interval has been appended since the last one. So if two entries
// are 4200 bytes apart, and the batch just before the second has 300 bytes, the interval is from 3900 to 4199.

// Spacing is the range of values of index.interval.bytes that fit the entries of an index. High is
// negative if nothing is known.
type Spacing struct{ Low, High int64 }

// NoSpacing says nothing about the interval.
var NoSpacing = Spacing{High: -1}

// With narrows the range by the range of another index of the topic. A broker restart can lengthen the distance
// between two entries, which raises Low too far. So other.Low is ignored if it is above other.High.
func (s Spacing) With(other Spacing) Spacing {
	if other.Low <= other.High {
		s.Low = max(s.Low, other.Low)
	}
	if s.High < 0 || 0 <= other.High && other.High < s.High {
		s.High = other.High
	}
	return s
}

// Suggest returns one interval: the usual one, which the caller would otherwise assume, if it fits; else a power of
// two; else the largest value that fits. If Low is above High, restarts have raised it, so it doesn't rule out the
// usual interval. For the usual interval 4096:
//
//	3900 to 4199 gives 4096, 900 to 1100 gives 1024, and 900 to 1000 gives 1000
func (s Spacing) Suggest(usual int64) (int64, bool) {
	switch {
	case s.High < 0:
		return 0, false
	case s.High >= usual && (s.Low <= usual || s.Low > s.High):
		return usual, true
	case s.High > 0:
		if power := int64(1) << (bits.Len64(uint64(s.High)) - 1); power >= s.Low {
			return power, true
		}
	}
	return s.High, true
}

// The part of a segment that sample reads.
const (
	sampledEntries  = 128
	sampledLogBytes = 16 << 20
)

// fewestEntries is how many correct entries an index needs for its lower bound to count, because a few long
// distances may all come from restarts.
const fewestEntries = 4

// sample returns the first entries of an .index, if each of them indexes a single batch of the log, and else nil.
// Appends of several batches, as by a follower or the cleaner, hide the interval.
func sample(index io.ReaderAt, indexSize int64, log io.ReaderAt, logSize, base int64) *Offsets {
	x, err := NewOffsets(indexfile.NewOffsetReader(index, min(indexSize, sampledEntries*indexfile.OffsetEntrySize), base))
	if err != nil {
		return nil
	}
	for b, err := range recordbatch.Headers(log, min(logSize, sampledLogBytes), 0) {
		// Stop at damage, or once every sampled entry has been compared with the log.
		if _, more := x.nextSlot(); err != nil || !more {
			break
		}
		batch := Batch{Position: b.Position, End: b.EndPosition(), FirstOffset: b.Offset, LastOffset: b.LastOffset()}
		// The header of a compressed v0 or v1 message lacks its first offset, so assume that it continues the previous
		// batch.
		if b.IsLegacy() {
			batch.FirstOffset, batch.AllowsAnyOffset = base+int64(x.last)+1, true
		}
		x.Batch(&batch)
	}
	if slices.ContainsFunc(x.states, func(s state) bool { return s.wrong() || s == rightLater }) {
		return nil
	}
	return x
}

// mostSampled is how many of the newest segments are sampled.
const mostSampled = 8

// IntervalOf returns the interval that the intact indexes of a partition suggest, which is the usual one if that fits
// them. It returns false if they show nothing.
func IntervalOf(p *logdir.Partition, usual int64) (int64, bool) {
	// longer counts the distances that are too long for the usual interval, and fitting all others.
	all, fitting, longer := NoSpacing, 0, 0
	for _, segment := range p.Segments[max(0, len(p.Segments)-mostSampled):] {
		x := sampleOf(segment)
		if x == nil {
			continue
		}
		// x.steps yields a range for each two neighbouring entries, and Interval is their intersection.
		low, high := x.Interval()
		if x.Count().Right < fewestEntries {
			low = 0
		}
		all = all.With(Spacing{low, high})
		for step := range x.steps {
			if step.Low > usual {
				longer++
			} else {
				fitting++
			}
		}
	}
	// No distance is too short for the usual interval, and restarts explain the few long ones.
	if all.High >= usual && longer <= fitting {
		return usual, true
	}
	return all.Suggest(usual)
}

// sampleOf ignores files that can't be read: a suggestion is only a hint.
func sampleOf(segment logdir.Segment) *Offsets {
	if segment.Log == nil || segment.Index == nil {
		return nil
	}
	index, indexSize, err := segment.Index.Open()
	if err != nil {
		return nil
	}
	defer index.Close()
	log, logSize, err := segment.Log.Open()
	if err != nil {
		return nil
	}
	defer log.Close()
	return sample(index, indexSize, log, logSize, segment.BaseOffset)
}
