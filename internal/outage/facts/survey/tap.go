package survey

import (
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// batchTap collects checksums of the batches while the first check, which takes each directory by itself, reads
// them. Replicas with equal checksums then needn't be read again to compare them.
//
// Each checksum (a sum) covers a cell of 2^Shift offsets: with Shift 10, cell 3 has the offsets 3072 to 4095.
// In a digest.Cells, First is the number of the first cell, At(i) is the sum of cell i (zero if it has no such cell),
// and the sum's N counts its batches.
type batchTap struct {
	sums  bool // whether to compute sums, which is only useful with several log dirs
	mutex sync.Mutex
	of    map[string]*tappedReplica // by the path of the replica
}

// tappedReplica is what was collected about one replica.
type tappedReplica struct {
	// cells are sums of its batches. They show where intact replicas may differ.
	cells digest.Cells
	// givenUp are the offsets that an earlier repair accepted as lost. It ended each range with an empty
	// batch or a transaction marker.
	givenUp []offsets.Span
	// appended are the offsets in givenUp that only a marker has ever had.
	appended []offsets.Span
	outline  *outline // nil after a clean shutdown
}

// After a crash, the replicas end at different offsets, so their last cells are read again. Narrow cells keep that short.
const (
	mostCellsAfterCrash = 256
	smallestCell        = 128 << 10 // in bytes
)

// tap returns the callback through which the first check hands over the batches of a replica. The callback always
// returns true, which lets the check continue.
func (s *batchTap) tap(p *logdir.Partition) checks.Tap {
	seen := new(tappedReplica)
	var cells int64 // 0 allows the fewest
	if !p.LogDir().Clean() {
		cells = min(mostCellsAfterCrash, window.Bytes(p.Segments, window.Whole())/smallestCell)
		seen.outline = new(outline)
	}
	// expected is the offset at which the next batch should begin.
	var expected int64
	if logs := p.Logs(); len(logs) > 0 {
		expected = logs[0].ParsedName.BaseOffset
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.of == nil {
		s.of = make(map[string]*tappedReplica)
	}
	s.of[p.Path] = seen
	return func(log string, chunk *recordbatch.Chunk, err error) bool {
		if err != nil {
			seen.outline = nil
			return true
		}
		defer chunk.Release()
		for i := range chunk.Items {
			seen.outline.add(log, &chunk.Items[i])
			b := &chunk.Items[i].Batch
			offsetOutOfRange := b.Offset>>62 != 0 // negative, or so high that the arithmetic could overflow
			if chunk.Items[i].Err != nil || offsetOutOfRange {
				continue
			}
			if s.sums {
				seen.cells.AddBatchInto(b, cells)
			}
			if logcheck.SubstitutesLostData(b) { // a repair wrote b at the end of a lost range
				seen.givenUp = append(seen.givenUp, offsets.Span{First: max(0, min(expected, b.Offset)), Last: b.Offset})
			}
			if logcheck.IsAppendedMarker(b) {
				seen.appended = append(seen.appended, offsets.Span{First: b.Offset, Last: b.Offset})
			}
			expected = b.LastOffset() + 1
		}
		return true
	}
}

// appendedIn returns the offsets of the markers that earlier repairs have appended to a replica.
func (s *batchTap) appendedIn(path string) offsets.Spans {
	if seen := s.of[path]; seen != nil {
		return offsets.Union(seen.appended...)
	}
	return nil
}

// givenUpIn returns the offsets that earlier repairs have given up in a replica.
func (s *batchTap) givenUpIn(path string) offsets.Spans {
	if seen := s.of[path]; seen != nil {
		return offsets.Union(seen.givenUp...)
	}
	return nil
}

// outlineOf returns the outline of a replica, or nil.
func (s *batchTap) outlineOf(path string) *outline {
	if seen := s.of[path]; seen != nil {
		return seen.outline
	}
	return nil
}

// forgetSums frees the sums of a partition's replicas in the given log dirs. It keeps them if the comparison (Verdict)
// has found a damaged replica, because the repair may then call Alike.
func (p *Partition) forgetSums() {
	damaged := func(r *Replica) bool { return p.Verdict != nil && p.Verdict.Damaged(&r.Copy) }
	if slices.ContainsFunc(p.Replicas, damaged) {
		return
	}
	for _, r := range p.InGivenLogDirs {
		delete(p.cluster.batchTap.of, r.Path)
	}
}

// sameWhenClosed reports whether two replicas have equal checksums in their closed segments, the only ones that
// can have been compacted. It compares up to the later of the two active segments, but not past the end of
// either log. If all replicas are equal there, the costly comparison key by key is skipped.
func (s *batchTap) sameWhenClosed(a, b *Replica) bool {
	x, y, ok := s.cellsOf(a, b)
	if !ok || len(a.Segments) == 0 || len(b.Segments) == 0 {
		return false
	}
	closed := max(a.Segments[len(a.Segments)-1].Base, b.Segments[len(b.Segments)-1].Base)
	last := (min(closed, a.IntactEnd(), b.IntactEnd()) - 1) >> x.Shift
	for _, cells := range []*digest.Cells{x, y} {
		for i := cells.First; i <= last && i < cells.First+int64(len(cells.Sums)); i++ {
			if x.At(i) != y.At(i) {
				return false
			}
		}
	}
	return true
}

// cellsOf returns the sums of two replicas in cells of one width.
func (s *batchTap) cellsOf(a, b *Replica) (x, y *digest.Cells, ok bool) {
	if !s.sums || s.of[a.Path] == nil || s.of[b.Path] == nil {
		return nil, nil, false
	}
	x = &s.of[a.Path].cells
	y = &s.of[b.Path].cells
	shift := max(x.Shift, y.Shift)
	x.Widen(shift)
	y.Widen(shift)
	return x, y, true
}

// Alike returns the offsets at which the sums show that two replicas have the same batches, so that a repair needn't
// compare them there. The offsets end where either replica diverges from the partition's leader epochs.
func (p *Partition) Alike(a, b *Replica) offsets.Spans {
	if a == b {
		return offsets.Between(0, a.DivergesAt)
	}
	x, y, ok := p.cluster.batchTap.cellsOf(a, b)
	if !ok || !p.InDepth() {
		return nil
	}
	var cells []offsets.Span
	for i := x.First; i < x.First+int64(len(x.Sums)); i++ {
		// A batch counts in the cell of its first offset, and may reach into the next one. So the cell before
		// must be equal too.
		if x.At(i).N > 0 && x.At(i) == y.At(i) && x.At(i-1) == y.At(i-1) {
			cells = append(cells, offsets.Span{First: i << x.Shift, Last: (i+1)<<x.Shift - 1})
		}
	}
	return offsets.Union(cells...).Intersect(comparableFrom(0, a, b))
}

// comparableFrom returns the offsets from one on at which two replicas were both read, and should have the same batches.
func comparableFrom(offset int64, a, b *Replica) offsets.Spans {
	return offsets.Between(offset, min(a.DivergesAt, b.DivergesAt)).Minus(a.Skipped()).Minus(b.Skipped())
}

// mayDiffer returns the ranges that must be read again to see whether two replicas contradict each other. These are the
// ranges above the compacted part in which both have intact batches, in cells with different sums.
func (p *Partition) mayDiffer(a, b *Replica) offsets.Spans {
	x, y, ok := p.cluster.batchTap.cellsOf(a, b)
	if !ok {
		return nil
	}
	presentA := a.PresentOffsets()
	presentB := b.PresentOffsets()
	cleanedTo := p.CleanedTo()
	inDepth := p.InDepth()
	var spans []offsets.Span
	for i := x.First; i < x.First+int64(len(x.Sums)); i++ {
		cell := offsets.Span{First: i << x.Shift, Last: (i+1)<<x.Shift - 1}
		partA := digest.Part{Offsets: presentA.Within(cell), Sum: x.At(i)}
		partB := digest.Part{Offsets: presentB.Within(cell), Sum: y.At(i)}
		// There is NoConflict if the sums are equal, or if the replicas share no offset of the cell. Otherwise they are
		// Different if both hold the same offsets. The remaining cells are inconclusive, and only a full check reads
		// them, because replicas often end at different offsets.
		relation := partA.Compare(partB)
		unexplained := relation == digest.Different && cell.First >= cleanedTo
		worthReading := unexplained || inDepth && relation != digest.NoConflict
		if worthReading {
			// One range bridges the gaps, because reading a range may start at the beginning of its segment.
			shared := partA.Offsets.Intersect(partB.Offsets)
			spans = append(spans, offsets.Span{First: shared[0].First, Last: shared.End() - 1})
		}
	}
	return offsets.Union(spans...).Intersect(comparableFrom(cleanedTo, a, b))
}
