package align

import (
	"context"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/latest"
	"github.com/kafsck/kafsck/recordbatch"
)

// The offsets of each segment are divided into cells, and Survivors samples at most one record per cell.
// cellsPerSegment thus limits the size of a digest, and keysPerCell limits the memory.
const (
	cellsPerSegment = 64
	keysPerCell     = 32
)

// cell identifies a range of offsets by its first offset plus 1, so that 0 is free for notSampled.
type cell int64

// notSampled is the cell of the records that aren't sampled.
const notSampled cell = 0

// sampler follows some keys through one log, to see whether a later record replaces their value.
type sampler struct {
	// keys has the latest committed record of each followed key, as a write: its offset, and in the field note the
	// cell in which it was sampled. The records of a transaction only count once it is committed.
	keys    *latest.Tracker[cell]
	inCell  map[cell]int // how many keys are being followed in each cell
	decoder recordbatch.Decoder
}

// Survivors returns the sorted offsets of a sample of records that compaction can't remove: committed
// values whose key doesn't occur again in this replica. A replica on another machine that lacks such
// an offset has lost it. Only offsets in among are sampled, and never in the newest segment, which
// isn't compacted.
//
// logs are the replica's segments. The newest segment has no offsets to sample, but is still read for records that
// replace sampled ones.
func Survivors(ctx context.Context, logs []*intact.Log, among offsets.Spans) ([]int64, error) {
	var s sampler
	s.decoder.Within(ctx)
	s.startOver()
	for i, log := range logs {
		wanted := among.Intersect(offsets.Between(log.BaseOffset, log.NextBaseOffset))
		// Skip a segment if there is nothing to sample in it, and no sampled key that it could replace.
		if wanted == nil && s.keys.Size() == 0 {
			continue
		}
		// For example, a segment with the offsets 0 to 6399 has cells of 101 offsets.
		width := (log.NextBaseOffset-log.BaseOffset)/cellsPerSegment + 1
		// Read yields the usable batches. Heal includes damaged ones that can be corrected with proof.
		for e, err := range intact.Read(ctx, logs[i:i+1], intact.Options{Heal: true, MayBeCompacted: true}) {
			if err != nil {
				return nil, err
			}
			batchCell := notSampled
			if wanted.Within(e.Span) != nil { // the batch has a wanted offset
				cellStart := e.First - (e.First-log.BaseOffset)%width
				batchCell = cell(cellStart + 1)
			}
			s.add(e, batchCell)
		}
	}
	// A write that still has its cell was sampled and never replaced. Take the last one of each cell.
	last := map[cell]int64{}
	for _, w := range s.keys.Latest() {
		if w.HasNote() {
			last[w.Note] = max(last[w.Note], w.Offset)
		}
	}
	return slices.Sorted(maps.Values(last)), ctx.Err()
}

// startOver begins with an empty sample. That is also necessary after a repair's placeholder or an undecodable record,
// because the unknown records may have replaced any key. Damaged batches are skipped without a reset, because the later
// comparison of the replicas allows for them before it takes a survivor as proof of a loss.
func (s *sampler) startOver() {
	s.inCell = map[cell]int{}
	// The tracker calls this function when a sampled record is replaced or aborted, which frees a place in its cell.
	// The result is the cell of the later record, which stays as it is.
	s.keys = latest.NewTracker(func(old, later latest.Write[cell]) cell {
		s.inCell[old.Note]--
		return later.Note
	})
}

// add adds a batch. Its values are sampled in batchCell, unless that is notSampled.
func (s *sampler) add(e *intact.Entry, batchCell cell) {
	b := &e.Batch
	switch {
	case e.SubstitutesLostData(): // a repair wrote this placeholder for lost records
		s.startOver()
		return
	case b.IsControl():
		s.keys.End(b.ProducerID, latest.Commits(b, &s.decoder)) // commit or abort the producer's open transaction
		return
	case batchCell == notSampled && s.keys.Size() == 0: // nothing to sample, and no sampled key that could be replaced
		return
	}
	for r, err := range s.decoder.Records(b) {
		if err != nil {
			s.startOver()
			return
		}
		if !r.HasKey {
			continue
		}
		w := latest.Write[cell]{Offset: r.Offset}
		if r.HasValue && s.inCell[batchCell] < keysPerCell {
			w.Note = batchCell
			s.inCell[batchCell]++
		}
		s.keys.Add(b, latest.KeyOf(r), w)
	}
}
