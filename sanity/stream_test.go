package sanity

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
)

// TestFirstFindingComesBeforeTheLastPartitionIsRead: findings in a log
// directory of many partitions are reported as they are found, and checked
// partitions aren't kept in memory.
func TestFirstFindingComesBeforeTheLastPartitionIsRead(t *testing.T) {
	const partitions = 2000
	root := t.TempDir()
	for i := range partitions {
		dir := filepath.Join(root, fmt.Sprintf("t-%d", i))
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, logFile), zoo.KV(0).Encode()[:50+i%20], 0o644); err != nil {
			t.Fatal(err)
		}
	}
	targets := resolve(t, root)
	var read, firstAt int64
	var start, end runtime.MemStats
	findings := 0
	disk := told(func(n int) { read += int64(n) })
	summary, err := checkThrough(context.Background(), disk, targets, Options{}, func(f *finding.Finding) error {
		if f.Code != finding.LogTornTail {
			return nil
		}
		if findings++; findings == 1 {
			firstAt = read
		}
		switch findings {
		case 100:
			runtime.GC()
			runtime.ReadMemStats(&start)
		case partitions - 100:
			runtime.GC()
			runtime.ReadMemStats(&end)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if findings != partitions || summary.Files < partitions {
		t.Errorf("%d findings in %d files", findings, summary.Files)
	}
	if firstAt*100 > read {
		t.Errorf("the first finding came after %d of %d bytes", firstAt, read)
	}
	grown := int64(end.HeapAlloc) - int64(start.HeapAlloc)
	t.Logf("first finding after %d of %d bytes; heap grew by %d bytes", firstAt, read, grown)
	if limit := int64(4 << 20); grown > limit {
		t.Errorf("the heap grew by %d bytes over the partitions", grown)
	}
}
