package indexcheck

import (
	"io"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// Screen is a cheap look at the indexes of a segment. It holds their sizes and
// their first and last entries against the log, in a few small reads. An index
// that fails needs the whole check: only that can tell a wrong entry from a
// damaged log. An index that can't be read fails too.
type Screen struct {
	Log     io.ReaderAt
	LogSize int64
	// Next is the base offset of the next segment, −1 if this is the newest.
	Next int64
	// Growing means that a broker is writing, or a recovery will rebuild the
	// indexes of the newest segment.
	Growing bool
	// The indexes; nil if there is no such file.
	Offsets *indexfile.OffsetReader
	Times   *indexfile.TimeReader
	Txns    *indexfile.TxnReader

	largest int64 // timestamp of the batches that were looked at
}

// screenReach is how many bytes of the log the screen walks to find the batch
// of an entry. It believes an entry whose batch is further away.
const screenReach = 1 << 20

// Passes reports whether nothing looks wrong.
func (s *Screen) Passes() bool {
	return (s.Offsets == nil || ends(s, &s.Offsets.Reader, s.offsetFits)) &&
		(s.Times == nil || ends(s, &s.Times.Reader, s.timeFits) && !s.timesCut()) &&
		(s.Txns == nil || ends(s, &s.Txns.Reader, s.txnFits))
}

// ends checks the size of an index, and its first and last entry.
func ends[E comparable](s *Screen, r *indexfile.Reader[E], fits func(E) bool) bool {
	if r.Remainder() != 0 || r.Slots() == 0 {
		return r.Remainder() == 0
	}
	if r.Kind() != indexfile.Txn {
		// An index in use may have any entries left over from a truncation.
		if zero, err := r.IsZero(r.Slots() - 1); zero || err != nil {
			return zero && s.Next < 0 && s.Growing
		}
	}
	for _, slot := range slices.Compact([]int{0, r.Slots() - 1}) {
		e, err := r.Entry(slot)
		if err != nil || !fits(e) {
			return false
		}
		if before, err := r.Entry(max(slot-1, 0)); slot > 0 && (err != nil || before == e) {
			return false
		}
	}
	return true
}

func (s *Screen) offsetFits(e indexfile.OffsetEntry) bool {
	return e.Position > 0 && e.RelativeOffset >= 0 && s.batchFits(int64(e.Position), e.Offset, func(b *recordbatch.Batch) bool {
		s.largest = max(s.largest, b.MaxTimestamp)
		wrapper := b.IsLegacy() && b.Codec() != recordbatch.CodecNone
		thinned := !b.IsLegacy() && b.Count <= b.LastOffsetDelta
		return wrapper || (&Batch{First: b.Offset, Last: b.LastOffset(), Loose: thinned}).names(e.Offset)
	})
}

// timesCut reports whether the .timeindex ends too early. A broker adds entries to it and
// to the .index together, and a last one when it closes the segment.
func (s *Screen) timesCut() bool {
	last, err := s.Times.Entry(s.Times.Slots() - 1)
	if err != nil || last.Timestamp <= 0 {
		return false
	}
	if s.Next >= 0 || !s.Growing {
		from := s.positionBefore(math.MaxInt64)
		for b, err := range recordbatch.Headers(s.Log, s.LogSize, from) {
			if err != nil || b.Position-from > screenReach {
				break
			}
			s.largest = max(s.largest, b.MaxTimestamp)
		}
	}
	return last.Timestamp < s.largest
}

func (s *Screen) timeFits(e indexfile.TimeEntry) bool {
	return e.RelativeOffset >= 0 && s.batchFits(s.positionBefore(e.Offset), e.Offset, func(b *recordbatch.Batch) bool {
		return b.Magic == 0 || b.MaxTimestamp == e.Timestamp
	})
}

func (s *Screen) txnFits(e indexfile.TxnEntry) bool {
	if e.Version != indexfile.TxnVersion || e.FirstOffset >= e.LastOffset || e.LastOffset < s.Txns.BaseOffset() {
		return false
	}
	begins := func(b *recordbatch.Batch) bool { return b.Offset >= e.LastStableOffset }
	if isAhead(e) && !s.batchFits(s.positionBefore(e.LastStableOffset), e.LastStableOffset, begins) {
		return false
	}
	return s.batchFits(s.positionBefore(e.LastOffset), e.LastOffset, func(b *recordbatch.Batch) bool {
		compacted := b.Offset > e.LastOffset
		return compacted || b.IsControl() && b.ProducerID == e.ProducerID
	})
}

// positionBefore returns where a broker begins to search the log for an offset.
func (s *Screen) positionBefore(offset int64) int64 {
	if s.Offsets == nil {
		return 0
	}
	found, err := s.Offsets.Lookup(offset, s.Offsets.Slots(), nil)
	if err != nil {
		return 0
	}
	return int64(max(found.Entry.Position, 0))
}

// batchFits walks the log from a position to the first batch that doesn't end
// before offset, and asks fits about it.
func (s *Screen) batchFits(from, offset int64, fits func(*recordbatch.Batch) bool) bool {
	if s.Next >= 0 && offset >= s.Next {
		return false
	}
	for b, err := range recordbatch.Headers(s.Log, s.LogSize, from) {
		switch {
		case err != nil:
			return false
		case b.LastOffset() >= offset:
			return fits(b)
		case b.Position-from > screenReach:
			return true
		}
	}
	return false
}
