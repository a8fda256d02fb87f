package assess

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// BenchmarkLostSegments should take ten times as long for ten times as many.
func BenchmarkLostSegments(b *testing.B) {
	for _, gaps := range []int{1_500, 15_000} {
		b.Run(fmt.Sprint(gaps), func(b *testing.B) {
			dir := b.TempDir()
			for i := range int64(gaps + 1) {
				if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(2*i, ".log")), batchtest.OneRecord(2*i), 0o644); err != nil {
					b.Fatal(err)
				}
			}
			for b.Loop() {
				s := storetest.With(b, store.Options{TopicFlags: store.TopicFlags{Policy: evidence.PolicyDelete}}, dir)
				if lost := In(s).MissingIn(s.Targets()[0].Partition, offsets.All); len(lost) != gaps {
					b.Fatalf("%d losses", len(lost))
				}
			}
		})
	}
}
