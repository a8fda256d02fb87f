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

// The log has lost its offsets from 2 on. Each row leaves one kind of file that names them.
func TestWhatProvesALostEnd(t *testing.T) {
	cut := With{Cut(2), Checkpointed(2)}
	rows{
		{"nothing is lost", "abcd", nil, ""},
		{"no file names them", "abcd", With{cut, noIndexes, noSnapshots}, ""},
		{"the offset index", "abcd", With{cut, Empty("0.timeindex"), noSnapshots}, "lost 2-3"},
		{"the time index", "abcd", With{cut, Empty("0.index"), noSnapshots}, "lost 2-3"},
		{"a producer snapshot", "abcd", With{cut, noIndexes}, "lost 2-3"},
		{"a leader epoch", "abc/d", With{KRaft(0), cut, noIndexes, noSnapshots}, "lost 2-2"},
		{"a leader epoch that begins at the end", "ab/cd", With{KRaft(0), cut, noIndexes, noSnapshots}, ""},
		{"the high watermark", "ab", With{HighWatermark(3)}, "lost 2-2"},
		{"the indexes of a deleted log", "ab|cd", With{Checkpointed(2), Remove("2.log"), noSnapshots}, "lost 2-3"},
		{"indexes that the broker was deleting", "ab|cd", With{KRaft(0, 1), Checkpointed(2), Suffix(".deleted", "2.log"), noSnapshots}, ""},
		{"the time index of an emptied log", "ab|c", With{Checkpointed(2), Empty("2.log"), noSnapshots}, "lost 2-2"},
		{"some of them were deleted anyway", "ab", With{HighWatermark(6), Epochs(4), LogStart(4)}, "lost 4-5"},
		{"all of them were deleted anyway", "ab", With{HighWatermark(4), Epochs(4), LogStart(4)}, ""},
		{"a directory that is never served", "abcd", With{Cut(2), Suffix(Stray, "t-0")}, "info stray-records"},
	}.check(t, findings)
}

// After a crash, the checkpoints may be older than a truncation, or than the topic.
func TestCheckpointsPastTheEnd(t *testing.T) {
	namesake := Mkdir("t-0" + Deleting)
	unclean := TopicConfig("unclean.leader.election.enable", "true")
	rows{
		{"the recovery point after a shutdown", "ab", With{Stopped, RecoveryPoint(4)}, "lost 2-3"},
		{"the recovery point after a crash", "ab", With{RecoveryPoint(4)}, "uncertain 2-3"},
		{"those offsets were deleted anyway", "ab", With{RecoveryPoint(4), Epochs(4), LogStart(4)}, ""},
		{"the recovery point, without a high watermark", "ab", With{RecoveryPoint(4), HighWatermark(None)}, "lost 2-3"},
		{"the recovery point, and a torn batch", "ab", With{RecoveryPoint(4), Append("0.log", batchtest.OneRecord(2)[:65])}, "lost 2-3"},
		{"the recovery point, and preallocated zeros", "ab", With{RecoveryPoint(4), Zeros("0.log", 4096)}, "uncertain 2-3"},
		{"the recovery point, and a snapshot with less", "abc", With{Cut(2), noIndexes, HighWatermark(2), RecoveryPoint(5)}, "lost 2-2"},
		{"only the cleaner's line", "ab", With{Checkpointed(None), CleanedTo(4)}, "uncertain 2-3"},
		{"the cleaner's line beside current ones", "ab", With{CleanedTo(4)}, ""},

		{"a deleted topic had the same name", "ab", With{HighWatermark(4), namesake}, "uncertain 2-3"},
		{"a deleted topic had another name", "ab", With{HighWatermark(4), Mkdir("u-0" + Deleting)}, "lost 2-3"},
		{"another partition was deleted", "ab", With{HighWatermark(4), Mkdir("t-1" + Deleting)}, "lost 2-3"},
		{"the log has rolled since that deletion", "a|b", With{HighWatermark(4), namesake}, "lost 2-3"},
		{"the log was never written", "", With{HighWatermark(4)}, "uncertain 0-3"},
		{"the log is empty, but has an epoch", "", With{HighWatermark(4), Epochs(0)}, "lost 0-3"},
		{"the log is empty, and its epochs are gone", "", With{HighWatermark(4), noEpochs}, "lost 0-3"},
		{"the log has batches, but no epoch", "ab", With{HighWatermark(4), Epochs()}, "lost 2-3"},
		{"a deletion has removed the recovery point", "ab", With{HighWatermark(4), neighbor, RecoveryPoint(None)}, "uncertain 2-3"},
		{"all recovery points are gone", "ab", With{HighWatermark(4), RecoveryPoint(None)}, "lost 2-3"},

		{"a follower with clean elections", "ab", With{KRaft(1, 0), HighWatermark(4)}, "lost 2-3"},
		{"a follower with unclean elections", "ab", With{KRaft(1, 0), unclean, HighWatermark(4)}, "uncertain 2-3"},
		{"no truncation has lowered its recovery point", "ab", With{KRaft(1, 0), unclean, Checkpointed(4)}, "lost 2-3"},
		{"no truncation leaves zeros", "ab", With{KRaft(1, 0), unclean, HighWatermark(4), Zeros("0.log", 4096)}, "lost 2-3"},
		{"the leader with unclean elections", "ab", With{KRaft(0, 1), unclean, HighWatermark(4)}, "lost 2-3"},
		{"it leads in an epoch that its files lack", "ab", With{KRaft(0, 1), unclean, leadsInEpoch(1, 0, 1), HighWatermark(4)}, "uncertain 2-3"},
		{"the only replica never follows", "ab", With{KRaft(0), unclean, leadsInEpoch(1, 0), HighWatermark(4)}, "lost 2-3"},
		{"unclean elections with ZooKeeper", "ab", With{Config(withZooKeeper+" unclean.leader.election.enable=true", "0"), HighWatermark(4)}, "uncertain 2-3"},
		{"the metadata lacks the partition", "ab", With{KRaft(0), unclean, gone, Has("t-1", "ab"), Line(HighWatermarks, "t-1", 4)}, "uncertain 2-3, " + stray},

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

func TestAHighWatermarkThatWasReadBeforeTheLog(t *testing.T) {
	rows{
		{"it is past the end", "ab", With{HighWatermark(3), Running}, "lost 2-2"},
		{"it is at the end", "ab", With{RecoveryPoint(3), Running}, ""},
		{"the recovery point still counts after a shutdown", "ab", With{RecoveryPoint(3), Stopped}, "lost 2-2"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return describe(stateOf(c, d, evidence.Known{WatermarkReadFirst: true}).Findings)
	})
}

// A follower records the epochs of a fetch before it appends the batches.
func TestALeaderEpochPastTheEnd(t *testing.T) {
	epoch := Epochs(0, 4)
	rows{
		{"a crash before a gap of a compacted log", "ab", With{epoch}, "uncertain 2-3"},
		{"the topic isn't compacted", "ab", With{KRaft(0), epoch}, "lost 2-3"},
		{"the broker was shut down", "ab", With{Stopped, epoch}, "lost 2-3"},
		{"the log ends in a torn batch", "ab", With{epoch, Append("0.log", batchtest.OneRecord(2)[:65])}, "lost 2-3"},
		{"no high watermark confirms the end", "ab", With{epoch, HighWatermark(None)}, "lost 2-3"},
		{"the high watermark is past it too", "ab", With{epoch, HighWatermark(3)}, "lost 2-3"},
		{"a snapshot is past it too", "ab", With{epoch, Copy("2.snapshot", "3.snapshot")}, "lost 2-3"},
		{"no log is left", "", With{epoch, Remove("0.*")}, "lost 0-3"},
		{"a move between log dirs", "ab", With{Stopped, epoch, Suffix(Future, "t-0")}, "uncertain 2-3"},
		{"a move with a torn batch", "ab", With{Stopped, epoch, Append("0.log", batchtest.OneRecord(2)[:65]), Suffix(Future, "t-0")}, "lost 2-3"},
		{"a move with a later snapshot", "ab", With{Stopped, Copy("2.snapshot", "4.snapshot"), Suffix(Future, "t-0")}, "lost 2-3"},
	}.check(t, findings)
}

// With the formats v0 and v1, a follower keeps its snapshots when it truncates its log.
func TestASnapshotPastTheEnd(t *testing.T) {
	empty := Write("4.snapshot", batchtest.Snapshot())
	const afterTwoMessages = 70 // bytes
	laterBatchOfV2 := With{Append("0.log", batchtest.OneRecord(2)), Write("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: afterTwoMessages}))}
	withProducer := Write("4.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 5, LastOffset: 3}))
	rows{
		{"the format v2", "ab", With{empty}, "lost 2-3"},
		{"the format v2 without epochs", "ab", With{empty, Epochs()}, "lost 2-3"},
		{"the format v1", "ab", With{Legacy(0, 2), empty}, "uncertain 2-3"},
		{"the format v1, and a producer", "ab", With{Legacy(0, 2), withProducer}, "lost 2-3"},
		{"the topic has changed from v1 to v2", "ab", With{Legacy(0, 2), laterBatchOfV2, empty}, "uncertain 3-3"},
		{"the format v1, and a high watermark", "ab", With{Legacy(0, 2), empty, HighWatermark(3)}, "lost 2-3"},
		{"neither batches nor epochs", "", With{empty}, "uncertain 0-3"},
		{"no batches, but an epoch", "", With{empty, Epochs(0)}, "lost 0-3"},
		{"no batches, but damage", "", With{empty, Append("0.log", batchtest.OneRecord(0)[:65])}, "lost 0-3"},
		{"no log", "", With{empty, Remove("0.*")}, "lost 0-3"},
	}.check(t, findings)
}

// The indexes of the segment 0 are those of a longer log, as after a mix-up during a restore.
func TestAnIndexPastTheEnd(t *testing.T) {
	index := Write("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 5, Position: 9000}))
	lastEntry := Append("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 5, Position: 9000}))
	timeEntry := Append("0.timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Offset: 5, Timestamp: TimeOf(5).UnixMilli()}))
	rows{
		{"nothing confirms the end", "ab", With{index, noSnapshots}, "lost 2-5"},
		{"a clean shutdown confirms it", "ab", With{index, noSnapshots, Stopped}, ""},
		{"the shutdown has recorded another end", "ab", With{index, noSnapshots, Stopped, Checkpointed(1)}, "lost 2-5"},
		{"the earlier entries are of this log", "ab", With{lastEntry, Stopped}, "lost 2-5"},
		{"its first entry points exactly at the end", "ab", With{Write("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: 2 * 573})), Stopped}, ""},
		{"the recovery point is older than a later segment", "ab....|g", With{index, noSnapshots, Stopped, Checkpointed(2)}, "lost 2-5"},
		{"a snapshot and the time index confirm it", "ab", With{index}, ""},
		{"a snapshot confirms it, but not the time index", "ab", With{index, Empty("0.timeindex")}, "lost 2-5"},
		{"only the time index is untrimmed after a crash", "ab", With{index, noSnapshots, Zeros("0.timeindex", 120)}, ""},
		{"only the time index is untrimmed in a closed segment", "ab<....|g", With{CleanedTo(6), index, Zeros("0.timeindex", 120)}, "lost 2-5"},
		{"the cleaner has emptied the segment", "......|<g", With{index}, ""},
		{"the cleaner has left batches in it", "ab....|<g", With{index, Empty("0.timeindex")}, "lost 2-5"},
		{"the cleaner never empties the newest one", "", With{CleanedTo(0), index}, "lost 0-5"},
		{"no cleaner has run", "......|g", With{index}, "lost 0-5"},
		{"a clean shutdown with an empty log", "", With{index, Stopped}, ""},
		{"the time index is untrimmed after a shutdown", "ab", With{index, noSnapshots, Zeros("0.timeindex", 120), Stopped, Checkpointed(1)}, "lost 2-5"},
		{"there is no time index", "ab", With{index, Remove("0.timeindex")}, "lost 2-5"},
		{"the time index has only zeros", "ab", With{index, Write("0.timeindex", make([]byte, 120)), Stopped, Checkpointed(1)}, "lost 2-5"},

		{"a time entry", "ab", With{timeEntry}, "lost 2-5"},
		{"a time entry, and a clean shutdown", "ab", With{timeEntry, Stopped}, ""},
		{"a time entry for a torn last batch", "abc", With{Tear(2), Checkpointed(2), Empty("0.index"), noSnapshots}, ""},
	}.check(t, findings)
}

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
		{"a copy with only snapshots", "ab|cd", With{noLogs, Remove("t-0/*index"), Copied}, "lost 2-3"},
		{"a copy with only epochs", "ab/cd", With{noLogs, Remove("t-0/*index"), noSnapshots, Copied}, "lost 0-1"},
	}.check(t, findings)
}

// The finding about the damaged batch already has its offset.
func TestALossIsNotReportedBesideItsDamage(t *testing.T) {
	rows{
		{"a damaged end of a closed log", "abc|d", With{KRaft(0), Corrupt(2)}, ""},
		{"a torn end of a closed log", "abc|d", With{KRaft(0), Tear(2)}, ""},
		{"a torn end of the newest log may be no error", "abc", With{KRaft(0), Tear(2)}, "lost 2-2"},
		{"garbage at the end of the newest log is one", "abc", With{KRaft(0), Edit(2, func(b []byte) { copy(b, batchtest.Noise(1, len(b))) })}, ""},
		{"a damaged batch, and more is missing", "abc", With{KRaft(0), Corrupt(2), HighWatermark(5)}, "lost 3-4"},
		{"a damaged batch in an earlier segment", "ab|c|de|f", With{KRaft(0), Corrupt(1), Remove("3.*")}, "lost 3-4"},
		{"a damaged batch in a later segment", "a|b|cde|f", With{KRaft(0), Remove("1.*"), Corrupt(4)}, "lost 1-1"},
	}.check(t, findings)
}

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

func TestTheConsequenceOfALoss(t *testing.T) {
	rows{
		{"the beginning", "ab|cd", With{Remove("0.*")}, "the broker doesn't notice; once this replica leads, the other replicas delete these offsets too"},
		{"the middle", "ab|cd", With{KRaft(0), Cut(1)}, "the broker doesn't notice: consumers skip the gap, and replication never fills it"},
		{"the end of a copy", "abcd", With{Copied, Cut(2)}, "this copy ends too early, so its readers don't get these records"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string { return stateOf(c, d, evidence.Known{}).Findings[0].Broker })
}

// A batch has 573 bytes. A log that doesn't exist has no position.
func TestWhereALossBegins(t *testing.T) {
	rows{
		{"a log was cut", "ab|cd", With{KRaft(0), Cut(1)}, "0/t-0/0.log at 573"},
		{"the broker had rolled a segment there", "a|b|c", With{KRaft(0), Remove("1.log", "1.*index")}, "0/t-0/1.log at -1"},
		{"the loss begins after the end of that log", "a|bc|d", With{KRaft(0), Remove("1.*"), LogStart(2)}, "0/t-0/2.log at -1"},
		{"the first log is missing", "a|b", With{Remove("0.*")}, "0/t-0/0.log at -1"},
		{"the newest log ends too early", "a", With{HighWatermark(2)}, "0/t-0/0.log at 573"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		m := stateOf(c, d, evidence.Known{}).Missing[0]
		return fmt.Sprint(c.Short(m.File), " at ", m.Position)
	})
}

func TestAnUnreadLogProvesNoLoss(t *testing.T) {
	rows{
		{"it can be read", "ab|cd", nil, "false "},
		{"it can't be read", "ab|cd", With{Unreadable("2.log")}, "true "},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		state, err := d.Partition(firstPartition(c, d), evidence.Known{})
		return fmt.Sprint(err != nil, " ", describe(state.Findings))
	})
}

// The logs at 2 and 4 are gone. A link leads nowhere, as it does to a disk that isn't mounted.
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
		{"at the first lost offset", "ab|cd|e|f", With{lost, brokenLink("2.log")}, "can't read"},
		{"at the last one", "ab|cd|e|f", With{lost, brokenLink("4.log")}, "can't read"},
		{"before them", "ab|cd|e|f", With{lost, brokenLink("1.log")}, ""},
		{"after them", "ab|cd|e|f", With{lost, brokenLink("6.log")}, ""},
		{"it is an index", "ab|cd|e|f", With{lost, brokenLink("2.index")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(stateOf(c, d, evidence.Known{}).Findings), "can't read")
	})
}

func TestTheFindingAboutAReplacedLog(t *testing.T) {
	for isConfirmed, want := range map[bool]string{true: "lost", false: "doubtful"} {
		if got := describe([]finding.Finding{evidence.ReplacedLogFinding("0.log", isConfirmed)}); got != want {
			t.Errorf("confirmed %t: got %q", isConfirmed, got)
		}
	}
}

// A check that has already read a log passes its map on. This one is of a log that has lost its last batch.
func TestAKnownMapReplacesTheFile(t *testing.T) {
	short := Changed(t, "a")
	c := Changed(t, "ab")
	known := evidence.Known{Maps: map[string]logcheck.Map{c.Path("0.log"): stateOf(short, firstDir(short), evidence.Known{}).SegmentEnds[0]}}
	if got := describe(stateOf(c, firstDir(c), known).Findings); got != "lost 1-1" {
		t.Errorf("got %q", got)
	}
}

// The first batch is damaged, which only shows if the whole log is read.
func TestTheIndexLeadsToTheEndOfALog(t *testing.T) {
	wrongEntry := Append("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 4, Position: 1800}))
	rows{
		{"it has one entry", "ab", nil, "the end"},
		{"it has none", "ab", With{noIndexes}, "the whole log"},
		{"it is preallocated", "abc", With{Zeros("0.index", 800)}, "the end"},
		{"its last entries are past the log", "abcde", With{Cut(2)}, "the end"},
		{"its last entry points into a batch", "abcd", With{wrongEntry}, "the end"},
		{"its last entry points at damage", "abc", With{Corrupt(2)}, "the whole log"},
		{"damage follows that batch", "abc", With{Append("0.log", batchtest.OneRecord(3)[:65])}, "the end"},
	}.check(t, func(c *Cluster, _ *evidence.Dir) string {
		c.Apply(Corrupt(0))
		if damage := stateOf(c, firstDir(c), evidence.Known{}).Damage; damage != nil && damage[0].Position == 0 {
			return "the whole log"
		}
		return "the end"
	})
}
