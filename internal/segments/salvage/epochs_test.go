package salvage

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

func TestTheFirstEpochKeepsTheLogStart(t *testing.T) {
	type history = leaderepoch.History
	batches := history{{Epoch: 1, StartOffset: 120}}
	purged := history{{Epoch: 1, StartOffset: 215}, {Epoch: 2, StartOffset: 230}}
	for name, c := range map[string]struct {
		sources           history
		end, deletedBelow int64
		want              history
	}{
		"the log ends before it":    {purged, 160, 215, purged[:1]},
		"the log ends at it":        {purged, 215, 215, purged[:1]},
		"the log goes on":           {purged, 220, 215, purged[:1]},
		"a later deletion":          {purged, 160, 200, purged[:1]},
		"another replica proves it": {batches, 160, 215, purged[:1]},
		"nothing was deleted":       {batches, 160, 0, batches},
	} {
		if got := checkpointFor(c.sources, batches, 120, c.end, c.deletedBelow); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
