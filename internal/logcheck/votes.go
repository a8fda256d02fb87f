package logcheck

import (
	"io"
	"sort"
	"sync"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
)

// This file has what the other files of a partition say about the offsets of a log.

// Index returns the entries of a segment's .index. Only a fault makes it necessary to read them.
type Index func() logdir.Parsed[[]indexfile.OffsetEntry]

// Index returns an Index that reads the file at its first call.
func (s Segment) Index() Index { return sync.OnceValue(s.readIndex) }

// readIndex returns the entries of the segment's .index, as far as they rise.
func (s *Segment) readIndex() logdir.Parsed[[]indexfile.OffsetEntry] {
	const mostEntries = 10 << 20 / indexfile.OffsetEntrySize // as many as segment.index.bytes allows by default
	var file *logdir.Entry
	if s.Partition != nil {
		if i, found := s.Partition.FindSegment(s.Base); found {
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
	if i := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset >= offset }); i < len(p.Segments) && p.Segments[i].BaseOffset == offset {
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

// recordedEnd returns the log end offset that the broker wrote down at its last clean shutdown, or −1. That is the
// recovery point, or the offset of the newest producer snapshot.
func (s *Segment) recordedEnd() int64 {
	p := s.Partition
	if p == nil {
		return unknown
	}
	end := int64(unknown)
	if point, known := situation.Of(p).ClosedEnd(); known {
		end = point
	}
	if n := len(p.Snapshots); n > 0 {
		end = max(end, p.Snapshots[n-1].ParsedName.BaseOffset)
	}
	return end
}
