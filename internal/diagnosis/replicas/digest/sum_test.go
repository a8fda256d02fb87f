package digest

import (
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

func batch(r *rand.Rand, offset int64, span int32) *recordbatch.Batch {
	return &recordbatch.Batch{Magic: 2, Offset: offset, Size: 61 + r.Int64N(1<<20), PartitionLeaderEpoch: r.Int32N(9), CRC: r.Uint32(), LastOffsetDelta: span}
}

// If one batch of a cell was changed or is missing, Locate returns its offsets. For
// two such batches it reports that it is more than one.
func TestLocate(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, base := range []int64{0, 1 << 20, 1 << 40, 1<<62 + 1<<61} {
		for range 1000 {
			width := int64(1) << (4 + r.IntN(20))
			from := base / width * width
			var sum Sum
			for range 50 {
				s := batchSum(batch(r, from+r.Int64N(width), r.Int32N(100)))
				sum.Add(s)
			}
			at, span := from+r.Int64N(width), r.Int32N(1000)
			one, other, second := batchSum(batch(r, at, span)), batchSum(batch(r, at, span)), batchSum(batch(r, from+r.Int64N(width), 5))
			with, changed, both := sum, sum, sum
			with.Add(one)
			changed.Add(other)
			both.Add(other)
			both.Add(second)
			for name, d := range map[string]Sum{"missing": with.Minus(sum), "changed": with.Minus(changed), "too much": changed.Minus(with)} {
				if first, last, ok := d.Locate(from, width); !ok || first != at || last != at+int64(span) {
					t.Fatalf("%s at %d in %d+%d: %d %d %v", name, at, from, width, first, last, ok)
				}
			}
			if first, _, ok := with.Minus(both).Locate(from, width); ok {
				t.Fatalf("two batches are taken for one at %d", first)
			}
			if _, _, ok := with.Minus(with).Locate(from, width); ok {
				t.Fatal("equal cells differ")
			}
		}
	}
}

// However a log is divided into segments, its cells are the same, and there are no
// more than allowed.
func TestCellsAdd(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		const most = 32
		var whole, joined, part Cells
		offset := r.Int64N(1 << 40)
		for range 1 + r.IntN(500) {
			s := batchSum(batch(r, offset, 0))
			whole.add(offset, s, most)
			part.add(offset, s, most)
			if r.IntN(50) == 0 {
				joined.Add(part, most)
				part = Cells{}
			}
			offset += 1 + r.Int64N(1<<r.IntN(30))
		}
		joined.Add(part, most)
		if len(whole.Sums) > most || len(joined.Sums) > most {
			t.Fatalf("%d and %d cells", len(whole.Sums), len(joined.Sums))
		}
		shift := max(whole.Shift, joined.Shift)
		whole.Widen(shift)
		joined.Widen(shift)
		for i := min(whole.First, joined.First); i < whole.First+most; i++ {
			if whole.At(i) != joined.At(i) {
				t.Fatalf("cell %d of 2^%d: %+v %+v", i, shift, whole.At(i), joined.At(i))
			}
		}
	}
}
