package foreign

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Binary pieces of records can look like any number, so the entries of an index are compared with the extent of their
// segment. Some of those pieces fit by chance, so one entry that can't belong to the segment discredits the whole file.

type sharingKey struct{}

// ForSharing returns a context in which the findings about such an index have no numbers from its entries.
func ForSharing(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharingKey{}, true)
}

// IsForSharing reports whether the context comes from ForSharing.
func IsForSharing(ctx context.Context) bool { return ctx.Value(sharingKey{}) != nil }

// A log may have lost its end, and may grow while it is read. So an entry past the end still belongs to the segment if it
// continues the log, or the entry before it, in a step of at most this size.
const (
	mostOffsetsInStep = 1 << 16
	mostBytesInStep   = 1 << 21
)

// Extent follows the entries of one index in the order of the file.
type Extent struct {
	base     int64
	next     int64 // the base offset of the next segment, or −1
	offset   int64 // the largest relative offset that the segment is known to reach
	position int64 // the same for positions
}

// NewExtent returns the extent of a segment. logSize is negative without a log, and next without a later segment.
func NewExtent(base, next, logSize int64) *Extent {
	size := max(logSize, 0)
	return &Extent{base: max(base, 0), next: next, offset: size, position: size} // a record takes at least about a byte
}

// reaches reports whether the segment can have a relative offset.
func (x *Extent) reaches(offset int64) bool {
	if x.next >= 0 {
		return offset >= 0 && offset < x.next-x.base
	}
	isNear := offset >= 0 && offset <= x.offset+mostOffsetsInStep
	x.offset = max(x.offset, offset)
	return isNear
}

// ExcludesOffsetEntry reports whether the next entry of an .index can't belong to the segment.
func (x *Extent) ExcludesOffsetEntry(e indexfile.OffsetEntry) bool {
	position := int64(e.Position)
	isNear := position >= 0 && position <= x.position+mostBytesInStep
	x.position = max(x.position, position)
	// A large segment has real numbers of that size, so an entry only counts as text if both are that large.
	looksLikeText := e.RelativeOffset >= smallestTextAsInt32 && e.Position >= smallestTextAsInt32
	return !isNear || looksLikeText || !x.reaches(int64(e.RelativeOffset))
}

// ExcludesTimeEntry reports whether the next entry of a .timeindex can't belong to the segment.
func (x *Extent) ExcludesTimeEntry(e indexfile.TimeEntry) bool {
	return spelled.Int32(e.RelativeOffset) || !plausibleInIndex(e.Timestamp) || !x.reaches(int64(e.RelativeOffset))
}

// ExcludesTxnEntry reports whether the next entry of a .txnindex can't belong to the segment.
func (x *Extent) ExcludesTxnEntry(e indexfile.TxnEntry) bool {
	// A transaction may begin in an earlier segment, and the last stable offset may directly follow the marker.
	isNotLater := func(offset int64) bool { return offset >= -1 && (offset <= x.base || x.reaches(offset-1-x.base)) }
	return e.Version != indexfile.TxnVersion || !plausibleInIndex(e.ProducerID) ||
		!isNotLater(e.LastOffset) || !isNotLater(e.FirstOffset) || !isNotLater(e.LastStableOffset)
}

// InIndex reports whether an index has an entry that can't belong to its segment. r has the content of the file.
func InIndex(index *logdir.Entry, r io.ReaderAt, size int64) (bool, error) {
	base, next, logSize := max(index.ParsedName.BaseOffset, 0), int64(-1), int64(-1)
	if log := index.Segment().Log; log != nil {
		logSize = log.Size
	}
	// A file with a suffix such as .swap may cover several of the present segments.
	if name := &index.ParsedName; name.HasOffset && name.Suffix == logdir.NoSuffix {
		next = nextBase(index.Partition(), base)
	}
	x := NewExtent(base, next, logSize)
	switch index.ParsedName.Kind {
	case logdir.KindOffsetIndex:
		return hasEntry(&indexfile.NewOffsetReader(r, size, base).Reader, x.ExcludesOffsetEntry)
	case logdir.KindTimeIndex:
		return hasEntry(&indexfile.NewTimeReader(r, size, base).Reader, x.ExcludesTimeEntry)
	}
	return hasEntry(&indexfile.NewTxnReader(r, size, base).Reader, x.ExcludesTxnEntry)
}

// nextBase returns the base offset of the first log after base, or −1.
func nextBase(p *logdir.Partition, base int64) int64 {
	later, _ := p.FindSegment(base + 1)
	for _, s := range p.Segments[later:] {
		if s.Log != nil {
			return s.BaseOffset
		}
	}
	return -1
}

func hasEntry[E any](r *indexfile.Reader[E], matches func(E) bool) (bool, error) {
	layout, err := r.Layout()
	if err != nil {
		return false, err
	}
	for e, err := range r.EntriesBetween(0, layout.Entries) {
		if err != nil || matches(e) {
			return err == nil, err
		}
	}
	return false, nil
}
