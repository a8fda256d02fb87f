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

// topicWith is a KRaft topic with one setting of its own.
func topicWith(name, value string) Change { return With{KRaft(0), TopicConfig(name, value)} }

// In an archive of a running broker, a file only proves a lost end if it is older than the copy of the log, because the broker may have
// appended since. The arguments of Packed are the files that changed during the copy. "lost 2-2" is an error about offset 2, "uncertain"
// a note that it may be lost, and "" means no finding.
func TestTheEndOfALogInAnArchive(t *testing.T) {
	rows{
		{"the high watermark is older than the log", "ab", With{HighWatermark(3), Packed()}, "lost 2-2"},
		{"the high watermark is newer than the log", "ab", With{HighWatermark(3), Packed(HighWatermarks)}, ""},
		{"the checkpoint may be of an earlier topic, as this one is new", "ab", With{HighWatermark(3), Packed("t-0/partition.metadata")}, ""},
		{"without a topic id, nothing suggests a new topic", "ab", With{HighWatermark(3), noTopicID, Packed()}, "lost 2-2"},
		{"the index of a closed log has a later offset", "abc", With{Cut(2), noSnapshots, Checkpointed(2), Packed()}, "lost 2-2"},
		{"the index of an active log may be newer than the log", "abc", With{Cut(2), noSnapshots, Checkpointed(2), Zeros("0.timeindex", 120), Packed()}, ""},
		{"the partition was deleted during the copy", "abc", With{Cut(2), HighWatermark(None), Packed()}, "uncertain 2-2"},
		{"appends don't explain that the newest log is missing", "ab|cd", With{keepsAll, Remove("2.log"), Packed(HighWatermarks, RecoveryPoints, "2.*index", "4.snapshot")}, "lost 2-3"},
	}.check(t, findings)
}

// A running broker may have removed a segment while the archive was made. The missing offsets are "uncertain" (a note) if the archive
// shows the broker at work on them, "doubtful" (a warning) if that is only possible, and otherwise "lost" (an error). The arguments of
// Packed are the files that changed during the copy.
func TestOffsetsThatAnArchiveLacks(t *testing.T) {
	active := With{Zeros("0.index", 80), Zeros("0.timeindex", 120)} // the indexes are still preallocated
	rows{
		{"nothing explains the missing segment", "ab|cd|ef", With{keepsAll, Remove("2.*"), Packed()}, "lost 2-3"},
		{"the high watermarks show that the partition was deleted meanwhile", "ab|cd|ef", With{keepsAll, Remove("2.*"), HighWatermark(None), Packed()}, "uncertain 2-3"},
		{"without that checkpoint, nothing shows a deletion", "ab|cd|ef", With{keepsAll, Remove("2.*", HighWatermarks), Packed()}, "lost 2-3"},
		{"the broker has appended to a log and rolled it after it was read", "abc|d", With{keepsAll, Cut(2), active, Packed("3.snapshot")}, "uncertain 2-2"},
		{"the short log was closed before the copy, and retention cuts no log", "abc|d", With{topicWith("retention.bytes", "0"), Cut(2), Packed()}, "lost 2-2"},
		{"retention empties no log", "a|bc|d", With{topicWith("retention.bytes", "0"), Empty("1.log", "1.*index"), Packed()}, "lost 1-2"},

		// The cleaner replaces segments, and gives the result the name of the first one.
		{"the cleaner may have merged the segment into the previous one", "ab|cd|<ef", With{Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the cleaner has finished a pass during the copy", "ab|cd|<ef", With{Remove("2.log"), Packed(CleanerOffsets)}, "uncertain 2-3"},
		{"the cleaner has left its output", "ab|cd|<ef", With{Remove("2.log"), Write("0.log.cleaned", ""), Packed()}, "uncertain 2-3"},
		{"the cleaner has left an old index", "ab|cd|<ef", With{Remove("2.log"), Write("0.index.deleted", ""), Packed()}, "uncertain 2-3"},
		{"the cleaner may be in its first pass", "ab|cd|ef", With{KRaft(0), compacted, Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the cleaner has no checkpoint yet", "ab|cd|ef", With{KRaft(0), compacted, Remove("2.log", CleanerOffsets), Packed()}, "doubtful 2-3"},
		{"the cleaner may have replaced a log by a shorter one", "abc|<d", With{Cut(2), Packed()}, "doubtful 2-2"},
		{"the cleaner never removes the oldest log", "ab|<cd", With{KRaft(0), compacted, Remove("0.log"), Packed()}, "lost 0-1"},
	}.check(t, findings)
}

// Retention may have deleted a segment while a running broker's files were archived (Packed). The missing offsets are "uncertain" (a
// note) if a known limit or the broker's files show that, "doubtful" (a warning) if it is only possible, and "lost" (an error) if
// retention can't explain them. The records are an hour old, and keepsAll sets retention.ms to -1.
func TestOffsetsThatRetentionMayHaveRemovedFromAnArchive(t *testing.T) {
	rows{
		// By age.
		{"the oldest log had expired", "ab|cd", With{topicWith("retention.ms", "1000"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"retention.ms is 0", "ab|cd", With{topicWith("retention.ms", "0"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"an expired log is missing, but retention would have begun with the oldest", "ab|cd|e", With{topicWith("retention.ms", "1000"), Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"the oldest log of a compacted topic had expired", "ab|<cd", With{topicWith("retention.ms", "1000"), TopicConfig("cleanup.policy", "compact,delete"), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"the missing log was younger than retention.ms", "ab|cd", With{topicWith("retention.ms", "86400000"), Remove("0.log"), Packed()}, "lost 0-1"},
		{"no time index shows the age of the missing log", "ab|cd", With{topicWith("retention.ms", "86400000"), Remove("0.log", "0.timeindex"), Packed()}, "doubtful 0-1"},
		{"the default of 7 days has just passed, but the broker's limit is unknown", "ab|cd", With{KRaft(0), Remove("0.log"), After(7 * day), Packed()}, "doubtful 0-1"},
		{"the topic's settings are unknown", "ab|cd", With{Remove("0.log"), Packed()}, "doubtful 0-1"},
		{"all files of an expired segment are gone, which is ordinary retention", "ab|cd", With{topicWith("retention.ms", "1000"), firstIsGone, Packed()}, ""},

		// By size.
		{"the remaining log reaches retention.bytes", "ab|cd", With{keepsAll, TopicConfig("retention.bytes", sizeOfTwoBatches), Remove("0.log"), Packed()}, "uncertain 0-1"},
		{"the remaining log is below retention.bytes", "ab|cd", With{keepsAll, TopicConfig("retention.bytes", moreThanTwoBatches), Remove("0.log"), Packed()}, "lost 0-1"},
		{"retention.bytes is 0", "ab|cd", With{keepsAll, TopicConfig("retention.bytes", "0"), Remove("0.log"), Packed()}, "uncertain 0-1"},

		// Without a limit, only the files can show that the broker deletes segments.
		{"the broker has moved the first epoch past the missing log", "ab|cd", With{keepsAll, Remove("0.log"), Epochs(2), Packed()}, "uncertain 0-1"},
		{"the broker has deleted earlier records, so an unseen limit may apply", "~bc|d", With{keepsAll, Remove("1.log"), Packed()}, "doubtful 1-2"},
		{"without leader epochs, nothing shows a deletion by the broker", "ab|cd", With{keepsAll, Remove("0.log"), noEpochs, Packed()}, "lost 0-1"},
		{"the broker was deleting the previous segment", "a|bc|d", With{keepsAll, Suffix(".deleted", "0.*"), Remove("1.log"), Packed()}, "uncertain 1-2"},
		{"the broker was deleting a segment, but a log is left before the gap", "a|b|cd|e", With{keepsAll, Suffix(".deleted", "0.*"), Epochs(1), Remove("2.log"), Packed()}, "doubtful 2-3"},
		{"only the first epoch shows the missing segment", "ab|cd", With{keepsAll, firstIsGone, Packed()}, "doubtful 0-1"},

		// Retention never leaves these states.
		{"retention doesn't explain an emptied newest log", "ab|c", With{topicWith("retention.bytes", "0"), Empty("2.log", "2.*index"), Packed()}, "lost 2-2"},
		{"all logs are gone, but the cleaner leaves at least one", "ab|<cd", With{KRaft(0), compacted, Remove("t-0/*.log"), Packed()}, "lost 0-3"},
		{"a torn batch is damage with a finding of its own, and no gap", "abc|d", With{topicWith("retention.bytes", "0"), Tear(2), Empty("0.*index"), Remove("3.snapshot"), Packed()}, ""},
	}.check(t, findings)
}

// bsdtar skips the files of the remaining directories if one has vanished, which only happens beside a running broker. The result is
// whether that may explain an empty partition directory.
func TestArchiverMayHaveSkipped(t *testing.T) {
	rows{
		{"an empty directory in an archive", "a", With{Remove("t-0/*"), Packed()}, "true"},
		{"the directory has files", "a", With{Packed()}, "false"},
		{"the broker was shut down", "a", With{Remove("t-0/*"), Stopped, Packed()}, "false"},
		{"the empty directory isn't in an archive", "a", With{Remove("t-0/*")}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(evidence.ArchiverMayHaveSkipped(firstPartition(c, d)))
	})
}

// In an archive of a running broker, an error about a segment's file becomes a note if appends explain it, and a warning if retention
// or the cleaner may. Each row makes up an error about a file and an offset (-1 for none) of the log "ab|cd", and expects a severity.
func TestFindingsThatPackingExplains(t *testing.T) {
	entries := func(all ...batchtest.IndexEntry) Change {
		return Write("0.index", batchtest.AppendIndex(nil, 0, all...))
	}
	type entry = batchtest.IndexEntry
	active := With{Zeros("2.index", 80), Zeros("2.timeindex", 120)} // the indexes are still preallocated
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
		// Appends explain a torn end of the active log, and indexes that are behind or ahead of it.
		{"a torn active log", finding.LogTornTail, "2.log", 4, With{Packed()}, finding.Info},
		{"a torn closed log", finding.LogTornTail, "0.log", 2, With{Packed()}, finding.Error},
		{"a torn log outside an archive", finding.LogTornTail, "2.log", 4, nil, finding.Error},
		{"a wrong checksum", finding.BatchCRCMismatch, "2.log", 3, With{Packed("2.log")}, finding.Error},
		{"an index lacks entries of a growing log", finding.IndexEntriesMissing, "2.index", 3, With{Packed("2.log")}, finding.Info},
		{"an index lacks entries of an idle log", finding.IndexEntriesMissing, "2.index", 3, With{Packed()}, finding.Error},
		{"an active index has an entry past the log", finding.IndexBeyondLog, "2.index", 4, With{active, Packed()}, finding.Info},
		{"the entry has an offset that the log already had", finding.IndexBeyondLog, "2.index", 3, With{active, Packed()}, finding.Error},
		{"the index was closed before the copy", finding.IndexBeyondLog, "2.index", 4, With{Packed()}, finding.Error},
		{"the index is malformed", finding.IndexBeyondLog, "2.index", 4, With{active, Append("2.index", "x"), Packed()}, finding.Error},
		{"a wrong entry of an active index", finding.IndexOffsetMismatch, "2.index", 4, With{active, Packed()}, finding.Error},
		{"a file that is no part of a segment", finding.CheckpointMalformed, "t-0/leader-epoch-checkpoint", -1, With{Packed()}, finding.Error},
		{"a snapshot", finding.SnapshotVersion, "2.snapshot", -1, With{Packed()}, finding.Error},
		{"a segment that the archive doesn't have", finding.LogTornTail, "1.log", -1, With{Packed()}, finding.Error},

		// Retention and the cleaner may remove files, and the cleaner may mix the files of an old and a new segment.
		{"retention may have deleted an index", finding.IndexMissing, "0.index", -1, With{KRaft(0), TopicConfig("retention.ms", "1000"), Remove("0.index"), Packed()}, finding.Warning},
		{"the topic keeps everything", finding.IndexMissing, "0.index", -1, With{keepsAll, Remove("0.index"), Packed()}, finding.Error},
		{"the cleaner may have been replacing the oldest index", finding.IndexMissing, "0.index", -1, With{keepsAll, CleanedTo(2), Remove("0.index"), Packed()}, finding.Warning},
		{"the partition was being deleted", finding.IndexMissing, "0.index", -1, With{keepsAll, Remove("0.index"), Suffix(Deleting, "t-0"), Packed()}, finding.Warning},
		{"retention may have deleted a log", finding.FileOrphan, "0.index", -1, With{Remove("0.log"), Packed()}, finding.Warning},
		{"the cleaner may have replaced the log", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), Packed()}, finding.Warning},
		{"the topic isn't compacted", finding.IndexOffsetMismatch, "0.index", 1, With{Packed()}, finding.Error},
		{"the files of a compacted log outside an archive", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2)}, finding.Error},
		{"the cleaner may have merged two logs", finding.OffsetOverlapsNextSegment, "0.log", 2, With{CleanedTo(2), Packed()}, finding.Warning},
		{"the cleaner writes no damaged batch", finding.BatchCRCMismatch, "0.log", 1, With{CleanedTo(2), Packed()}, finding.Error},

		// An index of the replaced log must still be one that a broker can have written.
		{"no broker writes falling offsets", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), entries(entry{Offset: 2, Position: 8}, entry{Offset: 1, Position: 9}), Packed()}, finding.Error},
		{"no broker writes falling positions", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), entries(entry{Offset: 1, Position: 9}, entry{Offset: 2, Position: 8}), Packed()}, finding.Error},
		{"no broker repeats an entry", finding.IndexOffsetMismatch, "0.index", 1, With{CleanedTo(2), entries(entry{Offset: 1, Position: 9}, entry{Offset: 1, Position: 9}), Packed()}, finding.Error},
		{"a .txnindex of the replaced log", finding.TxnIndexMismatch, "0.txnindex", 1, With{CleanedTo(2), aborted(0, 1), Packed()}, finding.Warning},
		{"a .txnindex of another version", finding.TxnIndexMismatch, "0.txnindex", 1, With{CleanedTo(2), aborted(1, 1), aborted(0, 2), Packed()}, finding.Error},
		{"no broker lists markers out of order", finding.TxnIndexMismatch, "0.txnindex", 1, With{CleanedTo(2), aborted(0, 2), aborted(0, 1), Packed()}, finding.Error},
		{"a .timeindex of the replaced log", finding.TimeIndexOffsetOutOfRange, "0.timeindex", 1, With{CleanedTo(2), Packed()}, finding.Warning},
		{"the cleaner may have removed the log of that index", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), Remove("2.log"), Packed()}, finding.Warning},

		// The cleaner only replaces closed segments. The newest one was rolled during the copy if one of its indexes was trimmed
		// then, and the high watermark is past its end.
		{"the newest segment was rolled during the copy", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Packed("2.*index")}, finding.Warning},
		{"the high watermark isn't past the newest segment", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), Packed("2.*index")}, finding.Error},
		{"neither index is trimmed", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), active, Packed("2.*index")}, finding.Error},
		{"only the time index is trimmed", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Zeros("2.index", 80), Packed("2.*index")}, finding.Warning},
		{"only the offset index is trimmed", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Zeros("2.timeindex", 120), Packed("2.*index")}, finding.Warning},
		{"the indexes were trimmed before the copy", finding.IndexOffsetMismatch, "2.index", 3, With{CleanedTo(2), HighWatermark(5), Packed()}, finding.Error},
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

// The picture is the metadata log of a running node, and the archive has its 0.index without 0.log. That is an error, unless the node
// may have been deleting the segment during the copy, which makes it a warning. A node only deletes segments that a snapshot covers.
func TestAMetadataSegmentThatAnArchiveLacks(t *testing.T) {
	metadata := With{Formatted, Remove("0.log"), Rename("t-0", MetadataDir), Checkpointed(None)}
	rows{
		{"a snapshot covers the segment", "ab|cd", With{metadata, MetadataSnapshot(2, nil), Packed()}, "warning"},
		{"the only snapshot is the one at offset 0", "ab|cd", With{metadata, MetadataSnapshot(0, nil), Packed()}, "error"},
		{"there is no snapshot", "ab|cd", With{metadata, Packed()}, "error"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		p := open(c, d.Listing.Partitions[0])
		f := finding.At(finding.FileOrphan, p.Segments[0].Index.Path)
		f.Severity = finding.Error
		evidence.ExcuseIfPacked(p, &f, func(*logdir.Partition) *evidence.Dir { return d })
		return f.Severity.String()
	})
}
