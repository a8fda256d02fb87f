package replay

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

func TestWhichBatchShowsThatTheResultHasTheLaterVersion(t *testing.T) {
	type spans = [][2]int64
	damage := [2]int64{-1, -1}
	earlier := spans{{0, 2}, {3, 5}, {6, 8}}
	for name, c := range map[string]struct{ later, witnesses spans }{
		"the one that reaches the old end": {later: spans{{3, 4}, {5, 9}, {10, 11}}, witnesses: spans{{5, 9}}},
		"the last one of the log":          {later: spans{{3, 20}}, witnesses: spans{{3, 20}}},
		"after a shorter attempt":          {later: spans{{6, 6}, {3, 9}, {10, 11}}, witnesses: spans{{3, 9}}},
		"a damaged base offset":            {later: spans{{3, 5}, {12, 14}}},
		"a base offset that is too high":   {later: spans{{50, 52}, {12, 14}, {15, 17}}},
		"perhaps a damaged record's value": {later: spans{damage, {3, 9}, {10, 11}}},
	} {
		var finder seriesFinder
		for _, span := range slices.Concat(earlier, c.later) {
			b := &batch{Batch: new(recordbatch.Batch), first: span[0], last: span[1]}
			if span == damage {
				b = damageIn(0)
			}
			finder.add(b)
		}
		var got spans
		for _, s := range finder.replaced {
			got = append(got, [2]int64{s.witness.first, s.witness.last})
		}
		if !slices.Equal(got, c.witnesses) {
			t.Errorf("%s: got %v, want %v", name, got, c.witnesses)
		}
	}
}
