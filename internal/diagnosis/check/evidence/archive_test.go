package evidence_test

import (
	"fmt"
	"path/filepath"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// keepsAll is a KRaft topic from which retention deletes nothing.
var keepsAll = With{KRaft(0), TopicConfig("retention.ms", "-1")}

// The archive was made while the broker ran. A gap is uncertain if it shows the broker at work on those offsets, and
// doubtful if that is only possible.
func TestOffsetsThatAnArchiveLacks(t *testing.T) {
	limit := func(name, value string) Change { return With{KRaft(0), TopicConfig(name, value)} }
	active := With{Zeros("0.index", 80), Zeros("0.timeindex", 120)}
	rows{
		{"the high watermark is older than the log", "ab", With{HighWatermark(3), Packed()}, "lost 2-2"},
		{"the high watermark is newer", "ab", With{HighWatermark(3), Packed(HighWatermarks)}, ""},
		{"the topic was created during the copy", "ab", With{HighWatermark(3), Packed("t-0/partition.metadata")}, ""},
		{"the topic has no id", "ab", With{HighWatermark(3), noTopicID, Packed()}, "lost 2-2"},
		{"the index of a closed log is longer", "abc", With{Cut(2), noSnapshots, Checkpointed(2), Packed()}, "lost 2-2"},
		{"the index of an active log is longer", "abc", With{Cut(2), noSnapshots, Checkpointed(2), Zeros("0.timeindex", 120), Packed()}, ""},
		{"the end of a partition that was deleted meanwhile", "abc", With{Cut(2), HighWatermark(None), Packed()}, "uncertain 2-2"},
		{"the newest log is missing", "ab|cd", With{keepsAll, Remove("2.log"), Packed(HighWatermarks, RecoveryPoints, "2.*index", "4.snapshot")}, "lost 2-3"},

		{"a segment is missing", "ab|cd|ef", With{keepsAll, Remove("2.*"), Packed()}, "lost 2-3"},
		{"the partition was deleted meanwhile", "ab|cd|ef", With{keepsAll, Remove("2.*"), HighWatermark(None), Packed()}, "uncertain 2-3"},
		{"no high watermarks show that", "ab|cd|ef", With{keepsAll, Remove("2.*", HighWatermarks), Packed()}, "lost 2-3"},
		{"the broker has rolled a log after it was read", "abc|d", With{keepsAll, Cut(2), active, Packed("3.snapshot")}, "uncertain 2-2"},
		{"it had rolled that log before", "abc|d", With{limit("retention.bytes", "0"), Cut(2), Packed()}, "lost 2-2"},
		{"retention empties no log", "a|bc|d", With{limit("retention.bytes", "0"), Empty("1.log", "1.*index"), Packed()}, "lost 1-2"},

		{"the cleaner may have merged it", "ab|cd|<ef", With{Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the cleaner has finished a pass", "ab|cd|<ef", With{Remove("2.log"), Packed(CleanerOffsets)}, "uncertain 2-3"},
		{"the cleaner has left its output", "ab|cd|<ef", With{Remove("2.log"), Write("0.log.cleaned", ""), Packed()}, "uncertain 2-3"},
		{"the cleaner has left an old index", "ab|cd|<ef", With{Remove("2.log"), Write("0.index.deleted", ""), Packed()}, "uncertain 2-3"},
		{"the cleaner may be in its first pass", "ab|cd|ef", With{KRaft(0), compacted, Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the cleaner has no checkpoint yet", "ab|cd|ef", With{KRaft(0), compacted, Remove("2.log", CleanerOffsets), Packed()}, "doubtful 2-3"},
		{"the cleaner may have replaced a log", "abc|<d", With{Cut(2), Packed()}, "doubtful 2-2"},
		{"the cleaner keeps the oldest log", "ab|<cd", With{KRaft(0), compacted, Remove("0.log"), Packed()}, "lost 0-1"},

		{"the oldest log had expired", "ab|cd", With{limit("retention.ms", "1000"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"a later log had expired", "ab|cd|e", With{limit("retention.ms", "1000"), Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the oldest log of a compacted topic had expired", "ab|<cd", With{limit("retention.ms", "1000"), TopicConfig("cleanup.policy", "compact,delete"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"it was younger than the limit", "ab|cd", With{limit("retention.ms", "86400000"), Remove("0.log"), Packed()}, "lost 0-1"},
		{"no time index shows its age", "ab|cd", With{limit("retention.ms", "86400000"), Remove("0.log", "0.timeindex"), Packed()}, "doubtful 0-1"},
		{"the rest has the limit's size", "ab|cd", With{keepsAll, TopicConfig("retention.bytes", "1146"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"the rest is smaller", "ab|cd", With{keepsAll, TopicConfig("retention.bytes", "1147"), Remove("0.log"), Packed()}, "lost 0-1"},
		{"the broker has moved the epoch past it", "ab|cd", With{keepsAll, Remove("0.log"), Epochs(2), Packed()}, "uncertain 0-1"},
		{"the broker has moved the epoch to it", "~bc|d", With{keepsAll, Remove("1.log"), Packed()}, "doubtful 1-2"},
		{"the partition has no leader epochs", "ab|cd", With{keepsAll, Remove("0.log"), noEpochs, Packed()}, "lost 0-1"},
		{"the first offset of the newest log is missing", "ab|c", With{limit("retention.bytes", "0"), Empty("2.log", "2.*index"), Packed()}, "lost 2-2"},
		{"the topic keeps no bytes", "ab|cd", With{keepsAll, TopicConfig("retention.bytes", "0"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"the topic keeps no time", "ab|cd", With{limit("retention.ms", "0"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"the cleaner leaves at least one log", "ab|<cd", With{KRaft(0), compacted, Remove("t-0/*.log"), Packed()}, "lost 0-3"},
		{"retention tears no batch", "abc|d", With{limit("retention.bytes", "0"), Tear(2), Empty("0.*index"), Remove("3.snapshot"), Packed()}, ""},
		{"the broker was deleting another segment", "a|bc|d", With{keepsAll, Suffix(".deleted", "0.*"), Remove("1.log"), Packed()}, "uncertain 1-2"},
		{"a log is left between the two", "a|b|cd|e", With{keepsAll, Suffix(".deleted", "0.*"), Epochs(1), Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the topic's settings are unknown", "ab|cd", With{Remove("0.log"), Packed()}, "doubtful 0-1"},
		{"the default was just due", "ab|cd", With{KRaft(0), Remove("0.log"), After(7 * day), Packed()}, "doubtful 0-1"},
		{"only the epoch shows the first segment", "ab|cd", With{keepsAll, firstIsGone, Packed()}, "doubtful 0-1"},
		{"retention was due to delete that segment", "ab|cd", With{limit("retention.ms", "1000"), firstIsGone, Packed()}, ""},
	}.check(t, findings)
}

// bsdtar skips the remaining directories if one has vanished.
func TestArchiverMayHaveSkipped(t *testing.T) {
	rows{
		{"an empty directory in an archive", "a", With{Remove("t-0/*"), Packed()}, "true"},
		{"the directory has files", "a", With{Packed()}, "false"},
		{"the broker was shut down", "a", With{Remove("t-0/*"), Stopped, Packed()}, "false"},
		{"it is on the broker's disk", "a", With{Remove("t-0/*")}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(evidence.ArchiverMayHaveSkipped(firstPartition(c, d)))
	})
}

// An error about a file becomes a note if appends explain it, and a warning if retention or the cleaner may.
func TestFindingsThatPackingExplains(t *testing.T) {
	entries := func(all ...batchtest.IndexEntry) Change {
		return Write("0.index", batchtest.AppendIndex(nil, 0, all...))
	}
	type entry = batchtest.IndexEntry
	active := With{Zeros("2.index", 80), Zeros("2.timeindex", 120)}
	aborted := func(version int16, marker int64) Change {
		return Append("0.txnindex", batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{Version: version, ProducerID: 5, LastOffset: marker}))
	}
	for _, row := range []struct {
		name    string
		code    finding.Code
		file    string
		offset  int64
		changes With
		want    finding.Severity
	}{
		{"a torn active log", finding.LogTornTail, "2.log", 4, With{Packed()}, finding.Info},
		{"a torn closed log", finding.LogTornTail, "0.log", 2, With{Packed()}, finding.Error},
		{"a torn log outside an archive", finding.LogTornTail, "2.log", 4, nil, finding.Error},
		{"a wrong checksum", finding.BatchCRCMismatch, "2.log", 3, With{Packed("2.log")}, finding.Error},
		{"an index lacks entries of a growing log", finding.IndexEntriesMissing, "2.index", 3, With{Packed("2.log")}, finding.Info},
		{"an index lacks entries of an idle log", finding.IndexEntriesMissing, "2.index", 3, With{Packed()}, finding.Error},
		{"an active index is past the log", finding.IndexBeyondLog, "2.index", 4, With{active, Packed()}, finding.Info},
		{"that entry has an offset of the log", finding.IndexBeyondLog, "2.index", 3, With{active, Packed()}, finding.Error},
		{"that index was closed before", finding.IndexBeyondLog, "2.index", 4, With{Packed()}, finding.Error},
		{"that index is malformed", finding.IndexBeyondLog, "2.index", 4, With{active, Append("2.index", "x"), Packed()}, finding.Error},
		{"a wrong entry of an active index", finding.IndexOffsetMismatch, "2.index", 4, With{active, Packed()}, finding.Error},
		{"a file that is no part of a segment", finding.CheckpointMalformed, "t-0/leader-epoch-checkpoint", -1, With{Packed()}, finding.Error},
		{"a snapshot", finding.SnapshotVersion, "2.snapshot", -1, With{Packed()}, finding.Error},
		{"a segment that isn't listed", finding.LogTornTail, "1.log", -1, With{Packed()}, finding.Error},

		{"retention may have deleted an index", finding.IndexMissing, "0.index", -1, With{KRaft(0), TopicConfig("retention.ms", "1000"), Remove("0.index"), Packed()}, finding.Warning},
		{"the topic keeps everything", finding.IndexMissing, "0.index", -1, With{keepsAll, Remove("0.index"), Packed()}, finding.Error},
		{"the cleaner may have been replacing the oldest index", finding.IndexMissing, "0.index", -1, With{keepsAll, CleanedTo(2), Remove("0.index"), Packed()}, finding.Warning},
		{"the partition was being deleted", finding.IndexMissing, "0.index", -1, With{keepsAll, Remove("0.index"), Suffix(Deleting, "t-0"), Packed()}, finding.Warning},
		{"retention may have deleted a log", finding.FileOrphan, "0.index", -1, With{Remove("0.log"), Packed()}, finding.Warning},
		{"the cleaner may have replaced the log", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), Packed()}, finding.Warning},
		{"no cleaner works on it", finding.IndexOffsetMismatch, "0.index", 1, With{Packed()}, finding.Error},
		{"the files of a compacted log outside an archive", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2)}, finding.Error},
		{"the cleaner may have merged two logs", finding.OffsetOverlapsNextSegment, "0.log", 2, With{CleanedTo(2), Packed()}, finding.Warning},
		{"the cleaner writes no damaged batch", finding.BatchCRCMismatch, "0.log", 1, With{CleanedTo(2), Packed()}, finding.Error},
		{"no broker writes falling offsets", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), entries(entry{Offset: 2, Position: 8}, entry{Offset: 1, Position: 9}), Packed()}, finding.Error},
		{"no broker writes falling positions", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), entries(entry{Offset: 1, Position: 9}, entry{Offset: 2, Position: 8}), Packed()}, finding.Error},
		{"no broker repeats an entry", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), entries(entry{Offset: 1, Position: 9}, entry{Offset: 1, Position: 9}), Packed()}, finding.Error},
		{"a .txnindex of the replaced log", finding.TxnIndexMismatch, "0.txnindex", 1, With{CleanedTo(2), aborted(0, 1), Packed()}, finding.Warning},
		{"a .txnindex of another version", finding.TxnIndexMismatch, "0.txnindex", 1, With{CleanedTo(2), aborted(1, 1), aborted(0, 2), Packed()}, finding.Error},
		{"no broker lists markers out of order", finding.TxnIndexMismatch, "0.txnindex", 1, With{CleanedTo(2), aborted(0, 2), aborted(0, 1), Packed()}, finding.Error},
		{"a .timeindex of the replaced log", finding.TimeIndexOffsetOutOfRange, "0.timeindex", 1, With{CleanedTo(2), Packed()}, finding.Warning},
		{"the log is gone too", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), Remove("2.log"), Packed()}, finding.Warning},

		{"the newest segment was rolled and cleaned", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Packed("2.*index")}, finding.Warning},
		{"no later record shows that roll", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), Packed("2.*index")}, finding.Error},
		{"its indexes aren't trimmed", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), active, Packed("2.*index")}, finding.Error},
		{"only its time index is trimmed", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Zeros("2.index", 80), Packed("2.*index")}, finding.Warning},
		{"only its offset index is trimmed", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Zeros("2.timeindex", 120), Packed("2.*index")}, finding.Warning},
		{"it was closed before the copy", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Packed()}, finding.Error},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := Changed(t, "ab|cd", row.changes)
			d := firstDir(c)
			p := firstPartition(c, d)
			f := finding.At(row.code, filepath.Join(p.Path, filepath.Base(c.Path(row.file))))
			f.Severity, f.Offset = finding.Error, row.offset
			if evidence.ExcuseIfPacked(p, &f, func(*logdir.Partition) *evidence.Dir { return d }); f.Severity != row.want {
				t.Errorf("got %v, want %v", f.Severity, row.want)
			}
		})
	}
}

// A node only deletes the segments of its metadata log that a snapshot covers. The archive has 0.index without its log.
func TestAMetadataSegmentThatAnArchiveLacks(t *testing.T) {
	metadata := With{Formatted, Remove("0.log"), Rename("t-0", MetadataDir), Checkpointed(None)}
	rows{
		{"a snapshot covers it", "ab|cd", With{metadata, MetadataSnapshot(2, nil), Packed()}, "warning"},
		{"the only snapshot is from the format", "ab|cd", With{metadata, MetadataSnapshot(0, nil), Packed()}, "error"},
		{"there is no snapshot", "ab|cd", With{metadata, Packed()}, "error"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		p := open(c, d.Listing.Partitions[0])
		f := finding.At(finding.FileOrphan, p.Segments[0].Index.Path)
		f.Severity = finding.Error
		evidence.ExcuseIfPacked(p, &f, func(*logdir.Partition) *evidence.Dir { return d })
		return f.Severity.String()
	})
}
