package startup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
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

// The broker finds the log end by following the lengths, and stops silently at one that points past the end of the file.
func TestAWrongLengthLeavesTheLaterRecordsPastTheEnd(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "t-0")
	segment := batchtest.NewSegment(0)
	for offset := range int64(4) {
		segment.Add(batchtest.NewBatch(offset, 1000, batchtest.KV("key", "value")))
	}
	segment.Data[segment.Layout.Batches[1].Position+batchtest.PosLength+1] ^= 1
	if _, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}}).Write(filepath.Dir(dir)); err != nil {
		t.Fatal(err)
	}
	options := defaults()
	options.Clean = true
	if p := planFor(t, dir, options); !p.Loads || p.LogEnd != 1 || p.PastEnd.IntactRecords != 2 {
		t.Errorf("the log ends at %d, and leaves %+v", p.LogEnd, p.PastEnd)
	}
}

// purgedLog has eight batches of three records. Its log start offset is confirmed, and its broker has crashed.
type purgedLog struct {
	start, interval int64
	// change damages the batch with the index damaged.
	damaged int
	change  func(batch []byte)
}

const endOfPurgedLog = 24

func (p purgedLog) String() string { return fmt.Sprintf("log start %d, batch %d", p.start, p.damaged) }

func (p purgedLog) predict(t *testing.T) *startup.Prediction {
	t.Helper()
	record := batchtest.Record{Value: []byte("value")}
	var log []byte
	for i := range endOfPurgedLog / 3 {
		position := len(log)
		log = batchtest.NewBatch(int64(3*i), 1000, record, record, record).Append(log)
		if i == p.damaged {
			p.change(log[position:])
		}
	}
	dir := filepath.Join(t.TempDir(), "t-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{
		"../log-start-offset-checkpoint":    batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: p.start}),
		"leader-epoch-checkpoint":           batchtest.EpochCheckpoint(batchtest.EpochStart{Offset: p.start}),
		batchtest.FileName(0, ".log"):       log,
		batchtest.FileName(0, ".index"):     nil,
		batchtest.FileName(0, ".timeindex"): nil,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	options := defaults()
	options.Clean = false
	options.LogStart = p.start
	options.Interval = p.interval
	return planFor(t, dir, options)
}

func raiseBaseOffset(batch []byte) { batch[5] = 1 }

func lowerBaseOffset(batch []byte) { batch[7] = 0 }

// With an index entry for every batch, a wrong base offset makes recovery drop the whole segment.
func TestAWrongBaseOffsetMakesNoDeletedRecordALoss(t *testing.T) {
	for _, change := range []func([]byte){raiseBaseOffset, lowerBaseOffset} {
		for _, damaged := range []int{2, 4} {
			for _, start := range []int64{1, 6, 7, 9, 13, 15, 20, endOfPurgedLog} {
				log := purgedLog{start: start, interval: 1, damaged: damaged, change: change}
				if lost := log.predict(t).Lost; lost.Records != endOfPurgedLog-start || lost.IntactRecords != lost.Records {
					t.Errorf("%s: %+v", log, lost)
				}
			}
		}
	}
}

func TestADeletedBatchIsOnlyPastTheEndIfAFetchMeetsIt(t *testing.T) {
	const noEntry, entryAfterSomeBatches = 4096, 300
	for interval, want := range map[int64]int64{noEntry: 3, entryAfterSomeBatches: 0} {
		log := purgedLog{start: endOfPurgedLog - 1, interval: interval, damaged: 1, change: raiseBaseOffset}
		if pastEnd := log.predict(t).PastEnd; pastEnd.Records != want {
			t.Errorf("interval %d: %+v, want %d records", interval, pastEnd, want)
		}
	}
}

func TestADeletedSegmentNamesTheDamageThatTruncatedIt(t *testing.T) {
	for want, change := range map[finding.Code]func([]byte){
		finding.BatchCRCMismatch:    func(batch []byte) { batch[len(batch)-2] ^= 1 },
		finding.OffsetNotIncreasing: raiseBaseOffset,
	} {
		log := purgedLog{start: 20, interval: 1, damaged: 2, change: change}
		if d := log.predict(t).Decisions[0]; d.Action != startup.Delete || d.Damage != want {
			t.Errorf("%+v, want %s", d, want)
		}
	}
}
