package store_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The log of a ZooKeeper broker begins at offset 10.
func TestALogThatBeginsLate(t *testing.T) {
	const day = 24 * time.Hour
	type files map[string]string
	const epochAt0, none = "0\n1\n0 0\n", finding.Severity(99)
	topicID, ofKRaft := string(batchtest.PartitionMetadata([16]byte{1})), string(batchtest.MetaProperties(1, "c", [16]byte{1}))
	oldProducerAt := func(offset int64) string {
		return string(batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 7, LastOffset: offset, Timestamp: 1, CurrentTxnFirstOffset: -1}))
	}
	for _, c := range []struct {
		name, topic string
		// age is that of the first record, and span how much later the newest segment begins.
		age, span time.Duration
		files     files
		// first is the first offset of the finding.
		first int64
		want  finding.Severity
	}{
		{name: "Kafka has moved the epoch", files: files{"t-0/leader-epoch-checkpoint": "0\n1\n0 10\n"}, want: none},
		{name: "somebody has deleted a segment", want: finding.Error},
		{name: "the broker was deleting it", files: files{"t-0/00000000000000000000.log.deleted": logOf(0, 10)}, want: none},
		{name: "the broker was deleting several", files: files{"t-0/00000000000000000000.log.deleted": logOf(0, 4), "t-0/00000000000000000004.log.deleted": logOf(4, 10)}, want: none},
		{name: "the broker was deleting only a part", files: files{"t-0/00000000000000000000.log.deleted": logOf(0, 4)}, first: 4, want: finding.Error},
		{name: "a leftover without batches", files: files{"t-0/00000000000000000000.log.deleted": ""}, want: finding.Error},
		{name: "the log start is past it", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 10\n"}, want: none},
		{name: "it is tiered", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 0\n"}, want: finding.Info},
		{name: "it is purged, and nothing shows tiering", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 1\n", "t-0/partition.metadata": topicID}, first: 1, want: finding.Error},
		{name: "it is purged, and the broker uses tiering", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 1\n", "__remote_log_metadata-0/x": ""}, first: 1, want: finding.Warning},
		{name: "a missing disk may show tiering", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 1\n", "meta.properties": ofKRaft}, first: 1, want: finding.Warning},
		{name: "the cleaner has worked on it", age: 8 * day, files: files{"cleaner-offset-checkpoint": "0\n1\nt 0 11\n"}, want: finding.Error},
		{name: "only an old marker dates it", files: files{"t-0/00000000000000000010.snapshot": oldProducerAt(3)}, want: finding.Error},
		{name: "an old marker ends it", files: files{"t-0/00000000000000000010.snapshot": oldProducerAt(8)}, want: finding.Warning},
		{name: "Confluent has tiered it", files: files{"t-0/00000000000000000000.tierstate": ""}, want: none},
		{name: "the default retention was due", age: 8 * day, want: finding.Warning},
		{name: "the log has outlived the default retention", age: 30 * day, span: 20 * day, want: finding.Error},
		{name: "no retention applies", topic: "__consumer_offsets", age: 8 * day, want: finding.Error},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := &batchtest.Partition{Topic: "t"}
			if c.topic != "" {
				p.Topic = c.topic
			}
			begins := time.Now().Add(-c.age)
			for i, at := range []time.Time{begins, begins, begins.Add(c.span)} {
				segment := batchtest.NewSegment(10 + int64(i))
				segment.Add(batchtest.NewBatch(10+int64(i), at.UnixMilli(), batchtest.KV("k", "v")))
				p.Segments = append(p.Segments, segment)
			}
			dir := t.TempDir()
			logDir := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Files: map[string][]byte{"meta.properties": []byte("version=0\nbroker.id=1\n")}}
			must(t, logDir.Write(dir))
			must(t, os.WriteFile(filepath.Join(dir, p.Topic+"-0", "leader-epoch-checkpoint"), []byte(epochAt0), 0o600))
			for name, content := range c.files {
				must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
				must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
			}

			s := storetest.Open(t, dir)
			ref, _ := s.Dirs()[0].Ref(p.Topic, 0)
			listing, err := ref.Open()
			must(t, err)
			account, err := s.Evidence(listing).Partition(listing, evidence.Known{})
			must(t, err)
			got := none
			for _, f := range account.Findings {
				if f.Offset == c.first && f.LastOffset == 9 {
					got = f.Severity
				}
			}
			if got != c.want || (got == finding.Error) != (len(account.Missing) == 1) {
				t.Errorf("%v, want %v: %+v", got, c.want, account.Findings)
			}
		})
	}
}

// logOf returns a log with one record for each offset from first to before end.
func logOf(first, end int64) string {
	segment := batchtest.NewSegment(first)
	for offset := first; offset < end; offset++ {
		segment.Add(batchtest.NewBatch(offset, time.Now().UnixMilli(), batchtest.KV("k", "v")))
	}
	return string(segment.Data)
}

// checkInLogDir writes a log dir of a ZooKeeper broker with one partition, and checks that partition.
func checkInLogDir(t *testing.T, p *batchtest.Partition, files map[string][]byte) *evidence.PartitionState {
	t.Helper()
	dir := t.TempDir()
	files["meta.properties"] = []byte("version=0\nbroker.id=1\n")
	logDir := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Clean: true, Files: files}
	must(t, logDir.Write(dir))
	s := storetest.Open(t, dir)
	listing, err := s.Dirs()[0].Partitions[0].Open()
	must(t, err)
	account, err := s.Evidence(listing).Partition(listing, evidence.Known{})
	must(t, err)
	return account
}

// The segment had the base offset 0, and batches at the offsets 100 and 2^31+200.
func TestASegmentThatTheBrokerHasSplitIsNoLoss(t *testing.T) {
	p := &batchtest.Partition{Topic: "t", Files: map[string][]byte{"leader-epoch-checkpoint": []byte("0\n1\n0 0\n")}}
	for _, offset := range []int64{100, 1<<31 + 200} {
		p.Segments = append(p.Segments, batchtest.NewSegment(offset, batchtest.NewBatch(offset, time.Now().UnixMilli(), batchtest.KV("k", "v"))))
	}
	for _, f := range checkInLogDir(t, p, map[string][]byte{}).Findings {
		if f.Severity > finding.Info {
			t.Errorf("%s: %s", f.Code, f.Message)
		}
	}
}

func TestOnlyRecordsAboveTheLogStartNeedASnapshot(t *testing.T) {
	batch := batchtest.NewBatch(0, time.Now().UnixMilli(), batchtest.KV("a", "1"), batchtest.KV("b", "2"))
	batch.ProducerID, batch.ProducerEpoch, batch.BaseSequence = 7, 0, 0
	p := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0, batch)}}
	p.Files = map[string][]byte{batchtest.FileName(2, ".snapshot"): nil}
	for logStart, want := range []int64{2, 1, 0} {
		starts := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: int64(logStart)})
		var atStake int64
		for _, f := range checkInLogDir(t, p, map[string][]byte{"log-start-offset-checkpoint": starts}).Findings {
			atStake += f.Records()
		}
		if atStake != want {
			t.Errorf("log start %d: the findings are about %d records, want %d", logStart, atStake, want)
		}
	}
}
