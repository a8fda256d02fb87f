package store_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	recoveryPoints = "recovery-point-offset-checkpoint"
	highWatermarks = "replication-offset-checkpoint"
	cleanerOffsets = "cleaner-offset-checkpoint"
)

// answer returns what an account says about offsets without a batch.
func answer(a *evidence.PartitionState) (says string) {
	for _, m := range a.Missing {
		says += fmt.Sprintf("lost %d-%d", m.First, m.Last)
	}
	for _, m := range a.Uncertain {
		says += fmt.Sprintf("uncertain %d-%d", m.First, m.Last)
	}
	return says
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The segment 900 to 1349 of the only replica is gone.
func TestGapBetweenSegments(t *testing.T) {
	const noLine = -1
	for _, c := range []struct {
		name      string
		cleanedTo int64
		zooKeeper bool
		fetched   bool // the snapshot after the gap knows no batch in it
		// leftover is the range of offsets in a .log.deleted file.
		leftover *offsets.Span
		want     string
	}{
		{name: "below the cleaner's offset", cleanedTo: 1350},
		{name: "above the cleaner's offset", cleanedTo: 450, want: "lost 900-1349"},
		{name: "partly above", cleanedTo: 1000, want: "lost 1000-1349"},
		{name: "no other replica has a cleaner", cleanedTo: 450, fetched: true, want: "lost 900-1349"},
		{name: "a pass is under way", cleanedTo: 450, leftover: &offsets.Span{First: 900, Last: 1349}},
		{name: "that pass has only reached a part", cleanedTo: 450, leftover: &offsets.Span{First: 900, Last: 999}, want: "lost 1000-1349"},
		{name: "that pass ends before the gap", cleanedTo: 450, leftover: &offsets.Span{First: 450, Last: 899}, want: "lost 900-1349"},
		{name: "an earlier pass has left a file", cleanedTo: 450, leftover: &offsets.Span{First: 0, Last: 449}, want: "lost 900-1349"},
		{name: "ZooKeeper: the snapshot proves it", cleanedTo: noLine, zooKeeper: true, want: "lost 900-1349"},
		{name: "ZooKeeper: it may be a follower", cleanedTo: 450, zooKeeper: true, fetched: true, want: "uncertain 900-1349"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := many(t)
			remove(t, filepath.Join(dir, "many-0", "*0900.*"))
			if write(t, filepath.Join(dir, cleanerOffsets), nil); c.cleanedTo != noLine {
				mark(t, dir, cleanerOffsets, c.cleanedTo)
			}
			if c.zooKeeper {
				must(t, os.RemoveAll(filepath.Join(dir, evidence.MetadataDir)))
			}
			if c.fetched {
				write(t, filepath.Join(dir, "many-0", "00000000000000001350.snapshot"), batchtest.Snapshot())
			}
			if had := c.leftover; had != nil {
				write(t, filepath.Join(dir, "many-0", batchtest.FileName(had.First, ".log.deleted")), []byte(logOf(had.First, had.Last+1)))
			}
			if got := answer(accountOf(t, dir)); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// The replica may have fetched the gap from 900 to 1349 from another one, whose cleaner has reached an offset.
func TestAnotherCleanerExplainsAGapAsFarAsItHasCome(t *testing.T) {
	for cleanedTo, want := range map[int64]string{450: "uncertain 900-1349", 1000: "uncertain 1000-1349", 1350: ""} {
		dir, other := many(t), many(t)
		for _, d := range []string{dir, other} {
			must(t, os.RemoveAll(filepath.Join(d, evidence.MetadataDir)))
		}
		remove(t, filepath.Join(dir, "many-0", "*0900.*"))
		write(t, filepath.Join(dir, "many-0", "00000000000000001350.snapshot"), batchtest.Snapshot())
		mark(t, dir, cleanerOffsets, 450)
		mark(t, other, cleanerOffsets, cleanedTo)
		s := storetest.Open(t, dir, other)
		ref, _ := s.Dirs()[0].Ref("many", 0)
		listing, err := ref.Open()
		must(t, err)
		state, err := s.Evidence(listing).Partition(listing, evidence.Known{})
		must(t, err)
		if got := answer(state); got != want {
			t.Errorf("cleaned to %d: %q, want %q", cleanedTo, got, want)
		}
	}
}

// A repair has given up the offsets 900 to 1349, and a follower has rolled at the batch that it wrote in their place.
func TestGapBeforeASubstitute(t *testing.T) {
	placeholder := evidence.Placeholder("many-0", 1349, 0, -1)
	record := batchtest.NewBatch(1349, 1000, batchtest.KV("k", "v")).Encode()
	hadRecords := batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 7, LastOffset: 1300, CurrentTxnFirstOffset: -1})
	for _, c := range []struct {
		name            string
		first, snapshot []byte
		want            string
	}{
		{"the follower has fetched the gap", placeholder, batchtest.Snapshot(), ""},
		{"it once had records in the gap", placeholder, hadRecords, "lost 900-1348"},
		{"a broker wrote the batch", record, batchtest.Snapshot(), "lost 900-1348"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := many(t)
			at := func(name string) string { return filepath.Join(dir, "many-0", name) }
			rest, err := os.ReadFile(at("00000000000000001350.log"))
			must(t, err)
			remove(t, at("*0900.*"))
			remove(t, at("*1350.*"))
			write(t, at("00000000000000001349.log"), slices.Concat(c.first, rest))
			write(t, at("00000000000000001349.snapshot"), c.snapshot)
			if got := answer(accountOf(t, dir)); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// The log has the offsets 0 to 449, and a line says that it had more.
func TestLinePastTheEnd(t *testing.T) {
	type lines map[string]int64
	for _, c := range []struct {
		name     string
		crashed  bool
		lines    lines
		namesake bool // is still there, to be deleted
		epoch    bool // a later one begins at offset 500
		noPolicy bool // no metadata rules compaction out
		want     string
	}{
		{name: "the cleaner's line of a namesake", lines: lines{recoveryPoints: 450, highWatermarks: 450, cleanerOffsets: 900}},
		{name: "only the cleaner's line", lines: lines{cleanerOffsets: 900}, want: "uncertain 450-899"},
		{name: "a clean stop", lines: lines{recoveryPoints: 500, highWatermarks: 450}, namesake: true, want: "lost 450-499"},
		{name: "a power failure", crashed: true, lines: lines{recoveryPoints: 0, highWatermarks: 500}, want: "lost 450-499"},
		{name: "a truncation", crashed: true, lines: lines{recoveryPoints: 500, highWatermarks: 450}, want: "uncertain 450-499"},
		{name: "an epoch after a clean stop", lines: lines{highWatermarks: 450}, epoch: true, want: "lost 450-499"},
		{name: "an epoch after a crash", crashed: true, lines: lines{highWatermarks: 450}, epoch: true, want: "lost 450-499"},
		{name: "an epoch after a cleaner's gap", crashed: true, lines: lines{highWatermarks: 450, cleanerOffsets: 0}, epoch: true, noPolicy: true, want: "uncertain 450-499"},
		{name: "a topic was created again", crashed: true, lines: lines{highWatermarks: 500}, namesake: true, want: "uncertain 450-499"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := many(t)
			for _, later := range []string{"0450", "0900", "1350", "1800", "2250"} {
				remove(t, filepath.Join(dir, "many-0", "*"+later+".*"))
			}
			remove(t, filepath.Join(dir, "*-checkpoint"))
			for file, offset := range c.lines {
				mark(t, dir, file, offset)
			}
			if c.noPolicy {
				must(t, os.RemoveAll(filepath.Join(dir, evidence.MetadataDir)))
			}
			if c.epoch {
				write(t, filepath.Join(dir, "many-0", "leader-epoch-checkpoint"), []byte("0\n2\n0 0\n1 500\n"))
			}
			if c.crashed {
				remove(t, filepath.Join(dir, ".kafka_cleanshutdown"))
			}
			if c.namesake {
				must(t, os.Mkdir(filepath.Join(dir, "many-0.0123456789abcdef0123456789abcdef-delete"), 0o755))
			}
			if got := answer(accountOf(t, dir)); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// assignment maps topics to the broker that has their only partition.
type assignment map[string]int32

func idOf(topic string) cluster.UUID { return cluster.UUID{1, topic[0]} }

// broker writes a log dir with partitions, and with the metadata as a snapshot up to an offset.
func broker(t *testing.T, node int32, metadata assignment, offset int64, topics ...string) string {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "meta.properties"), batchtest.MetaProperties(int(node), "c", [16]byte{9, byte(node)}))
	var lines []statefile.CheckpointEntry
	for _, topic := range topics {
		log := batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.KV("k", "v")))
		id := statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: idOf(topic)})
		_, err := (&batchtest.Partition{Topic: topic, Segments: []*batchtest.Segment{log}, Files: map[string][]byte{"partition.metadata": id}}).Write(dir)
		must(t, err)
		lines = append(lines, statefile.CheckpointEntry{Topic: topic, Offset: 1})
	}
	if lines != nil {
		write(t, filepath.Join(dir, highWatermarks), statefile.AppendOffsetCheckpoint(nil, lines))
	}
	if metadata == nil {
		return dir
	}
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", 21)}
	for topic, node := range metadata {
		p := &cluster.Partition{Replicas: []int32{node}, ISR: []int32{node}, Leader: node}
		records = append(records, cluster.TopicRecord(topic, idOf(topic)), cluster.PartitionRecord(idOf(topic), 0, p))
	}
	must(t, os.Mkdir(filepath.Join(dir, evidence.MetadataDir), 0o755))
	write(t, filepath.Join(dir, evidence.MetadataDir, fmt.Sprintf("%020d-0000000001.checkpoint", offset)), cluster.AppendCheckpoint(nil, 1, 1, records))
	return dir
}

// Broker 1 has a-0 and b-0, and no metadata log. One without meta.properties is among the paths.
func TestAMetadataLogWithoutIDsOnlyCountsIfItKnowsATopic(t *testing.T) {
	for _, c := range []struct {
		name      string
		metadata  assignment
		wantStray bool
	}{
		{"it is from another cluster", assignment{"c": 1}, false},
		{"it knows the other topic", assignment{"b": 1}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			other := broker(t, 2, c.metadata, 50)
			remove(t, filepath.Join(other, "meta.properties"))
			s := storetest.Open(t, filepath.Join(broker(t, 1, nil, 0, "a", "b"), "a-0"), other)
			p := s.Targets()[0].Partition
			a, err := s.Evidence(p).Partition(p, evidence.Known{})
			must(t, err)
			isStray := len(a.Findings) == 1 && a.Findings[0].Code == finding.PartitionStray
			if isStray != c.wantStray {
				t.Errorf("the findings are %+v", a.Findings)
			}
		})
	}
}

// Broker 1 has a-0 and b-0. The cluster's newer metadata doesn't assign a-0 to it.
func TestRetiredOrLost(t *testing.T) {
	for _, c := range []struct {
		name       string
		own, newer assignment
		want       finding.Severity
	}{
		{"deleted", assignment{"a": 1, "b": 1}, assignment{"b": 1}, finding.Info},
		{"moved", assignment{"a": 1, "b": 1}, assignment{"a": 2, "b": 1}, finding.Info},
		{"moved, without the broker's own metadata", nil, assignment{"a": 2, "b": 1}, finding.Info},
		{"gone, without the broker's own metadata", nil, assignment{"b": 1}, finding.Warning},
		{"copied from elsewhere", assignment{"b": 1}, assignment{"b": 1}, finding.Error},
		{"the cluster has begun anew", assignment{"a": 1, "b": 1}, assignment{"c": 1}, finding.Error},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := broker(t, 1, c.own, 10, "a", "b")
			s := storetest.Open(t, filepath.Join(dir, "a-0"), broker(t, 2, c.newer, 50))
			p := s.Targets()[0].Partition
			a, err := s.Evidence(p).Partition(p, evidence.Known{})
			must(t, err)
			if len(a.Findings) != 1 || a.Findings[0].Code != finding.PartitionStray || a.Findings[0].Severity != c.want || a.Retired != (c.want == finding.Info) {
				t.Errorf("%+v, want one partition-stray: %v", a.Findings, c.want)
			}
		})
	}
}

// The broker's partitions are on a disk that wasn't given.
func TestMetadataLogDirAloneLacksNothing(t *testing.T) {
	dir := many(t)
	must(t, os.RemoveAll(filepath.Join(dir, "many-0")))
	remove(t, filepath.Join(dir, "*-checkpoint"))
	remove(t, filepath.Join(dir, ".kafka_cleanshutdown"))
	lacks := func() int {
		s := storetest.Open(t, dir)
		return len(s.DirEvidence(s.Dirs()[0]).Absent(logdir.Filter{}))
	}
	if lacks() == 0 {
		t.Error("the registered log dir was emptied, and lacks nothing")
	}
	own := storetest.Open(t, dir).Dirs()[0]
	write(t, filepath.Join(dir, "meta.properties"), batchtest.MetaProperties(int(own.Node()), own.ClusterID(), [16]byte{7, 7, 7}))
	if n := lacks(); n != 0 {
		t.Errorf("a directory that never had a partition lacks %d", n)
	}
}
