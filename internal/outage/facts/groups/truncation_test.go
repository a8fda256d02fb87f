package groups_test

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A log keeps some of its batches, and then gets new ones in a later leader epoch. Whether the commit's epoch or only
// the timestamps show that, the group continues at the first new record.
func TestAGroupContinuesWhereTheLogWasCut(t *testing.T) {
	const committedAt, committedOffset, oldEpoch = 1_700_000_000_000, 1000, 3
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		kept := random.IntN(3) * random.IntN(10)
		added := random.IntN(3) * random.IntN(10)
		commitsEpoch := random.IntN(2) == 0

		log := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0)}, IndexInterval: 200}
		var end, cut int64
		for i := range kept + added {
			if i > 0 && random.IntN(4) == 0 {
				log.Segments = append(log.Segments, batchtest.NewSegment(end))
			}
			timestamp := committedAt - 1 - random.Int64N(1000)
			if i >= kept && !commitsEpoch { // with an epoch, producers may even date new records in the past
				timestamp = committedAt + 1 + random.Int64N(1000)
			}
			b := batchtest.NewBatch(end, timestamp, make([]batchtest.Record, 1+random.IntN(5))...)
			end = b.LastOffset() + 1
			b.LeaderEpoch = oldEpoch + 1
			if i < kept {
				b.LeaderEpoch = oldEpoch
				cut = end
			}
			log.Segments[len(log.Segments)-1].Add(b)
		}

		epoch := int32(-1)
		if commitsEpoch {
			epoch = oldEpoch
		}
		root := writeLogDir(t, log, commitAt(committedOffset, epoch, committedAt))
		got := loadGroups(t, root)[0].Offsets[0].Progress.Now()
		// If nothing looks new and the commit has no epoch, new records may only be dated in the past.
		want := cut
		if added == 0 && !commitsEpoch {
			want = 0
		}
		// No metadata shows the other replicas, so without new records this one may only be lagging.
		if got.At != want || got.Obstacle != groups.PastEnd || got.MayBeValid() != (added == 0) {
			t.Errorf("seed %d: got %+v, want %+v", seed, got, want)
		}
	}
}

// The log has three segments of ten records.
func TestWhichRecordsAGroupMayNotHaveRead(t *testing.T) {
	const committedAt, none = 1_700_000_000_000, 3
	for name, c := range map[string]struct {
		offset int64
		epoch  int32
		epochs [3]int32
		// dated and modified are the first segments whose records and whose file are newer than the commit.
		dated, modified int
		zooKeeper       bool
		obstacle        groups.Obstacle
		at              int64
	}{
		"lagging":                       {15, 0, [3]int32{0, 0, 1}, 2, 2, false, groups.NoObstacle, 15},
		"at a new epoch":                {20, 0, [3]int32{0, 0, 1}, 2, 2, false, groups.NoObstacle, 20},
		"cut, and grown again":          {25, 0, [3]int32{0, 1, 1}, 1, 1, false, groups.Overwritten, 10},
		"begun again, and grown":        {30, 0, [3]int32{2, 2, 2}, 0, 0, false, groups.Overwritten, 0},
		"only the epoch suggests that":  {25, 0, [3]int32{0, 1, 1}, none, 1, false, groups.NoObstacle, 10},
		"the same, at the log end":      {30, 0, [3]int32{0, 0, 1}, none, 1, false, groups.NoObstacle, 20},
		"only the times suggest that":   {25, -1, [3]int32{}, 0, 0, true, groups.NoObstacle, 0},
		"the same, at a new epoch":      {20, 0, [3]int32{0, 0, 1}, 0, 0, false, groups.NoObstacle, 0},
		"cut, and never restarted":      {99, -1, [3]int32{}, none, 0, false, groups.PastEnd, 30},
		"event times after a restart":   {99, -1, [3]int32{1, 2, 3}, none, 1, false, groups.PastEnd, 10},
		"the commit has the last epoch": {99, 3, [3]int32{1, 2, 3}, none, 0, false, groups.PastEnd, 30},
		"no file was written since":     {99, -1, [3]int32{1, 2, 3}, none, none, false, groups.PastEnd, 30},
		"event times with ZooKeeper":    {99, 0, [3]int32{}, none, 0, true, groups.PastEnd, 0},
		"cut with ZooKeeper":            {99, 0, [3]int32{}, none, 2, true, groups.PastEnd, 30},
	} {
		timeOf := func(segment, firstNewer int) int64 { return committedAt + int64(segment-firstNewer+1)*1000 }
		log := &batchtest.Partition{Topic: "t"}
		for i, epoch := range c.epochs {
			b := batchtest.NewBatch(int64(10*i), timeOf(i, c.dated), make([]batchtest.Record, 10)...)
			b.LeaderEpoch = epoch
			log.Segments = append(log.Segments, batchtest.NewSegment(int64(10*i), b))
		}
		root := writeLogDir(t, log, commitAt(c.offset, c.epoch, committedAt))
		if c.zooKeeper {
			if err := os.WriteFile(filepath.Join(root, "meta.properties"), []byte("version=0\nbroker.id=1\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for i := range c.epochs {
			file := filepath.Join(root, "t-0", logdir.FileName(int64(10*i), logdir.KindLog))
			if err := os.Chtimes(file, time.Time{}, time.UnixMilli(timeOf(i, c.modified))); err != nil {
				t.Fatal(err)
			}
		}
		if got := loadGroups(t, root)[0].Offsets[0].Progress.Now(); got.Obstacle != c.obstacle || got.At != c.at {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestARecordFromTheFutureDoesNotShowThatOffsetsWereReused(t *testing.T) {
	const committedAt, writtenAt = 1_700_000_000_000, 1_700_000_005_000
	for timestamp, want := range map[int64]bool{writtenAt: true, writtenAt + time.Minute.Milliseconds(): false} {
		segment := batchtest.NewSegment(0, batchtest.NewBatch(0, timestamp, batchtest.KV("k", "v")))
		root := writeLogDir(t, &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}}, commitAt(99, -1, committedAt))
		if err := os.Chtimes(filepath.Join(root, "t-0", logdir.FileName(0, logdir.KindLog)), time.Time{}, time.UnixMilli(writtenAt)); err != nil {
			t.Fatal(err)
		}
		if got := loadGroups(t, root)[0].Offsets[0].Progress; got.HasNewRecords != want || got.FirstUnread != 0 {
			t.Errorf("dated %d: %+v", timestamp, got)
		}
	}
}

// The partition has a record of a consumer group after one of a classic group with the same name.
func TestAContradictionStopsEveryGroupOfThePartition(t *testing.T) {
	pair := contradiction(0, "x").Records
	classic := pair[0]
	consumer := pair[1]
	log := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0)}}
	for want, records := range map[groups.Obstacle][]batchtest.Record{
		groups.Unloadable: {commit(0), classic, consumer},
		groups.NoObstacle: {commit(0), consumer, classic},
	} {
		if g := loadGroups(t, writeLogDir(t, log, records...))[0]; g.Progress()[0].Now().Obstacle != want {
			t.Errorf("%+v, want %q", g, want)
		}
	}
}

func commitAt(offset int64, epoch int32, timestamp int64) batchtest.Record {
	const epochAt, timeAt = 10, 16 // positions in the value
	record := commit(offset)
	binary.BigEndian.PutUint32(record.Value[epochAt:], uint32(epoch))
	binary.BigEndian.PutUint64(record.Value[timeAt:], uint64(timestamp))
	return record
}

// writeLogDir writes a log, and a partition of __consumer_offsets with some records.
func writeLogDir(t *testing.T, log *batchtest.Partition, records ...batchtest.Record) (root string) {
	t.Helper()
	commits := batchtest.NewSegment(0, batchtest.NewBatch(0, second(0), records...))
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", Clean: true, Partitions: []*batchtest.Partition{
		log, {Topic: "__consumer_offsets", Segments: []*batchtest.Segment{commits}},
	}}
	root = t.TempDir()
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	return root
}

func loadGroups(t *testing.T, root string) []groups.Group {
	t.Helper()
	result, err := groups.Load(t.Context(), storetest.Open(t, root), groups.All, topiclog.Unrated(func(f finding.Finding) { t.Errorf("%+v", f) }))
	if err != nil {
		t.Fatal(err)
	}
	return result.Groups
}

// A power cut keeps the time of a log, so that file looks newer than the commit.
func TestNoRewindIfNoBrokerHasRunSinceTheCut(t *testing.T) {
	const committedAt = 1_700_000_000_000
	records := func(offset int64) []byte {
		return batchtest.NewBatch(offset, committedAt-1, make([]batchtest.Record, 10)...).Encode()
	}
	placeholder := logcheck.EmptyPlaceholder(14, 0, committedAt-1)
	for name, c := range map[string]struct {
		log                    []byte
		watermark, continuesAt int64
	}{
		"as the crash left it":               {records(0), 15, 10},
		"a broker has lowered the watermark": {records(0), 10, 0},
		"repaired":                           {slices.Concat(records(0), placeholder), 15, 15},
		"a broker has run after the repair":  {slices.Concat(records(0), placeholder, records(15)), 25, 0},
	} {
		empty := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0)}}
		root := writeLogDir(t, empty, commitAt(99, 0, committedAt))
		for file, content := range map[string][]byte{
			"meta.properties":               []byte("version=0\nbroker.id=1\n"),
			"replication-offset-checkpoint": fmt.Appendf(nil, "0\n1\nt 0 %d\n", c.watermark),
			"t-0/00000000000000000000.log":  c.log,
		} {
			if err := os.WriteFile(filepath.Join(root, file), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := loadGroups(t, root)[0].Offsets[0].Progress.Now(); got.Obstacle != groups.PastEnd || got.At != c.continuesAt {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
