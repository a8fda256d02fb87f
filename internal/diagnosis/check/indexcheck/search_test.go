package indexcheck

import "testing"

func TestASearchReadsTheZerosOfARolledIndexAsEntries(t *testing.T) {
	x := offsetsOf(t, pairs{{19, 100}, {29, 200}, {}}.offsets())
	validLog(4).feed(x, new(rolled))
	slotOf := x.offsetSearch()
	for offset, want := range map[int64]int{28: 0, 29: 1, 30: -1} {
		if got := slotOf(offset); got != want {
			t.Errorf("offset %d is at slot %d, want %d", offset, got, want)
		}
	}
	if low, high := x.fetchEndsBoundedBy(1); low != 100 || high != 200 {
		t.Errorf("the last entry bounds the positions %d to %d, want 100 to 200", low, high)
	}
}
