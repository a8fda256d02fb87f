package logdir

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// Compaction renames a new segment from .cleaned to .swap before it deletes the segments that the
// new one replaces. After a crash at that point, some records may exist only in the .swap file.
// This file works out which segments the broker will have after startup, without changing any file.

// completeSwaps returns the .swap files that the broker's next startup puts in place, by offset. A
// .swap file is incomplete if there is a .cleaned file with the same or a lower offset
// (LogLoader.removeTempFilesAndCollectSwapFiles).
func (p *Partition) completeSwaps() []Entry {
	var swaps []Entry
	firstCleaned := int64(math.MaxInt64)
	for _, e := range p.Leftovers {
		switch n := &e.ParsedName; {
		case !n.HasOffset:
		case n.Suffix == Cleaned:
			firstCleaned = min(firstCleaned, n.BaseOffset)
		case n.Suffix == Swap && (n.Kind == KindLog || n.Kind.IsIndex()):
			swaps = append(swaps, e)
		}
	}
	swaps = slices.DeleteFunc(swaps, func(e Entry) bool { return e.ParsedName.BaseOffset >= firstCleaned })
	slices.SortFunc(swaps, byOffset)
	return swaps
}

// Swapped returns the logs that replace others at the broker's next startup, by offset.
func (p *Partition) Swapped() []Entry {
	return slices.DeleteFunc(p.completeSwaps(), func(e Entry) bool { return e.ParsedName.Kind != KindLog })
}

// AfterSwaps returns the partition as the broker's next startup will leave it (LogLoader.load):
// complete .swap files are in its segments, and the segments and snapshots that they cover are not.
// Leftovers, the list of files with a suffix such as .swap or .cleaned, stays unchanged.
func (p *Partition) AfterSwaps() *Partition {
	swaps := p.completeSwaps()
	if len(swaps) == 0 {
		return p
	}
	after := *p
	after.Segments, after.Snapshots = slices.Clone(p.Segments), slices.Clone(p.Snapshots)
	for _, log := range p.Swapped() {
		base, end := log.ParsedName.BaseOffset, endOffset(&log)
		covered := func(offset int64) bool { return base <= offset && offset < end }
		// Even an empty .swap file replaces the segment with its own base offset.
		after.Segments = slices.DeleteFunc(after.Segments, func(s Segment) bool { return s.BaseOffset == base || covered(s.BaseOffset) })
		after.Snapshots = slices.DeleteFunc(after.Snapshots, func(e Entry) bool { return covered(e.ParsedName.BaseOffset) })
	}
	for i := range swaps {
		base := swaps[i].ParsedName.BaseOffset
		at, found := after.FindSegment(base)
		if !found {
			after.Segments = slices.Insert(after.Segments, at, Segment{BaseOffset: base})
		}
		*after.Segments[at].File(swaps[i].ParsedName.Kind) = &swaps[i]
	}
	after.attachSnapshots() // link each segment to the producer snapshot at its base offset
	return &after
}

// WithoutSnapshots returns the partition as it would be without some of its producer snapshots.
func (p *Partition) WithoutSnapshots(isLeftOut func(Entry) bool) *Partition {
	without := *p
	without.Segments = slices.Clone(p.Segments)
	without.Snapshots = slices.DeleteFunc(slices.Clone(p.Snapshots), isLeftOut)
	without.attachSnapshots()
	return &without
}

// endOffset returns the offset after the last intact batch of a log. It ignores errors, which are
// reported when the log is read.
func endOffset(log *Entry) (end int64) {
	f, size, err := log.Open()
	if err != nil {
		return 0
	}
	defer f.Close()
	if known := f.endOffset.Load(); known != 0 { // cached, because readers of the partition share f
		return known
	}
	for b, err := range recordbatch.NewScanner(f, size, recordbatch.Options{Base: log.ParsedName.BaseOffset}).Headers() {
		if err == nil {
			end = b.LastOffset() + 1
		}
	}
	f.endOffset.Store(end)
	return end
}
