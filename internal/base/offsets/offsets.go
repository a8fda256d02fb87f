// Package offsets has ranges and sets of Kafka offsets.
package offsets

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/text"
)

// Span is a range of offsets. Both ends belong to it.
type Span struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// All has every offset that a record can have.
var All = Span{First: 0, Last: math.MaxInt64 - 1}

// Has reports whether an offset belongs to the span.
func (s Span) Has(offset int64) bool { return s.First <= offset && offset <= s.Last }

// Overlaps reports whether two spans have an offset in common.
func (s Span) Overlaps(o Span) bool { return s.First <= o.Last && o.First <= s.Last }

// Count returns the number of offsets.
func (s Span) Count() int64 { return s.Last - s.First + 1 }

// Spans is a set of offsets. Its spans are in ascending order, with a gap between any two of them.
type Spans []Span

// Between returns the offsets from one up to, but not including, another.
func Between(from, to int64) Spans {
	if from >= to {
		return nil
	}
	return Spans{{from, to - 1}}
}

// Union returns the set of the offsets in any of the spans.
func Union(spans ...Span) (set Spans) {
	byFirst := func(a, b Span) int { return cmp.Compare(a.First, b.First) }
	if !slices.IsSortedFunc(spans, byFirst) {
		spans = slices.SortedFunc(slices.Values(spans), byFirst)
	}
	for _, s := range spans {
		switch last := len(set) - 1; {
		case s.Last < s.First: // an empty span
		case last >= 0 && s.First-1 <= set[last].Last: // it overlaps the previous span, or directly follows it
			set[last].Last = max(set[last].Last, s.Last)
		default:
			set = append(set, s)
		}
	}
	return set
}

// Plus returns the offsets that are in s or in o. It copies both: in a loop, use Add,
// or collect the spans and call Union once.
func (s Spans) Plus(o Spans) Spans { return Union(slices.Concat(s, o)...) }

// Add changes s to have a span too. It is cheap for a span near the end.
func (s *Spans) Add(span Span) {
	untouched := s.firstReaching(span.First - 1)
	rest := (*s)[untouched:].Plus(Spans{span})
	*s = append((*s)[:untouched], rest...)
}

// Widen turns a set of at most one span into the one span that covers it and another span. It keeps track of where
// gaps are, when a list of all of them could take memory in proportion to a log.
func (s *Spans) Widen(span Span) {
	if len(*s) == 0 {
		*s = Spans{span}
	}
	hull := &(*s)[0]
	hull.First = min(hull.First, span.First)
	hull.Last = max(hull.Last, span.Last)
}

// Within returns the offsets of s that are in a span.
func (s Spans) Within(limit Span) (part Spans) {
	i := s.firstReaching(limit.First)
	for ; i < len(s) && s[i].First <= limit.Last && limit.First <= limit.Last; i++ {
		part = append(part, Span{max(s[i].First, limit.First), min(s[i].Last, limit.Last)})
	}
	return part
}

// Touches reports whether s has an offset of a span.
func (s Spans) Touches(span Span) bool {
	i := s.firstReaching(span.First)
	return i < len(s) && span.First <= span.Last && s[i].First <= span.Last
}

// Covers reports whether s has every offset of a span.
func (s Spans) Covers(span Span) bool {
	if span.Last < span.First {
		return true
	}
	i := s.firstReaching(span.First)
	return i < len(s) && s[i].First <= span.First && span.Last <= s[i].Last
}

// firstReaching returns the index of the first span that doesn't end before an offset.
func (s Spans) firstReaching(offset int64) int {
	return sort.Search(len(s), func(i int) bool { return s[i].Last >= offset })
}

// Intersect returns the offsets that are in s and in o.
func (s Spans) Intersect(o Spans) (both Spans) {
	for _, span := range o {
		both = append(both, s.Within(span)...)
	}
	return both
}

// Minus returns the offsets that are in s but not in o.
func (s Spans) Minus(o Spans) (rest Spans) {
	for _, span := range s {
		from := span.First
		for _, cut := range o.Within(span) {
			rest = append(rest, Between(from, cut.First)...)
			from = cut.Last + 1
		}
		rest = append(rest, Between(from, span.Last+1)...)
	}
	return rest
}

// Count returns the number of offsets.
func (s Spans) Count() (n int64) {
	for _, span := range s {
		n += span.Count()
	}
	return n
}

// End returns the offset after the last one, or 0.
func (s Spans) End() int64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1].Last + 1
}

// String names the offsets in a sentence. A last span that ends below 0 has an unknown end.
func (s Spans) String() string {
	if len(s) == 0 {
		return "no offsets"
	}
	first, last := s[0].First, s[len(s)-1].Last
	switch {
	case last < 0 && len(s) > 1 && s[len(s)-1].First == s[len(s)-2].Last+1:
		return fmt.Sprintf("%s, and perhaps later ones", s[:len(s)-1])
	case last < 0 && len(s) > 1:
		return fmt.Sprintf("%s, and %s", s[:len(s)-1], s[len(s)-1:])
	case last < 0:
		return fmt.Sprintf("any records from offset %d on", first)
	case first == last:
		return fmt.Sprintf("offset %d", first)
	case len(s) > mostListed:
		return fmt.Sprintf("%s between %d and %d", text.Count(s.Count(), "offset"), first, last)
	}
	ranges := make([]string, len(s))
	for i, span := range s {
		ranges[i] = text.Int(span.First)
		if span.Last > span.First {
			ranges[i] += "-" + text.Int(span.Last)
		}
	}
	return "offsets " + text.List(ranges, "and")
}

// mostListed is the number of spans that String lists one by one. For more, it only counts the offsets.
const mostListed = 3
