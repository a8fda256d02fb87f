package offsets

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSpansBehaveLikeSets(t *testing.T) {
	of := func(mask uint32) Spans {
		var spans []Span
		for offset := int64(31); offset >= 0; offset-- {
			if mask>>offset&1 == 1 {
				spans = append(spans, Span{offset, offset})
			}
		}
		return Union(spans...)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		a, b := random.Uint32()|random.Uint32(), random.Uint32()>>random.IntN(33)
		x, y := of(a), of(b)
		if !slices.Equal(x.Plus(y), of(a|b)) || !slices.Equal(x.Minus(y), of(a&^b)) || !slices.Equal(x.Intersect(y), of(a&b)) ||
			y.Count() != int64(bits.OnesCount32(b)) || y.End() != int64(bits.Len32(b)) {
			t.Fatalf("%v and %v", x, y)
		}
		span := Span{random.Int64N(32), random.Int64N(32)}
		asSet := Union(span)
		if x.Touches(span) != (x.Intersect(asSet) != nil) || x.Covers(span) != (asSet.Minus(x) == nil) {
			t.Fatalf("%#v and %#v", x, span)
		}
		want := x.Plus(asSet)
		x.Add(span)
		if !slices.Equal(x, want) {
			t.Fatalf("with %#v: %#v, not %#v", span, x, want)
		}
	}
}

func TestString(t *testing.T) {
	for want, spans := range map[string]Spans{
		"no offsets":                   nil,
		"offset 3":                     {{3, 3}},
		"offsets 3-5":                  {{3, 5}},
		"offsets 3-5 and 9":            {{3, 5}, {9, 9}},
		"offsets 1, 3-5 and 8-9":       {{1, 1}, {3, 5}, {8, 9}},
		"6 offsets between 1 and 9":    {{1, 1}, {3, 5}, {7, 7}, {9, 9}},
		"any records from offset 3 on": {{3, -1}},
		// The offsets 6 to 8 are not among them.
		"offsets 3-5, and perhaps later ones":           {{3, 5}, {6, -1}},
		"offsets 3-5, and any records from offset 9 on": {{3, 5}, {9, -1}},
	} {
		if got := spans.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
