package facts

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A log dir of 20,000 segments and 2 TB, most of it holes. Nearly all of it is
// below the recovery points.
func BenchmarkLargeLogDir(b *testing.B) {
	const partitions, segments, size = 200, 100, 100 << 20
	dir := b.TempDir()
	write := func(name string, data []byte) {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			b.Fatal(err)
		}
	}
	first := filepath.Join(dir, "large-0")
	var points strings.Builder
	for p := range partitions {
		path := filepath.Join(dir, fmt.Sprintf("large-%d", p))
		if err := os.Mkdir(path, 0o700); err != nil {
			b.Fatal(err)
		}
		fmt.Fprintf(&points, "large %d %d\n", p, (segments-1)*1000)
		write(filepath.Join(path, batchtest.FileName((segments-1)*1000, ".snapshot")), batchtest.Snapshot())
		for s := range int64(segments) {
			base := s * 1000
			log := batchtest.FileName(base, ".log")
			if p > 0 {
				for _, suffix := range []string{".log", ".index", ".timeindex"} {
					if err := os.Link(filepath.Join(first, batchtest.FileName(base, suffix)), filepath.Join(path, batchtest.FileName(base, suffix))); err != nil {
						b.Fatal(err)
					}
				}
				continue
			}
			last := batchtest.NewBatch(base+999, 1_700_000_000_000+base, batchtest.Record{Value: []byte("last")}).Encode()
			position := int64(0)
			if s < segments-1 {
				write(filepath.Join(path, log), batchtest.NewBatch(base, 1_700_000_000_000+base, batchtest.Record{Value: []byte("first")}).Encode())
				position = size
			}
			f, err := os.OpenFile(filepath.Join(path, log), os.O_CREATE|os.O_WRONLY, 0o600)
			if err != nil {
				b.Fatal(err)
			}
			if _, err := f.WriteAt(last, position); err != nil {
				b.Fatal(err)
			}
			if err := f.Close(); err != nil {
				b.Fatal(err)
			}
			write(filepath.Join(path, batchtest.FileName(base, ".index")), batchtest.AppendIndex(nil, base, batchtest.IndexEntry{Offset: base + 999, Position: position}))
			write(filepath.Join(path, batchtest.FileName(base, ".timeindex")), batchtest.AppendTimeIndex(nil, base, batchtest.TimeEntry{Timestamp: 1_700_000_000_000 + base, Offset: base + 999}))
		}
	}
	write(filepath.Join(dir, "recovery-point-offset-checkpoint"), fmt.Appendf(nil, "0\n%d\n%s", partitions, points.String()))
	for b.Loop() {
		s, err := store.Open(b.Context(), []string{dir}, store.Options{Workers: 2})
		if err != nil {
			b.Fatal(err)
		}
		report, err := Read(b.Context(), s, Options{Depth: Quick})
		if err != nil || report.Replicas != partitions || len(report.Problems) > 0 || len(report.Unread) > 0 {
			b.Fatalf("%v: %d partitions, %+v, unread %v", err, report.Replicas, report.Problems[0].Finding, report.Unread)
		}
	}
}
