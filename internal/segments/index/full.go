package index

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/segments/index/simulate"
)

// A broker rolls a segment as soon as one of its indexes reaches segment.index.bytes, and doesn't log that reason by
// default. This file recognises such an index.

// causedRoll reports whether the broker has closed the segment of an index because that index was full. An index with more
// entries than the setting allows was written under another value, and so shows nothing.
func (r *Report) causedRoll(p *logdir.Partition) bool {
	if r.Checker == nil || r.Kind == indexfile.Txn || r.HasGarbage() {
		return false
	}
	base := r.File.ParsedName.BaseOffset
	if isClosed := p.NextBaseOffset(base) >= 0; !isClosed {
		return false
	}
	entries := int64(r.Layout.Entries)
	full := simulate.EntriesWhenFull(r.Kind, r.MaxIndexSize.Value)
	if r.Kind == indexfile.Offset {
		return entries == full
	}
	// Any roll may add one more entry to a .timeindex, which doesn't count.
	return entries == full+1 || entries == full && !r.mayEndWithEntryOfRoll(p.SegmentOf(r.File).Index)
}

// mayEndWithEntryOfRoll reports whether the last entry of a .timeindex may have been added by the roll. A broker adds all
// other entries together with one of the .index, so only that entry can have a higher offset than the .index has.
func (r *Report) mayEndWithEntryOfRoll(offsetIndex *logdir.Entry) bool {
	if offsetIndex == nil {
		return true
	}
	timeFile, timeSize, err := r.File.Open()
	if err != nil {
		return true // the check of the index reports that
	}
	defer timeFile.Close()
	offsetFile, offsetSize, err := offsetIndex.Open()
	if err != nil {
		return true
	}
	defer offsetFile.Close()
	base := r.File.ParsedName.BaseOffset
	lastTime, timeErr := indexfile.NewTimeReader(timeFile, timeSize, base).Entry(r.Layout.Entries - 1)
	offsets := indexfile.NewOffsetReader(offsetFile, offsetSize, base)
	lastOffset, offsetErr := offsets.Entry(offsets.Slots() - 1)
	return timeErr != nil || offsetErr != nil || lastTime.Offset > lastOffset.Offset
}
