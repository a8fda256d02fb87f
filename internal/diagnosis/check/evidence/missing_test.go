package evidence_test

import (
	"fmt"
	"os"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// tornBatch returns the beginning of a batch, which ends shortly after its header.
func tornBatch(offset int64) []byte { return batchtest.OneRecord(offset)[:65] }

// The end of a log is lost if another file names offsets past it. In most rows, the log ends before offset 2, and only the file in the
// row's name has later offsets. "lost 2-3" is a proven loss of the offsets 2 to 3, and "" means no finding.
func TestWhatProvesALostEnd(t *testing.T) {
	cut := With{Cut(2), Checkpointed(2)}
	rows{
		{"nothing is lost", "abcd", nil, ""},
		{"no file names the lost offsets", "abcd", With{cut, noIndexes, noSnapshots}, ""},
		{"the offset index", "abcd", With{cut, Empty("0.timeindex"), noSnapshots}, "lost 2-3"},
		{"the time index", "abcd", With{cut, Empty("0.index"), noSnapshots}, "lost 2-3"},
		{"a producer snapshot", "abcd", With{cut, noIndexes}, "lost 2-3"},
		{"a leader epoch that begins at 3 only proves offset 2", "abc/d", With{KRaft(0), cut, noIndexes, noSnapshots}, "lost 2-2"},
		{"a leader epoch that begins at the end proves nothing", "ab/cd", With{KRaft(0), cut, noIndexes, noSnapshots}, ""},
		{"the high watermark", "ab", With{HighWatermark(3)}, "lost 2-2"},
		{"the indexes of a deleted log", "ab|cd", With{Checkpointed(2), Remove("2.log"), noSnapshots}, "lost 2-3"},
		{"indexes that the broker was deleting prove nothing", "ab|cd", With{KRaft(0, 1), Checkpointed(2), Suffix(".deleted", "2.log"), noSnapshots}, ""},
		{"the time index of an emptied log", "ab|c", With{Checkpointed(2), Empty("2.log"), noSnapshots}, "lost 2-2"},
		{"only the offsets from the log start on count", "ab", With{HighWatermark(6), Epochs(4), LogStart(4)}, "lost 4-5"},
		{"all missing offsets are below the log start", "ab", With{HighWatermark(4), Epochs(4), LogStart(4)}, ""},
		{"a directory that is never served isn't checked for a loss", "abcd", With{Cut(2), Suffix(Stray, "t-0")}, "info stray-records"},
	}.check(t, findings)
}

// A checkpoint past the end of the log proves a loss after a clean shutdown. After a crash, the loss is uncertain if the checkpoint may
// be older than a truncation, or than the topic. "lost 2-3" is an error about those offsets, "uncertain" a note that they may be lost,
// and "" means no finding. The arguments of KRaft are the replicas, beginning with the leader.
func TestCheckpointsPastTheEnd(t *testing.T) {
	namesake := Mkdir("t-0" + Deleting)
	unclean := TopicConfig("unclean.leader.election.enable", "true")
	rows{
		// A follower may have truncated offsets above the high watermark, unless damage at the end confirms the loss.
		{"the recovery point after a shutdown", "ab", With{Stopped, RecoveryPoint(4)}, "lost 2-3"},
		{"the recovery point after a crash", "ab", With{RecoveryPoint(4)}, "uncertain 2-3"},
		{"the offsets are below the log start", "ab", With{RecoveryPoint(4), Epochs(4), LogStart(4)}, ""},
		{"no high watermark shows that the offsets were uncommitted", "ab", With{RecoveryPoint(4), HighWatermark(None)}, "lost 2-3"},
		{"a torn batch confirms the recovery point", "ab", With{RecoveryPoint(4), Append("0.log", tornBatch(2))}, "lost 2-3"},
		{"preallocated zeros don't confirm the recovery point", "ab", With{RecoveryPoint(4), Zeros("0.log", 4096)}, "uncertain 2-3"},
		{"a snapshot proves only a part of the recovery point", "abc", With{Cut(2), noIndexes, HighWatermark(2), RecoveryPoint(5)}, "lost 2-2"},

		// The cleaner's line may be of any age, so it only suggests a loss, and only if there is no other line.
		{"only the cleaner's checkpoint lists the partition", "ab", With{Checkpointed(None), CleanedTo(4)}, "uncertain 2-3"},
		{"the other checkpoints agree with the log", "ab", With{CleanedTo(4)}, ""},

		// The line may belong to a deleted topic of the same name. That needs a log in its first segment, and a sign of the deletion.
		{"a deleted topic had the same name", "ab", With{HighWatermark(4), namesake}, "uncertain 2-3"},
		{"a deleted topic had another name", "ab", With{HighWatermark(4), Mkdir("u-0" + Deleting)}, "lost 2-3"},
		{"another partition was deleted", "ab", With{HighWatermark(4), Mkdir("t-1" + Deleting)}, "lost 2-3"},
		{"the log has rolled since that deletion", "a|b", With{HighWatermark(4), namesake}, "lost 2-3"},
		{"the log was never written, so its topic may be new", "", With{HighWatermark(4)}, "uncertain 0-3"},
		{"the log is empty, but an epoch shows that it was written", "", With{HighWatermark(4), Epochs(0)}, "lost 0-3"},
		{"the log is empty, and its epochs may have been lost too", "", With{HighWatermark(4), noEpochs}, "lost 0-3"},
		{"the log has no epoch, but batches show that it was written", "ab", With{HighWatermark(4), Epochs()}, "lost 2-3"},
		{"a deletion may have removed this partition's recovery point", "ab", With{HighWatermark(4), neighbor, RecoveryPoint(None)}, "uncertain 2-3"},
		{"all recovery points are gone, which no deletion explains", "ab", With{HighWatermark(4), RecoveryPoint(None)}, "lost 2-3"},

		// With unclean elections, a follower may have truncated committed records just before the crash.
		{"a follower with clean elections", "ab", With{KRaft(1, 0), HighWatermark(4)}, "lost 2-3"},
		{"a follower with unclean elections", "ab", With{KRaft(1, 0), unclean, HighWatermark(4)}, "uncertain 2-3"},
		{"a truncation would have lowered the recovery point", "ab", With{KRaft(1, 0), unclean, Checkpointed(4)}, "lost 2-3"},
		{"a truncation would have left no zeros", "ab", With{KRaft(1, 0), unclean, HighWatermark(4), Zeros("0.log", 4096)}, "lost 2-3"},
		{"the leader doesn't truncate", "ab", With{KRaft(0, 1), unclean, HighWatermark(4)}, "lost 2-3"},
		{"the leader's files lack its epoch, so it may still have been a follower", "ab", With{KRaft(0, 1), unclean, leadsInEpoch(1, 0, 1), HighWatermark(4)}, "uncertain 2-3"},
		{"the only replica never follows", "ab", With{KRaft(0), unclean, leadsInEpoch(1, 0), HighWatermark(4)}, "lost 2-3"},
		{"unclean elections with ZooKeeper", "ab", With{Config(withZooKeeper+" unclean.leader.election.enable=true", "0"), HighWatermark(4)}, "uncertain 2-3"},
		{"the metadata lacks the partition, so the replica may have been a follower", "ab", With{KRaft(0), unclean, gone, Has("t-1", "ab"), Line(HighWatermarks, "t-1", 4)}, "uncertain 2-3, " + stray},

		// A running broker may have appended to the log since it was read, unless there is no log to append to.
		{"a running broker may have appended", "ab", With{HighWatermark(4), Running}, ""},
		{"a running broker has no newest log", "ab|", With{HighWatermark(4), Remove("2.log"), Running}, "lost 2-3"},
		{"a running broker is deleting its newest log", "ab|", With{HighWatermark(4), Suffix(".deleted", "2.log"), Running}, ""},
		{"a running broker has no segment", "", With{HighWatermark(4), Remove("0.*"), Running}, "lost 0-3"},
		{"a running broker is deleting its only segment", "", With{HighWatermark(4), Suffix(".deleted", "0.*"), Running}, ""},
	}.check(t, findings)
}

func leadsInEpoch(epoch int32, replicas ...int32) Change {
	return State(cluster.Partition{Replicas: replicas, ISR: replicas, Leader: replicas[0], LeaderEpoch: epoch})
}

// A running broker's checkpoint past the end of a log normally proves nothing (""), because the broker may have appended since the log
// was read. Known.WatermarkReadFirst says that the high watermarks were read before the log, so that one past the end proves a loss. It
// says nothing about the recovery points.
func TestAHighWatermarkThatWasReadBeforeTheLog(t *testing.T) {
	rows{
		{"the high watermark is past the end", "ab", With{HighWatermark(3), Running}, "lost 2-2"},
		{"only the running broker's recovery point is past the end", "ab", With{RecoveryPoint(3), Running}, ""},
		{"the recovery point still counts after a shutdown", "ab", With{RecoveryPoint(3), Stopped}, "lost 2-2"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return describe(stateOf(c, d, evidence.Known{WatermarkReadFirst: true}).Findings)
	})
}

// The log ends before offset 2 or earlier, but a leader epoch begins at 4, which proves that the offsets in between are "lost". In two
// cases that is only a note ("uncertain"), because a follower records the epochs of a fetch before it appends the batches.
func TestALeaderEpochPastTheEnd(t *testing.T) {
	epoch := Epochs(0, 4)
	rows{
		// A follower may have crashed while it fetched a gap of a compacted log. Each later row rules that out.
		{"the broker has crashed, and the topic may be compacted", "ab", With{epoch}, "uncertain 2-3"},
		{"the topic isn't compacted", "ab", With{KRaft(0), epoch}, "lost 2-3"},
		{"the broker was shut down", "ab", With{Stopped, epoch}, "lost 2-3"},
		{"the log ends in a torn batch", "ab", With{epoch, Append("0.log", tornBatch(2))}, "lost 2-3"},
		{"no high watermark confirms the end", "ab", With{epoch, HighWatermark(None)}, "lost 2-3"},
		{"the high watermark is past the end too", "ab", With{epoch, HighWatermark(3)}, "lost 2-3"},
		{"a snapshot is past the end too", "ab", With{epoch, Copy("2.snapshot", "3.snapshot")}, "lost 2-3"},
		{"no log is left", "", With{epoch, Remove("0.*")}, "lost 0-3"},

		// A move between log dirs may not have copied the batches yet, unless something else confirms the loss.
		{"a move between log dirs", "ab", With{Stopped, epoch, Suffix(Future, "t-0")}, "uncertain 2-3"},
		{"a move with a torn batch", "ab", With{Stopped, epoch, Append("0.log", tornBatch(2)), Suffix(Future, "t-0")}, "lost 2-3"},
		{"a move with a later snapshot", "ab", With{Stopped, Copy("2.snapshot", "4.snapshot"), Suffix(Future, "t-0")}, "lost 2-3"},
	}.check(t, findings)
}

// A producer snapshot past the end proves a loss, because a truncation removes such snapshots. With the formats v0 and v1, a follower
// keeps them, so a snapshot without producers is uncertain if the log may have had such a format. Each row adds 4.snapshot, which is
// either empty or has a producer, and Legacy rewrites the log in the format v1.
func TestASnapshotPastTheEnd(t *testing.T) {
	empty := Write("4.snapshot", batchtest.Snapshot())
	const afterTwoMessages = 70 // bytes
	laterBatchOfV2 := With{Append("0.log", batchtest.OneRecord(2)), Write("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: afterTwoMessages}))}
	withProducer := Write("4.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 5, LastOffset: 3}))
	rows{
		{"the format v2", "ab", With{empty}, "lost 2-3"},
		{"the format v2 without epochs", "ab", With{empty, Epochs()}, "lost 2-3"},
		{"the format v1", "ab", With{Legacy(0, 2), empty}, "uncertain 2-3"},
		{"the format v1 has no producers, so a snapshot with one is newer", "ab", With{Legacy(0, 2), withProducer}, "lost 2-3"},
		{"the topic has changed from v1 to v2", "ab", With{Legacy(0, 2), laterBatchOfV2, empty}, "uncertain 3-3"},
		{"the format v1, and a high watermark that confirms the loss", "ab", With{Legacy(0, 2), empty, HighWatermark(3)}, "lost 2-3"},
		{"a log without batches and epochs may have had the format v1", "", With{empty}, "uncertain 0-3"},
		{"the log has no batches, but an epoch shows the format v2", "", With{empty, Epochs(0)}, "lost 0-3"},
		{"the log has no batches, but damage confirms the loss", "", With{empty, Append("0.log", tornBatch(0))}, "lost 0-3"},
		{"no log is left, which no truncation explains", "", With{empty, Remove("0.*")}, "lost 0-3"},
	}.check(t, findings)
}

// An index entry past the end of its log proves a loss, unless other files confirm that end. The index then probably belongs to another
// segment, as after a mix-up during a restore. In most rows, the index's only entry is for offset 5. "lost 2-5" is an error about those
// offsets, and "" means that no loss is reported.
func TestAnIndexPastTheEnd(t *testing.T) {
	const batchSize = 573 // bytes
	index := Write("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 5, Position: 9000}))
	lastEntry := Append("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 5, Position: 9000}))
	timeEntry := Append("0.timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Offset: 5, Timestamp: TimeOf(5).UnixMilli()}))
	rows{
		// A clean shutdown confirms the end if the recovery point is there, and the index has no entry for this log.
		{"nothing confirms the end", "ab", With{index, noSnapshots}, "lost 2-5"},
		{"a clean shutdown confirms the end", "ab", With{index, noSnapshots, Stopped}, ""},
		{"the shutdown has recorded another end", "ab", With{index, noSnapshots, Stopped, Checkpointed(1)}, "lost 2-5"},
		{"earlier entries show that the index belongs to this log", "ab", With{lastEntry, Stopped}, "lost 2-5"},
		{"the first entry points exactly at the end, and so isn't in this log", "ab", With{Write("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: 2 * batchSize})), Stopped}, ""},
		{"the recovery point isn't the end of the partition, because a segment follows", "ab....|g", With{index, noSnapshots, Stopped, Checkpointed(2)}, "lost 2-5"},

		// A broker writes and trims both indexes together, so the time index shows whether to believe the offset index.
		{"a snapshot and the time index confirm the end", "ab", With{index}, ""},
		{"a snapshot confirms the end, but the time index is empty", "ab", With{index, Empty("0.timeindex")}, "lost 2-5"},
		{"only the time index is untrimmed after a crash, so the trimmed index is another segment's", "ab", With{index, noSnapshots, Zeros("0.timeindex", 120)}, ""},
		{"an untrimmed time index confirms nothing in a closed segment", "ab<....|g", With{CleanedTo(6), index, Zeros("0.timeindex", 120)}, "lost 2-5"},

		// An empty log with an empty time index is plausible after compaction, or after a clean shutdown at that offset.
		{"the cleaner has emptied the segment", "......|<g", With{index}, ""},
		{"the cleaner has left batches in the segment", "ab....|<g", With{index, Empty("0.timeindex")}, "lost 2-5"},
		{"the cleaner never empties the newest segment", "", With{CleanedTo(0), index}, "lost 0-5"},
		{"no cleaner can have emptied the segment", "......|g", With{index}, "lost 0-5"},
		{"a clean shutdown with an empty log", "", With{index, Stopped}, ""},

		// These time indexes confirm nothing.
		{"the time index is untrimmed after a shutdown", "ab", With{index, noSnapshots, Zeros("0.timeindex", 120), Stopped, Checkpointed(1)}, "lost 2-5"},
		{"there is no time index", "ab", With{index, Remove("0.timeindex")}, "lost 2-5"},
		{"the time index has only zeros", "ab", With{index, Write("0.timeindex", make([]byte, 120)), Stopped, Checkpointed(1)}, "lost 2-5"},

		// The entry past the end is in the time index. It only counts if the end of the log is intact and unconfirmed.
		{"nothing confirms the end before a time entry", "ab", With{timeEntry}, "lost 2-5"},
		{"a clean shutdown confirms the end before a time entry", "ab", With{timeEntry, Stopped}, ""},
		{"the time entry names a torn last batch, which has its own finding", "abc", With{Tear(2), Checkpointed(2), Empty("0.index"), noSnapshots}, ""},
	}.check(t, findings)
}

// If all logs are gone, the loss begins at the oldest index or snapshot. In a broker's log dir, the leader epochs or the log start can
// show that it begins earlier. In a copy they can't, because it may never have had the older segments.
func TestAPartitionWithoutLogs(t *testing.T) {
	noLogs := Remove("t-0/*.log")
	rows{
		{"the indexes are left", "ab|cd", With{noLogs}, "lost 0-3"},
		{"only small files are left", "ab|cd", With{noLogs, Remove("t-0/*index")}, "lost 0-3"},
		{"retention had deleted the beginning", "~~ab", With{noLogs}, "lost 2-3"},
		{"the epochs begin before the indexes", "ab|cd", With{noLogs, Remove("0.*")}, "lost 0-3"},
		{"the log start is before the indexes", "ab|cd", With{noLogs, Remove("0.*"), noEpochs, LogStart(1)}, "lost 1-3"},
		{"no file shows where the log began", "ab|cd", With{noLogs, Remove("0.*"), noEpochs}, "lost 2-3"},
		{"a copy may never have had the older segments", "ab|cd", With{noLogs, Remove("0.*"), Copied}, "lost 2-3"},
		{"a copy without indexes begins at its oldest snapshot", "ab|cd", With{noLogs, Remove("t-0/*index"), Copied}, "lost 2-3"},
		{"a copy with only epochs lacks the offsets before the last epoch", "ab/cd", With{noLogs, Remove("t-0/*index"), noSnapshots, Copied}, "lost 0-1"},
	}.check(t, findings)
}

// An error about damaged bytes already names their offsets, so they aren't reported as lost too (""). Other missing offsets are.
func TestALossIsNotReportedBesideItsDamage(t *testing.T) {
	rows{
		{"a damaged end of a closed log", "abc|d", With{KRaft(0), Corrupt(2)}, ""},
		{"a torn end of a closed log", "abc|d", With{KRaft(0), Tear(2)}, ""},
		{"a torn end of the newest log may be no error, so the loss is reported", "abc", With{KRaft(0), Tear(2)}, "lost 2-2"},
		{"garbage at the end of the newest log is an error", "abc", With{KRaft(0), Edit(2, func(b []byte) { copy(b, batchtest.Noise(1, len(b))) })}, ""},
		{"a damaged batch, and more is missing", "abc", With{KRaft(0), Corrupt(2), HighWatermark(5)}, "lost 3-4"},
		{"a damaged batch in an earlier segment", "ab|c|de|f", With{KRaft(0), Corrupt(1), Remove("3.*")}, "lost 3-4"},
		{"a damaged batch in a later segment", "a|b|cde|f", With{KRaft(0), Remove("1.*"), Corrupt(4)}, "lost 1-1"},
	}.check(t, findings)
}

// The message gives the number of offsets, and says if there may be more. It names the visible cause, or else the evidence.
func TestTheMessageAboutALoss(t *testing.T) {
	rows{
		{"one offset", "a|b|c", With{KRaft(0), Remove("1.*")}, "1 offset is lost (evidence in 2.log: it begins at offset 2, and the topic isn't compacted)"},
		{"a deleted log", "a|bc|d", With{KRaft(0), Remove("1.log")}, "2 offsets are lost, because the segment's .log is missing"},
		{"an emptied log", "a|bc|d", With{KRaft(0), Empty("1.log")}, "2 offsets are lost, because the segment's .log is empty"},
		{"a copy without a log", "a|bc|d", With{Copied, Remove("1.log")}, "2 offsets are lost, because the segment's .log is missing (is *.log in a .gitignore?)"},
		{"a renamed log", "a|bc|d", With{KRaft(0), Suffix(".bak", "1.log")}, "2 offsets are missing; the records may be in 1.log.bak, which a broker ignores because of its name"},
		{"a copy with an emptied log", "a|bc|d", With{Copied, Empty("1.log")}, "2 offsets are lost, because the segment's .log is empty"},
		{"an empty directory in an archive", "ab", With{keepsAll, Remove("t-0/*"), Packed()}, "2 offsets are lost, and perhaps later ones, unless the archive ended early, which would explain the empty directory"},
		{"an archive without a log", "a|bc|d", With{keepsAll, Remove("1.log"), Packed()}, "2 offsets are lost, because the segment's .log is missing"},
		{"the index only proves a part", "a|bc.|<d", With{Remove("1.log")}, "at least 2 offsets are lost, because the segment's .log is missing"},
		{"the end after a crash", "ab", With{HighWatermark(4)}, "2 offsets are lost, and perhaps later ones (evidence in " + HighWatermarks + ": the high watermark was 4)"},
		{"the end after a shutdown", "ab", With{Stopped, RecoveryPoint(4)}, "2 offsets are lost (evidence in " + RecoveryPoints + ": the log was flushed up to offset 4)"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return c.Short(stateOf(c, d, evidence.Known{}).Findings[0].Message)
	})
}

// What the finding says about the consequence depends on which part of the log is lost.
func TestTheConsequenceOfALoss(t *testing.T) {
	rows{
		{"the beginning", "ab|cd", With{Remove("0.*")}, "the broker doesn't notice; once this replica leads, the other replicas delete these offsets too"},
		{"the middle", "ab|cd", With{KRaft(0), Cut(1)}, "the broker doesn't notice: consumers skip the gap, and replication never fills it"},
		{"the end of a copy", "abcd", With{Copied, Cut(2)}, "this copy ends too early, so its readers don't get these records"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string { return stateOf(c, d, evidence.Known{}).Findings[0].Broker })
}

// A loss is reported at the end of the log that was cut, or else at the log that should have its first offset. The result is that file
// and the byte position. A batch has 573 bytes, and a log that doesn't exist has the position -1.
func TestWhereALossBegins(t *testing.T) {
	rows{
		{"a log was cut", "ab|cd", With{KRaft(0), Cut(1)}, "0/t-0/0.log at 573"},
		{"a snapshot shows that a segment began at the first lost offset", "a|b|c", With{KRaft(0), Remove("1.log", "1.*index")}, "0/t-0/1.log at -1"},
		{"the log start is past the end of the previous log", "a|bc|d", With{KRaft(0), Remove("1.*"), LogStart(2)}, "0/t-0/2.log at -1"},
		{"the first log is missing", "a|b", With{Remove("0.*")}, "0/t-0/0.log at -1"},
		{"the newest log ends too early", "a", With{HighWatermark(2)}, "0/t-0/0.log at 573"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		m := stateOf(c, d, evidence.Known{}).Missing[0]
		return fmt.Sprint(c.Short(m.File), " at ", m.Position)
	})
}

// If a log can't be read, the check returns an error ("true"), and must not report its offsets as lost. Any finding would follow the
// space in the result.
func TestAnUnreadLogProvesNoLoss(t *testing.T) {
	rows{
		{"the log can be read", "ab|cd", nil, "false "},
		{"the log can't be read", "ab|cd", With{Unreadable("2.log")}, "true "},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		state, err := d.Partition(firstPartition(c, d), evidence.Known{})
		return fmt.Sprint(err != nil, " ", describe(state.Findings))
	})
}

// The offsets 2 to 4 are missing. If a log that begins among them is a broken link, as to a disk that isn't mounted, the finding says
// that kafsck "can't read" that log. "" means that the finding doesn't say so.
func TestALossMayBeInALogThatCantBeListed(t *testing.T) {
	brokenLink := func(name string) Change {
		return Do(func(c *Cluster) {
			if err := os.Symlink("nowhere", c.Path(name)); err != nil {
				c.Skip(err)
			}
		})
	}
	lost := With{KRaft(0), Remove("2.*", "4.*")}
	rows{
		{"the link is at the first missing offset", "ab|cd|e|f", With{lost, brokenLink("2.log")}, "can't read"},
		{"the link is at the last missing offset", "ab|cd|e|f", With{lost, brokenLink("4.log")}, "can't read"},
		{"the link is before the missing offsets", "ab|cd|e|f", With{lost, brokenLink("1.log")}, ""},
		{"the link is after the missing offsets", "ab|cd|e|f", With{lost, brokenLink("6.log")}, ""},
		{"the link is an index", "ab|cd|e|f", With{lost, brokenLink("2.index")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(stateOf(c, d, evidence.Known{}).Findings), "can't read")
	})
}

// If somebody has replaced the newest log, a running broker still appends to the deleted file, and those records are gone when it stops.
// That is the error records-missing ("lost") once it is confirmed, and the warning records-uncertain ("doubtful") until then.
func TestTheFindingAboutAReplacedLog(t *testing.T) {
	for isConfirmed, want := range map[bool]string{true: "lost", false: "doubtful"} {
		if got := describe([]finding.Finding{evidence.ReplacedLogFinding("0.log", isConfirmed)}); got != want {
			t.Errorf("confirmed %t: got %q", isConfirmed, got)
		}
	}
}

// A command that has already read a log passes its summary of the batches in Known.Maps, so that the file isn't read again. Here 0.log
// has the offsets 0 and 1, but the summary describes a log with only offset 0. Offset 1 is reported as lost, which shows that the
// summary was used instead of the file.
func TestAKnownMapReplacesTheFile(t *testing.T) {
	short := Changed(t, "a")
	c := Changed(t, "ab")
	known := evidence.Known{Maps: map[string]logcheck.Map{c.Path("0.log"): stateOf(short, firstDir(short), evidence.Known{}).SegmentEnds[0]}}
	if got := describe(stateOf(c, firstDir(c), known).Findings); got != "lost 1-1" {
		t.Errorf("got %q", got)
	}
}

// To find the end of a log, kafsck starts reading at the last index entry that matches a batch, and reads the whole log if none does.
// The result is what was read. The test damages the first batch, which only shows if the whole log is read.
func TestTheIndexLeadsToTheEndOfALog(t *testing.T) {
	wrongEntry := Append("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 4, Position: 1800}))
	rows{
		{"the index has one entry", "ab", nil, "the end"},
		{"the index has no entry", "ab", With{noIndexes}, "the whole log"},
		{"the index is preallocated", "abc", With{Zeros("0.index", 800)}, "the end"},
		{"the last entries are past the log, but an earlier one matches", "abcde", With{Cut(2)}, "the end"},
		{"the last entry points into a batch, but an earlier one matches", "abcd", With{wrongEntry}, "the end"},
		{"the last entry points at damage, so it may be wrong", "abc", With{Corrupt(2)}, "the whole log"},
		{"damage follows the batch of the last entry", "abc", With{Append("0.log", tornBatch(3))}, "the end"},
	}.check(t, func(c *Cluster, _ *evidence.Dir) string {
		c.Apply(Corrupt(0))
		if damage := stateOf(c, firstDir(c), evidence.Known{}).Damage; damage != nil && damage[0].Position == 0 {
			return "the whole log"
		}
		return "the end"
	})
}
