package rewrite

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestHowFarCheckpointsStayValid(t *testing.T) {
	type e = newLogEnd
	lostEnd := offsets.Between(7, 10)
	repairtest.Rows[e, int64]{
		"a placeholder keeps the lost offsets": {e{end: 10, dropFrom: 99, holes: lostEnd, lossAccepted: true, hasPlaceholders: true}, 10},
		"an old format uses them again":        {e{end: 10, dropFrom: 99, holes: lostEnd, lossAccepted: true}, 7},
		"the loss isn't accepted":              {e{end: 10, dropFrom: 99, holes: lostEnd}, 10},
		"the hole isn't at the end":            {e{end: 11, dropFrom: 99, holes: lostEnd, lossAccepted: true}, 11},
		"an empty log":                         {e{dropFrom: 99, lossAccepted: true}, 0},
		"records are dropped":                  {e{end: 10, dropFrom: 5}, 5},
		"the end is undecided":                 {e{end: 7, dropFrom: 99, undecided: true}, 99},
	}.Check(t, e.validTo)
}

func TestACorrectedBatchIsComparedWithTheOtherCopies(t *testing.T) {
	_, p := repairtest.Survey(drawn.New(t, "ab"))
	r := p.Replicas[0]
	piece := merge.Piece{Source: &r.Copy}
	compared := func() int64 {
		target := merge.Target{Writes: []merge.Segment{{Pieces: []merge.Piece{piece}}}}
		return mayContradict(p, r, &target).Count()
	}
	repairtest.Equal(t, "an unchanged batch", compared(), 0)
	piece.Healed = true
	repairtest.Equal(t, "a corrected batch", compared(), 1)
}
