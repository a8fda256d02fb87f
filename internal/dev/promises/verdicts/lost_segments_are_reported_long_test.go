//go:build long

package verdicts

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// A log that is cut between two batches has no damaged byte.
func TestAllCommandsReportALogThatWasCutBetweenBatches(t *testing.T) {
	for _, segment := range exampleSegments {
		partition := copyOfExamplePartition(t)
		log := filepath.Join(partition, logdir.FileName(segment.First, logdir.KindLog))
		data, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		for batch, err := range recordbatch.Headers(bytes.NewReader(data), int64(len(data)), 0) {
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(log, data[:batch.Position], 0o644); err != nil {
				t.Fatal(err)
			}
			lost := offsets.Span{First: batch.BaseOffset(), Last: segment.Last}
			expectLossEverywhere(t, partition, lost)
			expectLosses(t, "rebuild-index --only-damaged", partition, 3, lost)
			expectLosses(t, "dump", log, 3, lost)
		}
	}
}
