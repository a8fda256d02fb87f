package rewrite

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// batchesAroundHoles yields the target's batches that show which transactions are open at its holes, of which the first
// begins at an offset. earlier is the state of the producers before these batches. They include a later batch of each
// producer in purged that has one.
func (l *Log) batchesAroundHoles(ctx context.Context, firstHole int64, purged []statefile.ProducerEntry) (batches survey.Batches, earlier salvage.Earlier) {
	filled := slices.DeleteFunc(slices.Clone(l.Target.Pieces), func(p merge.Piece) bool { return p.Source == nil })
	isChanged := func(p merge.Piece) bool { return p.Source != &l.Replica.Copy || p.Healed || p.Last >= firstHole }
	onlyLacksEnd := len(filled) > 0 && !slices.ContainsFunc(filled, isChanged)
	// A transaction that began in remote storage may end anywhere in the local log.
	if onlyLacksEnd && l.Partition.InDepth() && len(l.Earlier().Producers) == 0 {
		kept := offsets.Span{First: filled[0].First, Last: filled[len(filled)-1].Last}
		if last := l.Replica.OpenAtEnd(ctx, kept, purged); last != nil {
			return last, l.Earlier()
		}
	}
	if earlier, ok := l.stateBeforeChanges(); ok {
		return l.splice(ctx, l.Target.Between(earlier.Offset, l.Target.End)), earlier
	}
	return l.splice(ctx, l.Target.Pieces), l.Earlier()
}

// stateBeforeChanges returns the offset of the oldest transaction that is open where the first changed window begins, and
// the producers with the coordinator epochs that their new markers need. No hole affects anything before that offset.
func (l *Log) stateBeforeChanges() (earlier salvage.Earlier, ok bool) {
	segments := l.Replica.Listing.Segments
	earlier.Offset = window.Around(segments, l.InQuestion())[0].First
	producers, ok := window.ProducersAt(segments, earlier.Offset)
	for _, p := range producers {
		if p.InTransaction() {
			earlier.Offset = min(earlier.Offset, p.CurrentTxnFirstOffset)
			p.CurrentTxnFirstOffset = -1 // its batches will be read
		}
		earlier.Producers = append(earlier.Producers, p)
	}
	return earlier, ok && earlier.Offset > l.Target.Start()
}
