package indexcheck

import (
	"io"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// Screen is a quick check of the indexes of a segment. It reads all their entries, compares them with each other, and
// tests whether a sample "fits", which means that the batch headers of the log confirm it. The sample has the first
// and the last entry, and one from each 4 KiB page of the file that may have been overwritten. An index that fails
// must be compared with the whole log, because only that can tell a wrong entry from a damaged log. An index that
// can't be read fails too.
type Screen struct {
	Log     io.ReaderAt
	LogSize int64
	// Next is the base offset of the next segment, −1 if this is the newest.
	Next int64
	// Growing means that the indexes of the newest segment aren't final: a broker is writing them, or the
	// recovery after a crash will rebuild them.
	Growing bool
	// Copied means that this is the newest segment of a copy, where zeros are not always preallocated space.
	Copied bool
	// Compacted means that the log may have been compacted. An abort marker may then have no records left, in which
	// case it needs no entry in the .txnindex.
	Compacted bool
	// Aborts is what the other segments show about aborted transactions. The more likely they make an abort in this
	// segment, the more of the log is searched for abort markers.
	Aborts Aborts
	// Pairing finds an .index that has lost entries. It may be nil.
	Pairing *Pairing
	// The indexes; nil if there is no such file.
	Offsets *indexfile.OffsetReader
	Times   *indexfile.TimeReader
	Txns    *indexfile.TxnReader

	// A sampler is given each entry of one index as a point: its offset, and as value its position, timestamp or last
	// stable offset. It counts them (slots), remembers the latest (last), and chooses the slots, or entry numbers, to
	// compare with the log (sample).
	offsets, times, txns sampler

	index        []indexed // all of the .index
	stretches    stretches
	markers      []int64 // the last offsets in the .txnindex
	preallocated bool    // an active index ends in zeros, so the segment was not closed

	// These describe the batches that were looked at so far.
	largest       int64 // the largest timestamp that the .timeindex must cover
	transactional bool  // one is transactional, so lacksAbort may have to search the log
}

// indexed is an entry of an .index, as small as in the file.
type indexed struct{ relativeOffset, position int32 }

// indexBuffers lets all screens reuse the memory for Screen.index, because a broker has gigabytes of indexes.
var indexBuffers = sync.Pool{New: func() any { return new([]indexed) }}

// screenReach is how many bytes of the log the screen walks to find the batch
// of an entry. It accepts an entry whose batch is further away.
const screenReach = 1 << 20

// smallTail is how many bytes after the last entry of a .timeindex are all searched for a
// larger timestamp. If there are more, the search begins at the last entry of the .index.
const smallTail = 256 << 10

// Passes reports whether the entries are in order, the sample fits, the .index has lost no entries, and a search of
// the log finds no abort marker that the .txnindex lacks.
func (s *Screen) Passes() bool {
	buffer := indexBuffers.Get().(*[]indexed)
	defer func() {
		*buffer, s.index = s.index, nil
		indexBuffers.Put(buffer)
	}()
	s.index = (*buffer)[:0]
	if s.Copied && s.timesMayBeZeroed() {
		return false
	}
	if !s.readOffsets() || !s.readTimes() || !s.readTxns() {
		return false
	}
	entriesFit := s.offsetsFit() && s.timesFit() && s.txnsFit()
	return entriesFit && !s.lacksOffsets() && !s.lacksAbort()
}

func (s *Screen) lacksOffsets() bool {
	return s.Offsets != nil && !s.preallocated && s.Pairing.longestLost(&s.stretches) != nil
}

// timesMayBeZeroed reports whether the .timeindex ends in zeros that the .index may disprove: the .index is trimmed,
// or has an entry while the .timeindex has none.
func (s *Screen) timesMayBeZeroed() bool {
	if s.Times == nil || s.Offsets == nil || !isZeroSlot(&s.Times.Reader, s.Times.Slots()-1) {
		return false
	}
	onlyOffsetsWritten := isZeroSlot(&s.Times.Reader, 0) && !isZeroSlot(&s.Offsets.Reader, 0)
	return onlyOffsetsWritten || !isZeroSlot(&s.Offsets.Reader, s.Offsets.Slots()-1)
}

// isZeroSlot is false for a slot that doesn't exist or can't be read.
func isZeroSlot[E any](r *indexfile.Reader[E], slot int) bool {
	if slot < 0 || slot >= r.Slots() {
		return false
	}
	zero, err := r.IsZero(slot)
	return zero && err == nil
}

// active reports whether the indexes are in use, or will be rebuilt.
func (s *Screen) active() bool { return s.Next < 0 && s.Growing }

// readAll checks that an index has a whole number of entries, and passes them to accept. It returns false as soon as
// accept does. An active index that ends in zeros is preallocated, and passes unread, because it may have any entries
// left over from a truncation. Kafka never preallocates a .txnindex.
func readAll[E any](s *Screen, r *indexfile.Reader[E], p *sampler, accept func(E) bool) bool {
	p.width = r.Kind().EntrySize()
	if r.Remainder() != 0 {
		return false
	}
	if s.active() && r.Slots() > 0 && r.Kind() != indexfile.Txn {
		if zero, err := r.IsZero(r.Slots() - 1); zero || err != nil {
			s.preallocated = true
			return zero
		}
	}
	for e, err := range r.Entries() {
		if err != nil || !accept(e) {
			return false
		}
	}
	return true
}

// readOffsets loads the .index into s.index. It reports whether its offsets and positions rise, and stay inside
// the segment.
func (s *Screen) readOffsets() bool {
	p := &s.offsets
	return s.Offsets == nil || readAll(s, &s.Offsets.Reader, p, func(e indexfile.OffsetEntry) bool {
		if p.slots == 0 {
			s.index = slices.Grow(s.index, min(s.Offsets.Slots(), MostEntries)) // a huge file mustn't reserve memory
		}
		at := point{e.Offset, int64(e.Position)}
		offsetRises := p.slots == 0 || at.offset > p.last.offset
		rises := offsetRises && at.value > p.last.value
		p.add(at)
		s.index = append(s.index, indexed{e.RelativeOffset, e.Position})
		return rises && e.RelativeOffset >= 0 && at.value < s.LogSize
	})
}

// readTimes reports whether the timestamps of the .timeindex rise, and its offsets never fall. It also notes
// which offsets the .index has too, so readOffsets must run first.
func (s *Screen) readTimes() bool {
	p := &s.times
	s.stretches = stretches{logSize: s.LogSize, index: s.index}
	return s.Times == nil || readAll(s, &s.Times.Reader, p, func(e indexfile.TimeEntry) bool {
		followsLast := e.Timestamp > p.last.value && e.Offset >= p.last.offset
		rises := p.slots == 0 || followsLast
		p.add(point{e.Offset, e.Timestamp})
		s.stretches.add(e)
		if inIndex := s.stretches.next; inIndex < len(s.index) && s.index[inIndex].relativeOffset == e.RelativeOffset {
			// A broker adds entries to both indexes together, so they share many offsets. A page that shares
			// unusually few may come from another file, and gets into the sample.
			s.offsets.markShared(inIndex)
			p.markShared(p.slots - 1)
		}
		return rises && e.RelativeOffset >= 0
	})
}

// readTxns reports whether the entries of the .txnindex are well-formed and in order.
func (s *Screen) readTxns() bool {
	p := &s.txns
	return s.Txns == nil || readAll(s, &s.Txns.Reader, p, func(e indexfile.TxnEntry) bool {
		// A follower can write a last stable offset past the marker. For the order, limit it to LastOffset+1, as
		// on a leader.
		stable := (&txnEntry{TxnEntry: e}).leaderStableOffset()
		followsLast := e.LastOffset > p.last.offset && stable >= p.last.value
		rises := p.slots == 0 || followsLast
		p.add(point{e.LastOffset, stable})
		s.markers = append(s.markers, e.LastOffset)
		wellFormed := e.Version == indexfile.TxnVersion && e.FirstOffset < e.LastOffset
		return rises && wellFormed && e.LastOffset >= s.Txns.BaseOffset()
	})
}

// sampleFits reports whether the entries in some slots fit the log.
func sampleFits[E any](r *indexfile.Reader[E], slots []int, fits func(E) bool) bool {
	for _, slot := range slots {
		for e, err := range r.EntriesBetween(slot, slot+1) {
			if err != nil || !fits(e) {
				return false
			}
		}
	}
	return true
}

func (s *Screen) offsetsFit() bool {
	return s.offsets.slots == 0 || sampleFits(&s.Offsets.Reader, s.offsets.sample(), s.offsetFits)
}

func (s *Screen) timesFit() bool {
	// An empty .timeindex is only wrong if the segment was closed, and its batches have timestamps.
	if s.times.slots == 0 {
		return s.Times == nil || s.preallocated || !s.hasTimestamps()
	}
	return sampleFits(&s.Times.Reader, s.searchable(&s.times), s.timeFits) && !s.timesCut()
}

// hasTimestamps reports whether the first batch, or the last one that the .index points at, has a timestamp. If so, the
// broker must have written a .timeindex entry by the time it closed the segment.
func (s *Screen) hasTimestamps() bool {
	return s.hasTimestampAt(0) || s.hasTimestampAt(s.lastIndexedPosition())
}

func (s *Screen) hasTimestampAt(position int64) bool {
	b := logdir.HeaderIn(s.Log, s.LogSize, position)
	return b != nil && !b.IsLegacy() && b.MaxTimestamp >= 0
}

func (s *Screen) txnsFit() bool {
	return s.txns.slots == 0 || sampleFits(&s.Txns.Reader, s.searchable(&s.txns), s.txnFits)
}

// searchable returns the slots of a .timeindex or .txnindex to compare with the log. Their batches are found
// through the .index. If that has no entries, each search begins at the start of the log, so only the first and
// the last slot are returned.
func (s *Screen) searchable(p *sampler) []int {
	if len(s.index) == 0 {
		return slices.Compact([]int{0, p.slots - 1})
	}
	return p.sample()
}

// offsetFits reports whether an entry of the .index fits the log. It also notes the timestamps of the batches on the
// way, for timesCut.
func (s *Screen) offsetFits(e indexfile.OffsetEntry) bool {
	probe := s.probe()
	probe.Visit = func(b *recordbatch.Batch) {
		s.noteTransactional(b)
		s.largest = max(s.largest, b.MaxTimestamp)
	}
	return s.inSegment(e.Offset) && probe.OffsetFits(e)
}

// timesCut reports whether the .timeindex ends too early, because a batch has a larger timestamp than its last
// entry. A broker adds entries to it and to the .index together, and a last one when it closes the segment. So
// the batches that the .index points at must always be covered, and in a closed segment all batches.
func (s *Screen) timesCut() bool {
	if !s.preallocated {
		// Timestamps need not rise, so the largest may be anywhere after the last entry.
		from := s.positionBefore(s.times.last.offset)
		if s.LogSize-from > smallTail {
			from = s.lastIndexedPosition()
		}
		for b, err := range recordbatch.Headers(s.Log, s.LogSize, from) {
			if err != nil || b.Position-from > screenReach {
				break
			}
			s.largest = max(s.largest, b.MaxTimestamp)
		}
	}
	return s.times.last.value < s.largest
}

func (s *Screen) timeFits(e indexfile.TimeEntry) bool {
	return s.inSegment(e.Offset) && s.probe().TimeFits(e, s.positionBefore(e.Offset))
}

func (s *Screen) txnFits(e indexfile.TxnEntry) bool {
	// A follower can write a last stable offset that is above the offset after the marker (isAhead). A batch
	// must then begin there.
	begins := func(b *recordbatch.Batch) bool { return b.Offset >= e.LastStableOffset }
	if isAhead(e) && !s.batchFits(s.positionBefore(e.LastStableOffset), e.LastStableOffset, begins) {
		return false
	}
	return s.batchFits(s.positionBefore(e.LastOffset), e.LastOffset, func(b *recordbatch.Batch) bool {
		// LastOffset must have a marker of this producer, unless compaction has removed the batch at that
		// offset.
		compacted := b.Offset > e.LastOffset
		return compacted || b.IsControl() && b.ProducerID == e.ProducerID
	})
}

// positionBefore returns where a broker begins to search the log for an offset.
func (s *Screen) positionBefore(offset int64) int64 {
	after := sort.Search(len(s.index), func(i int) bool { return s.Offsets.BaseOffset()+int64(s.index[i].relativeOffset) > offset })
	if after == 0 {
		return 0
	}
	return int64(s.index[after-1].position)
}

// lastIndexedPosition returns the position in the last entry of the .index, or 0 if it has none.
func (s *Screen) lastIndexedPosition() int64 { return s.positionBefore(math.MaxInt64) }

// batchFits walks the log from a position to the first batch that doesn't end
// before offset, and asks fits about it.
func (s *Screen) batchFits(from, offset int64, fits func(*recordbatch.Batch) bool) bool {
	return s.inSegment(offset) && s.probe().batchFits(from, offset, func(b *recordbatch.Batch, _ int64) bool { return fits(b) })
}

func (s *Screen) inSegment(offset int64) bool { return s.Next < 0 || offset < s.Next }

// probe returns a Probe, which compares single entries with the batch headers of the log.
func (s *Screen) probe() *Probe {
	return &Probe{Log: s.Log, Size: s.LogSize, Reach: screenReach, Visit: s.noteTransactional}
}

func (s *Screen) noteTransactional(b *recordbatch.Batch) {
	s.transactional = s.transactional || b.IsTransactional()
}
