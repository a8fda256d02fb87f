package salvage

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// The marker of a transaction may be lost in a hole. This file answers questions about such markers from the witnesses.

// witnesses are the files that have evidence of transaction markers after a log has lost them:
// transaction indexes, producer snapshots, and the headers of damaged batches.
type witnesses struct {
	replicas []witness
	// aborts are the aborted transactions of each producer, by the offset of the marker.
	aborts  map[int64][]indexfile.TxnEntry
	markers []int64 // the offsets of all those markers, rising
	// stable has, for each of those markers, an offset below which every transaction had ended by then.
	stable []int64

	// open has the snapshots that were read; nil for one that can't be.
	open map[*logdir.Entry]openTransactions
}

// openTransactions maps each producer id to the first offset of its open transaction.
type openTransactions map[int64]int64

// witness is a replica whose files serve as evidence.
type witness struct {
	*logdir.Partition
	divergence int64 // from this offset on, the replica differs from the salvaged log, and proves nothing
	from       int64 // the markers before this offset don't matter
	segments   []segmentEvidence
	intactTo   map[string]int64 // see Sources.IntactTo
}

// segmentEvidence is the evidence about markers in the files of one segment.
type segmentEvidence struct {
	offsets.Span // up to the next segment
	log          *logdir.Entry
	// lastAbort is the offset of the last abort marker in the segment's transaction index, or First−1 if none.
	lastAbort int64
	// indexComplete means that this index is valid to its end. A missing index proves nothing, because it
	// may have been lost too.
	indexComplete bool

	scanned bool           // scan has run; it only does when the segment is first needed
	data    []offsets.Span // the offsets of damaged batches that weren't markers
}

// newWitnesses reads the evidence of the replicas, each up to the offset at which it diverges.
func newWitnesses(replicas []witness) *witnesses {
	w := &witnesses{aborts: map[int64][]indexfile.TxnEntry{}, open: map[*logdir.Entry]openTransactions{}}
	for _, r := range replicas {
		if r.Partition == nil {
			continue
		}
		for k, s := range r.Segments {
			t := segmentEvidence{First: s.BaseOffset, Last: r.divergence - 1, log: s.Log, lastAbort: s.BaseOffset - 1}
			if k+1 < len(r.Segments) {
				t.Last = min(t.Last, r.Segments[k+1].BaseOffset-1)
			}
			t.indexComplete = s.TxnIndex != nil && t.Last >= r.from && w.readIndex(s.TxnIndex, &t, r.from)
			r.segments = append(r.segments, t)
		}
		w.replicas = append(w.replicas, r)
	}
	byMarker := func(a, b indexfile.TxnEntry) int { return cmp.Compare(a.LastOffset, b.LastOffset) }
	var all []indexfile.TxnEntry
	for _, list := range w.aborts {
		slices.SortFunc(list, byMarker)
		all = append(all, list...)
	}
	slices.SortFunc(all, byMarker)
	var stable int64
	for _, e := range all {
		// An entry only shows the state at its marker, so a last stable offset beyond the marker is capped.
		stable = max(stable, min(e.LastOffset, e.LastStableOffset))
		w.markers = append(w.markers, e.LastOffset)
		w.stable = append(w.stable, stable)
	}
	return w
}

// abortIn reports whether an index has an abort marker within a range.
func (w *witnesses) abortIn(s offsets.Span) bool {
	i, _ := slices.BinarySearch(w.markers, s.First)
	return i < len(w.markers) && w.markers[i] <= s.Last
}

// mayHideMarker reports whether a marker may have been in a hole.
func (w *witnesses) mayHideMarker(h hole) bool {
	hasLaterSnapshot := func(r witness) bool { return logcheck.SnapshotFrom(r.Partition, h.First+1) != nil }
	switch {
	case w.abortIn(h.Span):
		return true
	case !h.lost: // there is no damage, and no short or missing file, so compaction is taken to be the cause
		return false
	}
	// The tail is the hole after the last batch. It can only hide a marker if the log once continued, which a
	// snapshot at a later offset shows.
	return !h.isTail() || slices.ContainsFunc(w.replicas, hasLaterSnapshot)
}

// readIndex adds the entries of a transaction index for the markers from an offset on, and stops at the first impossible
// one. It reports whether all of them were valid.
func (w *witnesses) readIndex(file *logdir.Entry, t *segmentEvidence, from int64) bool {
	f, size, err := file.Open()
	if err != nil {
		return false
	}
	defer f.Close()
	index := indexfile.NewTxnReader(f, size, t.First)
	slots, firstSlot := int(size/indexfile.TxnEntrySize), 0
	if from > t.First {
		firstSlot = slotBefore(index, slots, from)
	}
	for e, err := range index.EntriesBetween(firstSlot, slots) {
		if err != nil || !t.mayFollow(e) {
			return false
		}
		t.lastAbort = e.LastOffset
		w.aborts[e.ProducerID] = append(w.aborts[e.ProducerID], e)
	}
	// An empty index proves no more than a missing one.
	return size > 0 && index.Remainder() == 0
}

// slotBefore returns the slot from which an index must be read to get the markers from an offset on. A damaged entry can
// mislead the search, so the result includes two earlier entries, whose order then shows that damage.
func slotBefore(index *indexfile.TxnReader, slots int, offset int64) int {
	const earlierEntries = 2
	found := sort.Search(slots, func(slot int) bool {
		e, err := index.Entry(slot)
		return err != nil || e.LastOffset >= offset
	})
	return max(0, found-earlierEntries)
}

// mayFollow reports whether a broker can have written an entry as the next one in the segment's index.
func (t *segmentEvidence) mayFollow(e indexfile.TxnEntry) bool {
	// A segment's offsets are at most 2^31−1 above its base offset.
	fitsSegment := func(offset int64) bool { return offset-t.First <= math.MaxInt32 }
	markerFits := e.LastOffset > t.lastAbort && e.LastOffset <= t.Last && fitsSegment(e.LastOffset)
	beginFits := e.FirstOffset >= 0 && e.FirstOffset <= e.LastOffset
	stableFits := e.LastStableOffset-1 <= t.Last && fitsSegment(e.LastStableOffset)
	zeroed := e.LastStableOffset <= 0 && e.LastOffset == 0
	if zeroed {
		return false
	}
	return markerFits && beginFits && stableFits
}

// at returns the segmentEvidence of the segment to which an offset belongs, or nil.
func (r *witness) at(offset int64) *segmentEvidence {
	i := sort.Search(len(r.segments), func(i int) bool { return r.segments[i].First > offset })
	if i == 0 {
		return nil
	}
	t := &r.segments[i-1]
	if !t.scanned && t.log != nil {
		t.scan(r.intactTo[t.log.Path])
	}
	return t
}

// scan finds the damaged batches of the log from a position on. If the log ends with an intact batch, the evidence
// ends there too, because the replica may lag, or the next segment may be gone with all its files.
func (t *segmentEvidence) scan(from int64) {
	t.scanned = true
	remains := intact.RemainsOf(context.Background(), t.log, from)
	for _, batch := range remains.Data {
		t.data = append(t.data, offsets.Span{First: batch.First, Last: min(t.Last, batch.Last)})
	}
	if remains.End >= 0 {
		t.Last = min(t.Last, remains.End-1)
	}
}

// nextAbort returns the producer's first aborted transaction that ends after an offset.
func (w *witnesses) nextAbort(producer, offset int64) (indexfile.TxnEntry, bool) {
	list := w.aborts[producer]
	i, _ := slices.BinarySearchFunc(list, offset+1, func(e indexfile.TxnEntry, at int64) int { return cmp.Compare(e.LastOffset, at) })
	if i == len(list) {
		return indexfile.TxnEntry{}, false
	}
	return list[i], true
}

// endedBefore returns an offset before which the indexes show t to have ended, or noBound. No index may list t itself
// as aborted. There are two proofs, of which the earlier counts: the same producer has begun a later transaction, or an
// entry has a last stable offset after t, which means that t was no longer open at that entry's marker.
// earliest is the first offset that t's marker can have had. An index that contradicts this proves nothing.
func (w *witnesses) endedBefore(t Transaction, earliest int64) int64 {
	bound := int64(noBound)
	if i, _ := slices.BinarySearch(w.stable, t.LastOffset+1); i < len(w.stable) {
		bound = w.markers[i]
	}
	if later, ok := w.nextAbort(t.ProducerID, t.LastOffset); ok {
		bound = min(bound, later.FirstOffset)
	}
	if bound <= earliest {
		return noBound
	}
	return bound
}

// noBound means that a transaction may still be open.
const noBound = math.MaxInt64

// provenLogEnd takes the end offset of the salvaged log, and returns a higher one if the replicas are proven to
// have had more. That is the offset of the first later snapshot. Without one, an abort marker at or after end is
// the proof, and the result is the offset after the last such marker, or a high watermark above that. Without
// proof it returns end.
//
// A transaction at the end of a log may simply be open, so a marker only counts as lost at an offset that existed.
// For example, a log ends at 3 with two open transactions, and an index lists the abort of one at offset 3. Only a
// snapshot or a high watermark of 5 shows that there was also an offset 4, which may have held the other's commit.
func (w *witnesses) provenLogEnd(end int64) int64 {
	const noProducer = -1
	if snapshotOffset, _, ok := w.openAt(noProducer, end+1); ok {
		return snapshotOffset
	}
	if !w.abortIn(offsets.Span{First: end, Last: math.MaxInt64}) {
		return end
	}
	end = w.markers[len(w.markers)-1] + 1
	for _, r := range w.replicas {
		watermark, _ := r.Checkpointed(logdir.KindHighWatermarks)
		end = max(end, min(watermark, r.divergence))
	}
	return end
}

// knowsAllAborts reports whether all abort markers within a range are known.
// A complete index covers its whole segment, and any other only the offsets up to its last valid entry.
func (w *witnesses) knowsAllAborts(s offsets.Span) bool {
	return w.evidenceCovers(s, func(t *segmentEvidence, _ int64) int64 {
		if t.indexComplete {
			return max(t.Last, t.lastAbort)
		}
		return t.lastAbort
	})
}

// onlyData reports whether damaged batches that weren't markers fill a range, so that no marker was lost in it.
func (w *witnesses) onlyData(s offsets.Span) bool {
	return w.evidenceCovers(s, func(t *segmentEvidence, from int64) int64 {
		if i := sort.Search(len(t.data), func(i int) bool { return t.data[i].First > from }); i > 0 {
			return t.data[i-1].Last
		}
		return -1
	})
}

// evidenceCovers reports whether the evidence of the segments covers a whole range. upTo returns the last
// offset that one segment covers, from a given offset on.
func (w *witnesses) evidenceCovers(s offsets.Span, upTo func(t *segmentEvidence, from int64) int64) bool {
	// Move s.First past whatever a replica covers there, and repeat until no replica gets any further.
	for from := int64(-1); s.First != from; {
		from = s.First
		for i := range w.replicas {
			if t := w.replicas[i].at(s.First); t != nil {
				s.First = max(s.First, upTo(t, s.First)+1)
			}
			if s.First > s.Last {
				return true
			}
		}
	}
	return false
}

// openAt finds the first snapshot at or after an offset. It returns the snapshot's offset, and the
// first offset of the producer's open transaction in it, or −1. ok is false if there is no
// snapshot.
func (w *witnesses) openAt(producer, from int64) (at, first int64, ok bool) {
	var later []*logdir.Entry
	for _, r := range w.replicas {
		if e := logcheck.SnapshotFrom(r.Partition, from); e != nil && e.ParsedName.BaseOffset <= r.divergence {
			later = append(later, e)
		}
	}
	slices.SortStableFunc(later, func(a, b *logdir.Entry) int { return cmp.Compare(a.ParsedName.BaseOffset, b.ParsedName.BaseOffset) })
	for _, snapshot := range later {
		open := w.openIn(snapshot)
		if open == nil {
			continue
		}
		first, isOpen := open[producer]
		if !isOpen {
			first = -1
		}
		return snapshot.ParsedName.BaseOffset, first, true
	}
	return 0, -1, false
}

// openIn returns the open transactions of a snapshot, or nil if it can't be read.
func (w *witnesses) openIn(e *logdir.Entry) openTransactions {
	if open, wasRead := w.open[e]; wasRead {
		return open
	}
	var open openTransactions
	if snapshot := logdir.Parse(e, statefile.ReadProducerSnapshot); snapshot.OK() {
		open = openTransactions{}
		for _, p := range snapshot.Value.Entries {
			if p.InTransaction() {
				open[p.ProducerID] = p.CurrentTxnFirstOffset
			}
		}
	}
	w.open[e] = open
	return open
}
