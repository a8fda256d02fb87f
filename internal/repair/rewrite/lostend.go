package rewrite

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/merge"
)

// batchesAroundHoles yields the target's batches that show which transactions are open at its holes, of which the first
// begins at an offset. That takes all batches, unless the target is the replica's own log followed by a lost end.
func (l *Log) batchesAroundHoles(ctx context.Context, firstHole int64) survey.Batches {
	filled := slices.DeleteFunc(slices.Clone(l.Target.Pieces), func(p merge.Piece) bool { return p.Source == nil })
	isChanged := func(p merge.Piece) bool { return p.Source != &l.Replica.Copy || p.Healed || p.Last >= firstHole }
	onlyLacksEnd := len(filled) > 0 && !slices.ContainsFunc(filled, isChanged)
	// A transaction that began in remote storage may end anywhere in the local log.
	if onlyLacksEnd && l.Partition.InFull() && len(l.Earlier().Producers) == 0 {
		kept := offsets.Span{First: filled[0].First, Last: filled[len(filled)-1].Last}
		if last := l.Replica.OpenAtEnd(ctx, kept); last != nil {
			return last
		}
	}
	return l.splice(ctx, l.Target.Pieces)
}
