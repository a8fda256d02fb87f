package survey

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
)

func TestWithinYieldsExactlyTheBatchesOfASpan(t *testing.T) {
	s := newSite(t, "abc|de|f abc", digested("1"))
	p := s.partition()
	for first := range int64(6) {
		for last := first; last < 6; last++ {
			span := offsets.Span{First: first, Last: last}
			var got offsets.Spans
			for b, err := range p.OnBroker(0).Within(t.Context(), span) {
				s.Must(err)
				got = append(got, b.Span)
			}
			if digits(got) != digits(offsets.Spans{span}) {
				t.Errorf("%v: got %s", span, digits(got))
			}
		}
	}
	for range p.OnBroker(1).Within(t.Context(), offsets.Span{Last: 2}) {
		t.Error("a digest has no batches")
	}
}

func TestACursorContinuesWhereItStopped(t *testing.T) {
	cursor := intact.NewCursor(newSite(t, "abcde").partition().OnBroker(0).Within(t.Context(), offsets.Span{Last: 9}))
	defer cursor.Stop()
	for range cursor.UpTo(9) {
		break
	}
	for _, c := range []struct {
		upTo int64
		want string
	}{{2, "12"}, {2, ""}, {9, "34"}} {
		var got offsets.Spans
		for b := range cursor.UpTo(c.upTo) {
			got = append(got, b.Span)
		}
		if digits(got) != c.want {
			t.Errorf("up to %d: got %s, want %s", c.upTo, digits(got), c.want)
		}
	}
}
