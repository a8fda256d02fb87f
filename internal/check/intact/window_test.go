package intact

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/offsets"
)

// order passes a series of batches through windows like a Reader.
func order(all []offsets.Span) (kept, left []offsets.Span) {
	expected := int64(0)
	for len(all) > 0 {
		w := all[:min(len(all), windowBatches)]
		breaks := 0
		for i := 1; i < len(w); i++ {
			if goesBackwards(w[i-1], w[i]) {
				breaks++
			}
		}
		i, placement := choose(w, expected, breaks)
		if placement == inOrder || placement == moved {
			kept = append(kept, w[i])
			expected = w[i].Last + 1
		} else {
			left = append(left, w[i])
		}
		all = slices.Delete(slices.Clone(all), i, i+1)
	}
	return kept, left
}

// tens returns a log of n batches with ten offsets each.
func tens(n int) []offsets.Span {
	var all []offsets.Span
	for i := range n {
		all = append(all, offsets.Span{First: int64(10 * i), Last: int64(10*i + 9)})
	}
	return all
}

func TestOrder(t *testing.T) {
	shifted := func(i int, by int64) func([]offsets.Span) []offsets.Span {
		return func(all []offsets.Span) []offsets.Span {
			all[i].First += by
			all[i].Last += by
			return all
		}
	}
	for name, c := range map[string]struct {
		damage func([]offsets.Span) []offsets.Span
		left   []offsets.Span
		order  bool // all of the original is kept
	}{
		"sound":                  {func(a []offsets.Span) []offsets.Span { return a }, nil, true},
		"swapped":                {func(a []offsets.Span) []offsets.Span { a[5], a[6] = a[6], a[5]; return a }, nil, true},
		"three the wrong way":    {func(a []offsets.Span) []offsets.Span { a[5], a[7] = a[7], a[5]; return a }, nil, true},
		"first two swapped":      {func(a []offsets.Span) []offsets.Span { a[0], a[1] = a[1], a[0]; return a }, nil, true},
		"last two swapped":       {func(a []offsets.Span) []offsets.Span { a[198], a[199] = a[199], a[198]; return a }, nil, true},
		"twice":                  {func(a []offsets.Span) []offsets.Span { return slices.Insert(a, 6, a[5]) }, []offsets.Span{{First: 50, Last: 59}}, true},
		"a run twice":            {func(a []offsets.Span) []offsets.Span { return slices.Insert(a, 8, a[5:8]...) }, []offsets.Span{{First: 50, Last: 59}, {First: 60, Last: 69}, {First: 70, Last: 79}}, true},
		"base far too high":      {shifted(5, 1<<40), []offsets.Span{{First: 50 + 1<<40, Last: 59 + 1<<40}}, false},
		"base a little too high": {shifted(5, 8), []offsets.Span{{First: 58, Last: 67}}, false},
		"on the next one's":      {shifted(5, 10), []offsets.Span{{First: 60, Last: 69}}, false},
		"base too low":           {shifted(5, -40), []offsets.Span{{First: 10, Last: 19}}, false},
		"a little too low":       {shifted(5, -2), []offsets.Span{{First: 48, Last: 57}}, false},
		"first too high":         {shifted(0, 512), []offsets.Span{{First: 512, Last: 521}}, false},
		"last too low":           {shifted(199, -512), []offsets.Span{{First: 1478, Last: 1487}}, false},
		"last but one too high":  {shifted(198, 16), []offsets.Span{{First: 1996, Last: 2005}}, false},
		"negative":               {shifted(5, -1<<63+100), []offsets.Span{{First: -1<<63 + 150, Last: -1<<63 + 159}}, false},
		"two too high":           {func(a []offsets.Span) []offsets.Span { return shifted(9, 1<<20)(shifted(5, 1<<20)(a)) }, []offsets.Span{{First: 50 + 1<<20, Last: 59 + 1<<20}, {First: 90 + 1<<20, Last: 99 + 1<<20}}, false},
	} {
		whole := tens(200)
		kept, left := order(c.damage(tens(200)))
		slices.SortFunc(left, func(a, b offsets.Span) int { return int(min(max(a.First-b.First, -1), 1)) })
		if !slices.Equal(left, c.left) {
			t.Errorf("%s: left %v, want %v", name, left, c.left)
		}
		want := len(whole)
		if !c.order {
			want -= len(c.left)
		}
		if len(kept) != want || slices.ContainsFunc(kept, func(s offsets.Span) bool { return !slices.Contains(whole, s) }) {
			t.Errorf("%s: kept %d, want %d: %v", name, len(kept), want, kept)
		}
		if !slices.IsSortedFunc(kept, func(a, b offsets.Span) int { return int(a.First - b.First) }) {
			t.Errorf("%s: kept %v", name, kept)
		}
	}
}

// A gap left by compaction doesn't count as out of order.
func TestOrderWithGaps(t *testing.T) {
	all := []offsets.Span{{First: 0, Last: 4}, {First: 100, Last: 100}, {First: 101, Last: 109}, {First: 5000, Last: 6000}, {First: 1 << 33, Last: 1<<33 + 1}}
	if kept, left := order(all); len(left) != 0 || !slices.Equal(kept, all) {
		t.Errorf("kept %v, left %v", kept, left)
	}
}

func FuzzOrder(f *testing.F) {
	f.Add([]byte{1, 2, 3})
	f.Add([]byte{5, 0, 9, 0, 2, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		var all []offsets.Span
		for i := 0; i+1 < len(data) && len(all) < 200; i += 2 {
			all = append(all, offsets.Span{First: int64(int8(data[i])), Last: int64(int8(data[i])) + int64(data[i+1]%8)})
		}
		kept, left := order(all)
		if len(kept)+len(left) != len(all) {
			t.Fatalf("%d of %d", len(kept)+len(left), len(all))
		}
		for i := 1; i < len(kept); i++ {
			if goesBackwards(kept[i-1], kept[i]) {
				t.Fatalf("kept %v", kept)
			}
		}
	})
}
