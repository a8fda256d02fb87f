package disk

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

func TestAsFewReplicasAsPossibleAreMovedForRoom(t *testing.T) {
	sizes := map[string]int64{"small": 1, "large": roomToMake}
	repairtest.Equal(t, "one is enough", fmt.Sprint(largestToMove([]string{"small", "large"}, sizes)), "[large]")
	repairtest.Equal(t, "many small ones", len(largestToMove(slices.Repeat([]string{"small"}, triage.MostNamed+1), sizes)), triage.MostNamed)
}
