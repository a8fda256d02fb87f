package replay

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// BenchmarkManyKeys checks the copy of a replica with three million keys, of which the old
// one has lost a tenth without a trace.
func BenchmarkManyKeys(b *testing.B) {
	const batches, perBatch = 3000, 1000
	var copies [2]Copy
	for i := range copies {
		dir := filepath.Join(b.TempDir(), "t-0")
		if err := os.Mkdir(dir, 0o755); err != nil {
			b.Fatal(err)
		}
		f, err := os.Create(filepath.Join(dir, batchtest.FileName(0, ".log")))
		for n := 0; n < batches && err == nil; n++ {
			records := make([]batchtest.Record, perBatch)
			for r := range records {
				records[r] = batchtest.KV(fmt.Sprint(n*perBatch+r), "value")
			}
			if i == 0 || n%10 != 5 {
				_, err = f.Write(batchtest.NewBatch(int64(n*perBatch), 1, records...).Encode())
			}
		}
		if err != nil || f.Close() != nil {
			b.Fatal(err)
		}
		copies[i] = copyAt(dir)
	}
	for b.Loop() {
		if err := Check(b.Context(), Repair{Result: copies[0], Before: copies[1], Others: copies[:1], Compacted: true, Reach: Whole, Scratch: scratchIn(b.TempDir())}); err != nil {
			b.Fatal(err)
		}
	}
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportMetric(float64(memory.HeapSys)/(1<<20), "peak-MiB")
}
