package logcheck

import "testing"

// Each batch has ten records, and the log has reached offset 9.
func TestEarlier(t *testing.T) {
	const none = -1
	for _, c := range []struct {
		name   string
		next   int64
		firsts []int64
		want   int
	}{
		{"two swapped batches", -1, []int64{20, 10, 30}, 0},
		{"the first is stored too early", -1, []int64{30, 10, 20, 40}, 0},
		{"it belongs at the end", -1, []int64{30, 10, 20}, 0},
		{"two are stored too early", -1, []int64{50, 60, 10, 20, 30, 40, 70}, 1},
		{"one is stored too late", -1, []int64{20, 30, 10, 40}, 1},
		{"it is stored last", 40, []int64{20, 30, 10}, 1},
		{"a gap", -1, []int64{30, 40}, none},
		{"a foreign batch", -1, []int64{90, 10, 20, 30}, none},
		{"its offsets are taken", -1, []int64{30, 10, 20, 35, 45}, none},
		{"a wrong offset fills a gap by chance", -1, []int64{20, 30, 10, 50}, none},
		{"likewise at the end of the segment", 50, []int64{20, 30, 10}, none},
		{"it has almost enough room where it is", 49, []int64{20, 30, 10}, 1},
		{"it doesn't fill the gap", -1, []int64{25, 35, 10, 45}, none},
	} {
		s := Segment{Next: c.next}
		batches := tens(c.firsts...)
		w := &Window{Previous: 9, Batch: &batches[0], Ahead: batches[1:], Complete: true, MayBeCompacted: never}
		if got := s.Earlier(s.Order(w), w); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
