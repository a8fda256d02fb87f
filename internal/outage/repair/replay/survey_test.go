package replay

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOfSeveralBatchesAtAnOffsetOnlyTheContinuedOneIsTrusted(t *testing.T) {
	batch := func(offset int64, value string) []byte {
		return batchtest.NewBatch(offset, 1, batchtest.KV("k", value)).Encode()
	}
	refused := batch(0, "x")
	acknowledged := batch(0, "a")
	damage := batchtest.Noise(1, len(refused))
	for name, c := range map[string]struct {
		stored     [][]byte
		distrusted []int // indexes in stored
	}{
		"a failed append":                  {stored: [][]byte{refused, acknowledged, batch(1, "b")}, distrusted: []int{0}},
		"a retry of the second attempt":    {stored: [][]byte{refused, acknowledged, acknowledged, batch(1, "b")}, distrusted: []int{0, 1}},
		"a duplicate":                      {stored: [][]byte{acknowledged, acknowledged, batch(1, "b")}, distrusted: []int{1}},
		"a gap follows":                    {stored: [][]byte{refused, acknowledged, batch(2, "b"), batch(3, "c")}, distrusted: []int{0, 1}},
		"nothing follows a retry":          {stored: [][]byte{acknowledged, batch(1, "x"), batch(1, "b"), batch(1, "b")}, distrusted: []int{1, 2, 3}},
		"at the end of a longer log":       {stored: [][]byte{acknowledged, batch(1, "x"), batch(1, "b")}, distrusted: []int{1, 2}},
		"nothing follows":                  {stored: [][]byte{refused, acknowledged}, distrusted: []int{0, 1}},
		"perhaps a damaged record's value": {stored: [][]byte{acknowledged, damage, refused, batch(1, "b")}, distrusted: []int{2}},
	} {
		p := batchtest.Partition{Topic: "t", Files: map[string][]byte{batchtest.FileName(0, ".log"): slices.Concat(c.stored...)}}
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		l, err := survey(t.Context(), copyAt(dir), 0, func(int64) bool { return false }, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for at := range l.misplaced {
			got = append(got, int(at.position)/len(refused))
		}
		slices.Sort(got)
		if !slices.Equal(got, c.distrusted) {
			t.Errorf("%s: distrusted %v, want %v", name, got, c.distrusted)
		}
	}
}
