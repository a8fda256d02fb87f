package digest

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestAnOldHighWatermarkDoesntMisplaceTheBatchAfterDamage(t *testing.T) {
	batch := func(offset int64) []byte { return batchtest.NewBatch(offset, 1, batchtest.KV("k", "v")).Encode() }
	damaged := batch(1)
	damaged[len(damaged)-2] ^= 0xff
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"replication-offset-checkpoint": {Data: []byte("0\n1\nt 0 2\n")},
		"t-0/00000000000000000000.log":  {Data: slices.Concat(batch(0), damaged, batch(2))},
	}); err != nil {
		t.Fatal(err)
	}
	s := storetest.Open(t, filepath.Join(dir, "t-0"))
	d, _, err := Of(t.Context(), s, s.Targets()[0].Partition)
	if err != nil || d.End != 3 || !slices.Equal(d.Damaged, []Range{{1, 1}}) {
		t.Errorf("%+v, %v", d, err)
	}
}
