//go:build cost && unix

package worst

import (
	"bufio"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// withStrayBytes writes a log of empty batches, each followed by a byte. Read from such a byte, a header has a length of many megabytes.
func withStrayBytes(t *testing.T, batches int64) (partition string) {
	partition = logs(t, t.TempDir(), "stray-0")
	file, err := os.Create(filepath.Join(partition, batchtest.FileName(0, ".log")))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	w := bufio.NewWriter(file) // the peak memory of this process would count for its children too
	empty := batchtest.NewBatch(0, started, batchtest.Record{})
	empty.Records = nil
	for empty.BaseOffset = range batches {
		w.Write(append(empty.Encode(), 7))
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return partition
}

func TestMemoryDoesNotGrowWithTheDamages(t *testing.T) {
	const margin = 32 << 20
	few, many := withStrayBytes(t, 50_000), withStrayBytes(t, 400_000)
	for _, command := range [][]string{{"lookup", "--offset", "5"}, {"sanity-check"}} {
		_, _, small := run(t, command[0], append(command, few))
		code, _, large := run(t, command[0], append(command, many))
		if code != 3 || large > small+margin {
			t.Errorf("%s: exit %d; eight times the damages take %d MiB instead of %d", command[0], code, large>>20, small>>20)
		}
	}
}
