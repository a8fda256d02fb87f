package logcheck

import (
	"io"
	"slices"
	"sort"
	"sync"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file has what the other files of a partition say about the offsets of a log.

// Index returns the entries of a segment's .index. Only a fault makes it necessary to read them.
type Index func() logdir.Parsed[[]indexfile.OffsetEntry]

// Index returns an Index that reads the file at its first call.
func (s Segment) Index() Index { return sync.OnceValue(s.readIndex) }

// entriesFrom returns the entries from a position of the log on.
func (index Index) entriesFrom(position int64) []indexfile.OffsetEntry {
	entries := index().Value
	first := sort.Search(len(entries), func(i int) bool { return int64(entries[i].Position) >= position })
	return entries[first:]
}

// indexVote is an entry of the .index that doesn't fit its batch. An entry that fits proves nothing, because the index
// may have been rebuilt from the wrong offsets.
type indexVote struct {
	file             int
	position, offset int64
}

// contradicts reports whether the entry points at a batch, or whether the batch comes earlier and goes past the entry's
// offset. v may be nil.
func (v *indexVote) contradicts(b *Batch) bool {
	if v == nil || b.File != v.file {
		return false
	}
	goesPastEntry := b.Position < v.position && b.Last > v.offset
	return b.Position == v.position || goesPastEntry
}

// indexVote returns the only index entry that doesn't fit the batches of a window, or nil. If there are more, the index
// may be the wrong file. If the entry has the offset of another batch, batches were moved, and their offsets are right.
func (w *Window) indexVote() (vote *indexVote) {
	if w.Index == nil || w.Batch == nil {
		return nil
	}
	batches := slices.Concat([]Batch{*w.Batch}, w.inFile())
	for _, entry := range w.Index.entriesFrom(w.Batch.Position) {
		position := int64(entry.Position)
		if position >= batches[len(batches)-1].End {
			break
		}
		i := slices.IndexFunc(batches, func(b Batch) bool { return b.Position == position })
		if i >= 0 && w.mayBeIndexedAs(entry.Offset, batches[i:]) {
			continue
		}
		isOfOtherBatch := entry.Offset <= w.Previous || slices.ContainsFunc(batches, func(b Batch) bool { return b.Last == entry.Offset })
		if i < 0 || isOfOtherBatch || vote != nil {
			return nil
		}
		vote = &indexVote{file: w.File, position: position, offset: entry.Offset}
	}
	return vote
}

// mayBeIndexedAs reports whether the index entry of the first batch can have an offset. An entry has the first or the last
// offset of its batch, or the last one of a later batch that was appended together with it.
func (w *Window) mayBeIndexedAs(offset int64, batches []Batch) bool {
	switch b := &batches[0]; {
	case b.Has(offset):
		return offset == b.First || offset == b.Last || b.hasSpareOffsets()
	case offset < b.First:
		return false
	case len(batches) == 1:
		return !w.Complete
	}
	return offset >= batches[1].First
}

// readIndex returns the entries of the segment's .index, as far as they rise.
func (s *Segment) readIndex() logdir.Parsed[[]indexfile.OffsetEntry] {
	const mostEntries = 10 << 20 / indexfile.OffsetEntrySize // as many as segment.index.bytes allows by default
	var file *logdir.Entry
	if s.Partition != nil {
		i, found := s.Partition.FindSegment(s.Base)
		if found && s.Partition.Segments[i].Log != nil && s.Partition.Segments[i].Log.Path == s.File {
			file = s.Partition.Segments[i].Index
		}
	}
	return logdir.Parse(file, func(r io.ReaderAt, size int64) (entries []indexfile.OffsetEntry, _ error) {
		var last indexfile.OffsetEntry
		for e, err := range indexfile.NewOffsetReader(r, size, s.Base).Entries() {
			if err != nil || e.Position <= last.Position || len(entries) == mostEntries {
				break
			}
			entries = append(entries, e)
			last = e
		}
		return entries, nil
	})
}

// BatchEndsAt reports whether the name of a segment or snapshot, or a checkpoint shows that a batch
// ended just before an offset. p may be nil.
func BatchEndsAt(p *logdir.Partition, offset int64) bool {
	if p == nil {
		return false
	}
	if _, isBase := p.FindSegment(offset); isBase {
		return true
	}
	for _, kind := range []logdir.Kind{logdir.KindHighWatermarks, logdir.KindRecoveryPoints} {
		if at, ok := p.Checkpointed(kind); ok && at == offset {
			return true
		}
	}
	e := SnapshotFrom(p, offset)
	return e != nil && e.ParsedName.BaseOffset == offset
}

// SnapshotFrom returns the first producer snapshot from an offset on, or nil.
func SnapshotFrom(p *logdir.Partition, offset int64) *logdir.Entry {
	if i := sort.Search(len(p.Snapshots), func(i int) bool { return p.Snapshots[i].ParsedName.BaseOffset >= offset }); i < len(p.Snapshots) {
		return &p.Snapshots[i]
	}
	return nil
}
