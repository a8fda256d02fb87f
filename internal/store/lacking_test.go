package store

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
)

func TestEveryOverlappingLackIsFound(t *testing.T) {
	losses := []finding.Finding{{Offset: 1, LastOffset: 3}, {Offset: 4, LastOffset: 4}, {Offset: 8, LastOffset: 9}}
	sameLoss := func(a, b finding.Finding) bool { return a.Offset == b.Offset }
	for first := range int64(12) {
		for last := range int64(12) {
			span := offsets.Span{First: first, Last: last}
			want := slices.DeleteFunc(slices.Clone(losses), func(f finding.Finding) bool {
				return !span.Overlaps(offsets.Span{First: f.Offset, Last: f.LastOffset})
			})
			if got := Lacks(losses).overlapping(span); !slices.EqualFunc(got, want, sameLoss) {
				t.Errorf("offsets %d to %d: got %v, want %v", first, last, got, want)
			}
		}
	}
}
