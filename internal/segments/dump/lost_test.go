package dump

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// listing makes both checkpoints of the sample list a partition t-1 that has no directory.
func listing(end int64, metaProperties string) changes {
	checkpoint := batchtest.OffsetCheckpoint(
		batchtest.TopicPartitionOffset{Topic: "t", Offset: 8},
		batchtest.TopicPartitionOffset{Topic: "t", Partition: 1, Offset: end},
	)
	return changes{
		"../recovery-point-offset-checkpoint": checkpoint,
		"../replication-offset-checkpoint":    checkpoint,
		"../meta.properties":                  []byte(metaProperties),
	}
}

func TestADumpNamesTheMissingPartitions(t *testing.T) {
	const zooKeeper, kraft = "version=0\nbroker.id=1\n", "version=1\nnode.id=1\ncluster.id=sample\n"
	oneCheckpoint := listing(30, kraft)
	delete(oneCheckpoint, "../recovery-point-offset-checkpoint")
	emptied := listing(30, zooKeeper)
	emptied["../t-1/leader-epoch-checkpoint"] = []byte("0\n0\n")
	unused := listing(0, zooKeeper)
	unused["../t-1/leader-epoch-checkpoint"] = []byte("0\n0\n")
	trimmed := listing(30, zooKeeper)
	trimmed[logStarts] = batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Partition: 1, Offset: 10})
	sampleCases{
		{"a directory without logs", emptied, "..", "%o", counts{"30 offsets are lost": 1}},
		{"a directory that never had records", unused, "..", "%o", counts{"lost": 0}},
		{"a proven loss", listing(30, zooKeeper), "..", "%o", counts{"t-1": 1, "up to 30 offsets are lost": 1, "directory is missing": 1}},
		{"later offsets", listing(30, zooKeeper), "..", "%o from=30", counts{"t-1": 0}},
		{"the last lost offset", listing(30, zooKeeper), "..", "%o from=29", counts{"t-1": 1}},
		{"deleted offsets", trimmed, "..", "%o to=9", counts{"t-1": 0}},
		{"the first lost offset", trimmed, "..", "%o to=10", counts{"t-1": 1}},
		{"without the metadata log", listing(30, kraft), "..", "%o", counts{"incomplete (no-directory)": 1, "t-1:": 1, "lost": 0}},
		{"an empty partition", listing(0, kraft), "..", "%o", counts{"t-1": 0}},
		{"a deleted topic", oneCheckpoint, "..", "%o", counts{"t-1": 0}},
		{"another partition", listing(30, zooKeeper), ".", "%o", counts{"t-1": 0}},
	}.run(t)
}

func TestADumpIntoAClosedPipeReportsNoMissingPartition(t *testing.T) {
	logDir := filepath.Dir(sample(t, listing(30, "version=0\nbroker.id=1\n")))
	s := storetest.Open(t, logDir)
	out := &recorder{Writer: new(failing), absent: func() assess.Absence { return assess.In(s).Absent(assess.Needs{}) }}
	_, err := Run(t.Context(), s, out, optionsOf(t, "%o"))
	if !errors.Is(err, errClosed) || len(out.messages) > 0 {
		t.Errorf("got %v, with the messages:\n%s", err, out.messages)
	}
}

func TestAnEmptySnapshotOnlyPassesIfACrashExplainsIt(t *testing.T) {
	flushedTo := func(offset int64) changes {
		return changes{
			"8.snapshot":                          {},
			"../.kafka_cleanshutdown":             nil,
			"../meta.properties":                  []byte("version=0\nbroker.id=1\n"),
			"../recovery-point-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset}),
		}
	}
	sampleCases{
		{"after the recovery point", flushedTo(4), "8.snapshot", "", counts{"snapshot-size": 0}},
		{"before it", flushedTo(9), "8.snapshot", "", counts{"snapshot-size": 1}},
	}.run(t)
}
