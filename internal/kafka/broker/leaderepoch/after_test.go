package leaderepoch

import (
	"slices"
	"testing"
)

func TestAHistoryAfterAnEarlierOne(t *testing.T) {
	later := History{{Epoch: 2, StartOffset: 10}}
	for name, c := range map[string]struct{ earlier, want History }{
		"an earlier epoch":             {History{{Epoch: 1, StartOffset: 5}}, History{{Epoch: 1, StartOffset: 5}, later[0]}},
		"the same epoch began earlier": {History{{Epoch: 2, StartOffset: 5}}, History{{Epoch: 2, StartOffset: 5}}},
		"an epoch of another history":  {History{{Epoch: 3, StartOffset: 5}}, later},
		"an epoch without records":     {History{{Epoch: 1, StartOffset: 10}}, later},
	} {
		if got := later.After(c.earlier); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
