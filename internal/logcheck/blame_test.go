package logcheck

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Each batch has two records.
func TestFewestFaultsWin(t *testing.T) {
	for _, c := range []struct {
		name    string
		next    int64
		offsets []int64
		want    string
	}{
		{"only the second has room", -1, []int64{0, 10, 3, 14, 16}, "#2 12-13 then 14"},
		{"only the first has room", -1, []int64{0, 10, 8, 12, 14}, "#1 2-7 then 8"},
		{"the next segment leaves no room", 12, []int64{0, 10, 8}, "#1 2-7 then 8"},
		{"a tie", 30, []int64{0, 10, 8}, "#2 2-29 or #1 then 30"},
		{"no gap is left", -1, []int64{0, 66, 4}, "#1 2-3 then 4"},
		{"two wrong offsets", -1, []int64{0, 18, 36, 6, 8}, "#1 2-5 then 6"},
		{"a moved batch is one fault", 8, []int64{0, 2, 6, 4}, "#3 4-5 then 8"},
		{"a copy after a gap", -1, []int64{0, 4, 4, 6}, "#2 then 6"},
		{"a leap", -1, []int64{0, 1 << 40}, "#1 2-3"},
	} {
		data, size := logOf(c.offsets...)
		if _, found := walkOver(t, Segment{Next: c.next}, data, 0); summary(found, size) != c.want {
			t.Errorf("%s: %s, want %s", c.name, summary(found, size), c.want)
		}
	}
}

// In a closed segment without gaps, one or two flipped offsets never make an intact batch look misplaced.
func TestNoIntactBatchIsBlamed(t *testing.T) {
	const batches = 8
	original := []int64{0, 2, 4, 6, 8, 10, 12, 14}
	intact, size := logOf(original...)
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		data := slices.Clone(intact)
		offsets := slices.Clone(original)
		flipped := random.Perm(batches)[:1+random.IntN(2)]
		for _, i := range flipped {
			offsets[i] ^= 1 << random.IntN([]int{6, 62}[random.IntN(2)])
			binary.BigEndian.PutUint64(data[int64(i)*size:], uint64(offsets[i]))
		}
		if looksMoved := slices.Equal(slices.Sorted(slices.Values(offsets)), original); looksMoved {
			continue
		}
		_, found := walkOver(t, Segment{Next: 2 * batches}, data, 0)
		if len(found) == 0 {
			t.Errorf("%v: no finding", offsets)
		}
		for _, f := range found {
			isRight := slices.Contains(flipped, int(f.Position/size))
			namesRight := f.Detail.OtherPosition != nil && slices.Contains(flipped, int(*f.Detail.OtherPosition/size))
			if !isRight && !namesRight {
				t.Errorf("%v: %s", offsets, summary(found, size))
			}
		}
	}
}
