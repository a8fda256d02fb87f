package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestDeletedOffsetsNoLongerCountAsGivenUp(t *testing.T) {
	s := kraft(t, "abcd", "abcd").copyDir("1/t-0", "intact").zero(0, 1, 2).zero(1, 1, 2).acceptLoss()
	s.repair()
	s.options.AcceptLoss = nil
	s.remove("1/t-0").copyDir("intact", "1/t-0")
	for start, want := range []int64{2, 2, 1, 0} {
		plan := s.purged(0, int64(start)).purged(1, int64(start)).plan()
		var reported int64
		for _, givenUp := range plan.Facts().GivenUp {
			reported += givenUp.Span.Last + 1 - givenUp.Span.First
		}
		repairtest.Equal(t, "a step that restores them", len(plan.Steps) > 0, want > 0)
		repairtest.Equal(t, "decisions", len(plan.Decisions), 0)
		repairtest.Equal(t, "offsets given up", reported, want)
	}
}
