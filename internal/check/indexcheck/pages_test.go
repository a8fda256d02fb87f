package indexcheck

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A page of another index that keeps the order is sampled, and few others are.
func TestSampleFindsAPageThatKeepsTheOrder(t *testing.T) {
	const width, perPage, count, foreign = 8, pageSize / 8, 200, 77
	for name, fault := range map[string]struct {
		shift  int64 // of the positions
		shares bool  // whether the time index has its offsets
	}{"other positions": {900, true}, "other offsets": {0, false}} {
		random, p := rand.New(rand.NewPCG(1, 2)), pages{width: width}
		var at point
		for slot := range count * perPage {
			at = point{at.offset + 1 + random.Int64N(20), at.value + 4097 + random.Int64N(500)}
			entry, isForeign := at, slot/perPage == foreign
			if isForeign {
				entry.value += fault.shift
			}
			if p.add(entry); !isForeign || fault.shares {
				p.share(slot)
			}
		}
		sample := p.sample()
		if len(sample) > 10 || !slices.ContainsFunc(sample, func(slot int) bool { return slot/perPage == foreign }) {
			t.Errorf("%s: sampled the slots %v", name, sample)
		}
	}
}
