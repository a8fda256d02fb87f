package startup_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// For every log start offset and every damaged batch, the loss has exactly the records from that offset on.
func TestDeletedRecordsAreNoLoss(t *testing.T) {
	const end = 12
	record := func(delta int32) batchtest.Record {
		return batchtest.Record{OffsetDelta: delta, Value: []byte("value")}
	}
	batches := [][]int32{{0, 1, 2}, {0, 2}, {0, 1, 2}, {0, 1, 2}} // the cleaner has removed offset 4
	write := func(path string, content []byte) {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	logDir := t.TempDir()
	dir := filepath.Join(logDir, "t-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for start := range int64(end + 1) {
		write(filepath.Join(logDir, "log-start-offset-checkpoint"), batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: start}))
		write(filepath.Join(dir, "leader-epoch-checkpoint"), batchtest.EpochCheckpoint(batchtest.EpochStart{Offset: start}))
		for _, damaged := range []int{0, 2, 3} {
			var log []byte
			var want, wantIntact int64
			for i, deltas := range batches {
				var records []batchtest.Record
				for _, delta := range deltas {
					records = append(records, record(delta))
					// Recovery keeps what precedes the damage.
					if isLost := i >= damaged && int64(3*i)+int64(delta) >= start; isLost {
						want++
						if i != damaged {
							wantIntact++
						}
					}
				}
				batch := batchtest.NewBatch(int64(3*i), 1000, records...)
				for j, delta := range deltas {
					batch.Records[j].OffsetDelta = delta
				}
				log = batch.Append(log)
				if i == damaged {
					log[len(log)-2] ^= 1
				}
			}
			write(filepath.Join(dir, batchtest.FileName(0, ".log")), log)
			options := defaults()
			options.Clean = false
			options.LogStart = start
			lost := planFor(t, dir, options).Lost
			isRight := lost.Records == want && lost.IntactRecords == wantIntact && lost.Any() == (want > 0)
			if !isRight || !lost.RemovesData() || lost.Any() && lost.FirstOffset < start {
				t.Errorf("log start %d, batch %d damaged: %+v, want %d records, %d of them intact", start, damaged, lost, want, wantIntact)
			}
		}
	}
}
