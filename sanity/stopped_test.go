package sanity

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// TestInterruptedUnitsCount: the summary includes what was read of a log before
// the run ended, and the damage found in it. Nothing is reported about the
// rest, and Done is not called for the unit.
func TestInterruptedUnitsCount(t *testing.T) {
	repeat := batchtest.Uniform(48<<20, 4000, batchtest.None)
	data := make([]byte, repeat.Size())
	if _, err := repeat.ReadAt(data, 0); err != nil {
		t.Fatal(err)
	}
	data[100_000] ^= 1 // a checksum near the start
	dir := filepath.Join(t.TempDir(), "small-0")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	offsets, times := repeat.RebuiltIndexes(4096)
	for name, content := range map[string][]byte{
		".log": data, ".index": batchtest.AppendIndex(nil, 0, offsets...), ".timeindex": batchtest.AppendTimeIndex(nil, 0, times...),
	} {
		if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, name)), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{dir, filepath.Join(dir, logFile)} {
		for _, workers := range []int{1, 3} {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var read atomic.Int64
			var findings []*finding.Finding
			disk := told(func(n int) {
				if read.Add(int64(n)) > 33<<20 { // up to 16 MiB after the damage are read to judge it
					cancel()
				}
			})
			o := Options{Workers: workers, Depth: Checksums, Done: func(u Unit) error { t.Errorf("%s is called done", u.Path); return nil }}
			if workers > 1 {
				disk = told(func(n int) {
					if n > 1<<19 { // reads of the log: the indexes are read first
						cancel()
					}
				})
			}
			summary, err := checkThrough(ctx, disk, resolve(t, path), o, func(f *finding.Finding) error { findings = append(findings, f); return nil })
			if !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", path, err)
			}
			if summary.Files == 0 || summary.Bytes >= int64(len(data)) && path != dir || summary.Batches >= repeat.Len() {
				t.Errorf("%s: %+v", path, summary)
			}
			if workers > 1 {
				continue
			}
			if summary.Batches < 100 || summary.Records < summary.Batches {
				t.Errorf("%s: %+v", path, summary)
			}
			if len(findings) != 1 || findings[0].Code != finding.BatchCRCMismatch || !strings.Contains(findings[0].Broker, "didn't read the rest") || summary.Errors != 1 {
				t.Errorf("%s: %v, %+v", path, findings, summary)
			}
		}
	}
}
