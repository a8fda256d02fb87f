//go:build cost && unix

package worst

import (
	"bufio"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// withStrayBytes writes a log with copies of a batch, of which the first are followed by a stray byte each. Read from such a byte, a
// header declares a length of many megabytes.
func withStrayBytes(t *testing.T, batch batchtest.Batch, copies, damages int64) (partition string) {
	partition = logs(t, t.TempDir(), "stray-0")
	file, err := os.Create(filepath.Join(partition, batchtest.FileName(0, ".log")))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	w := bufio.NewWriter(file) // the peak memory of this process would count for its children too
	for offset := range copies {
		batch.BaseOffset = offset
		w.Write(batch.Encode())
		if offset < damages {
			w.WriteByte(7)
		}
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return partition
}

func TestMemoryDoesNotGrowWithTheDamages(t *testing.T) {
	const margin = 32 << 20
	empty := batchtest.NewBatch(0, started, batchtest.Record{})
	empty.Records = nil
	memoryFor := func(damages int64) int64 {
		code, _, memory := run(t, "lookup", []string{"lookup", "--offset", "5", withStrayBytes(t, empty, damages, damages)})
		if code != 3 {
			t.Errorf("%d damages: exit %d", damages, code)
		}
		return memory
	}
	if few, many := memoryFor(50_000), memoryFor(400_000); many > few+margin {
		t.Errorf("eight times the damages take %d MiB instead of %d", many>>20, few>>20)
	}
}

func TestMemoryDoesNotGrowWithTheLengthInGarbage(t *testing.T) {
	const most = 160 << 20
	partition := withStrayBytes(t, batchtest.NewBatch(0, started, batchtest.Record{Value: make([]byte, 100_000)}), 1100, 4)
	for _, command := range []string{"lookup --offset 5", "sanity-check", "dump", "rebuild-index", "transactions", "status --full", "recovery"} {
		if code, _, memory := run(t, command, append(strings.Fields(command), partition)); code != 3 || memory > most {
			t.Errorf("%s: exit %d, %d MiB", command, code, memory>>20)
		}
	}
}
