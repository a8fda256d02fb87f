package salvage

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A million batches of one record: the cost of a batch, not that of its bytes.
func BenchmarkOneRecordBatches(b *testing.B) {
	one := batchtest.NewSegment(0, batchtest.NewBatch(0, 1000, batchtest.Record{Value: batchtest.Noise(1, 91)}))
	log := batchtest.NewRepeat(one, 1_000_000*int64(len(one.Data)), 1)
	dir := filepath.Join(b.TempDir(), "t-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		b.Fatal(err)
	}
	var data bytes.Buffer
	_, err := log.WriteTo(&data)
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), data.Bytes(), 0o600)); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(log.Size())
	for b.Loop() {
		c := call{Paths: []string{dir}, Request: Request{OutDir: b.TempDir()}}
		if err := c.run(b.Context(), nil, new(result).tell); err != nil {
			b.Fatal(err)
		}
	}
}
