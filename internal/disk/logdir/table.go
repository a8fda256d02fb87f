package logdir

import (
	"errors"
	"io"
	"reflect"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// table has a row for each kind of file. For a new kind, add a constant and a row
// here. Listings, dump, completion, the document of the formats and the check by
// release use this table.
//
// InLogDir means that the file is in the log directory itself, not in a partition.
var table = [kinds]About{
	KindLog: {
		Name: ".log", Role: SegmentLog, Source: "LogSegment",
		Missing: "its records are lost, and the broker deletes the segment's indexes",
	},
	KindOffsetIndex: {
		Name: ".index", Role: SegmentIndex, Source: "OffsetIndex",
		Missing: "the broker reads the whole segment to rebuild it",
	},
	KindTimeIndex: {
		Name: ".timeindex", Role: SegmentIndex, Releases: kafkaversion.Since(0, 10, 1), Source: "TimeIndex (KIP-33)",
		Missing: "after a clean shutdown, the broker creates an empty one, so lookups by time and retention use the log's modification time",
	},
	KindTxnIndex: {
		Name: ".txnindex", Role: SegmentIndex, Releases: kafkaversion.Since(0, 11), Source: "TransactionIndex (KIP-98)",
		Missing: "any aborted records that it listed become visible to consumers",
	},
	KindProducerSnapshot: {
		Name: ".snapshot", Role: StateOfLog, Releases: kafkaversion.Since(0, 11), Source: "ProducerStateManager (KIP-98)",
		Missing: "after a clean shutdown, the broker forgets producers and open transactions; after a crash, it replays the log",
		Content: &Content{"producer-entry", scanSnapshot, finding.SnapshotCRCMismatch},
	},
	KindKRaftCheckpoint: {
		Name: ".checkpoint", Releases: kafkaversion.Since(2, 8), Source: "KafkaMetadataLog (KIP-630)",
		Missing: "the node doesn't start, unless the metadata log begins at offset 0",
	},
	KindBootstrapCheckpoint: {
		Name: "bootstrap.checkpoint", InLogDir: true, Releases: kafkaversion.Since(3, 3), Source: "BootstrapDirectory",
		Missing: "nothing happens, provided that the cluster has metadata",
	},
	KindLeaderEpochCheckpoint: {
		Name: "leader-epoch-checkpoint", Releases: kafkaversion.Since(0, 11), Source: "LeaderEpochCheckpointFile (KIP-101)",
		Missing: "the replicas can't find the offset at which their logs diverge",
		Content: &Content{"epoch-entry", entryList(statefile.ReadLeaderEpochs, func(c statefile.LeaderEpochs) []statefile.EpochEntry { return c.Entries }), finding.CheckpointMalformed},
	},
	KindRecoveryPoints: {
		Name: "recovery-point-offset-checkpoint", InLogDir: true, Releases: kafkaversion.Since(0, 8, 1), Source: "LogManager.RecoveryPointCheckpointFile",
		Missing: "after a crash, the broker recovers all segments", Content: offsetCheckpoint,
	},
	KindHighWatermarks: {
		Name: "replication-offset-checkpoint", InLogDir: true, Source: "ReplicaManager.HighWatermarkFilename",
		Missing: "high watermarks stay at the log start offsets until the replicas have caught up", Content: offsetCheckpoint,
	},
	KindLogStarts: {
		Name: "log-start-offset-checkpoint", InLogDir: true, Releases: kafkaversion.Since(0, 11), Source: "LogManager.LogStartOffsetCheckpointFile (KIP-107)",
		Missing: "deleted records come back", Content: offsetCheckpoint,
	},
	KindCleanerOffsets: {
		Name: "cleaner-offset-checkpoint", InLogDir: true, Releases: kafkaversion.Since(0, 8, 1), Source: "LogCleanerManager",
		Missing: "compaction starts again from the beginning of each log", Content: offsetCheckpoint,
	},
	KindPartitionMetadata: {
		Name: "partition.metadata", Releases: kafkaversion.Since(2, 8), Source: "PartitionMetadataFile (KIP-516)",
		Missing: "the broker treats the partition as a stray, and renames its directory",
		Content: &Content{"partition-metadata", entryList(statefile.ReadPartitionMetadata, knownTopic), finding.PartitionMetadataMalformed},
	},
	KindMetaProperties: {
		Name: "meta.properties", InLogDir: true, Releases: kafkaversion.Since(0, 9), Source: "MetaPropertiesEnsemble",
		Missing: "the node doesn't start if the metadata log is in this directory",
		Content: &Content{"meta-properties", singleValue(statefile.ReadMetaProperties), finding.MetaPropertiesMalformed},
	},
	KindCleanShutdown: {
		Name: ".kafka_cleanshutdown", InLogDir: true, Source: "CleanShutdownFileHandler",
		Missing: "the broker assumes a crash, so it checks each log from its recovery point on, and truncates it at any damage",
		Content: &Content{"clean-shutdown", singleValue(statefile.ReadCleanShutdown), finding.CheckpointMalformed},
	},
	KindLock: {
		Name: ".lock", InLogDir: true, Source: "FileLock",
		Missing: "the broker creates it",
	},
	KindQuorumState: {
		Name: "quorum-state", Releases: kafkaversion.Since(2, 8), Source: "FileQuorumStateStore (KIP-595)",
		Missing: "a controller forgets for whom it voted",
		Content: &Content{"quorum-state", singleValue(statefile.ReadQuorumState), finding.QuorumStateMalformed},
	},
}

// offsetCheckpoint is the content of the four checkpoints of a log directory.
var offsetCheckpoint = &Content{"checkpoint-entry", entryList(statefile.ReadOffsetCheckpoint, func(c statefile.OffsetCheckpoint) []statefile.CheckpointEntry { return c.Entries }), finding.CheckpointMalformed}

// Scanner reads a small file and yields its entries, including those before an
// error. An error from entry ends it.
type Scanner func(r io.ReaderAt, size int64, entry func(any) error) error

// singleValue returns a scanner for a file with a single value. If the file is invalid, the scanner still yields
// the value as far as it was parsed, with defaults in the other fields, and then returns the error. If the value
// of an invalid file has only defaults, the scanner yields nothing, because none of it comes from the file.
func singleValue[T any](read func(io.ReaderAt, int64) (T, error)) Scanner {
	return func(r io.ReaderAt, size int64, entry func(any) error) error {
		value, err := read(r, size)
		if err != nil {
			if defaults, _ := read(strings.NewReader(""), 0); reflect.DeepEqual(value, defaults) {
				return err
			}
		}
		if stop := entry(&value); stop != nil {
			return stop
		}
		return err
	}
}

// entryList returns a Scanner that parses the whole file with read, and then yields each of its entries.
func entryList[T, E any](read func(io.ReaderAt, int64) (T, error), entries func(T) []E) Scanner {
	return func(r io.ReaderAt, size int64, entry func(any) error) error {
		value, err := read(r, size)
		list := entries(value)
		for i := range list {
			if err := entry(&list[i]); err != nil {
				return err
			}
		}
		return err
	}
}

// knownTopic returns the metadata of a partition, if the topic's id could be read.
func knownTopic(m statefile.PartitionMetadata) []statefile.PartitionMetadata {
	if m.TopicID == statefile.ZeroUUID {
		return nil
	}
	return []statefile.PartitionMetadata{m}
}

func scanSnapshot(r io.ReaderAt, size int64, entry func(any) error) error {
	_, err := statefile.ScanProducerSnapshot(r, size, func(e statefile.ProducerEntry) error { return entry(&e) })
	return err
}

// Fault returns the code for a file that its reader rejected with err.
func (c *Content) Fault(err error) finding.Code {
	switch {
	case errors.Is(err, statefile.ErrTooLarge):
		return finding.Unsupported
	case errors.Is(err, statefile.ErrSnapshotVersion):
		return finding.SnapshotVersion
	case errors.Is(err, statefile.ErrSnapshotSize):
		return finding.SnapshotSize
	}
	return c.Malformed
}
