package evidence_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const day = 24 * time.Hour

// Values of retention.bytes. A drawn batch has 573 bytes.
const (
	sizeOfTwoBatches   = "1146"
	moreThanTwoBatches = "1147"
)

var (
	firstIsGone = Remove("0.*")
	// usesTiering shows that some topic of the broker is tiered.
	usesTiering = Mkdir("remote-log-index-cache")
)

// A broker that deletes its oldest segments moves the first leader epoch too. So if a log begins after that epoch, somebody else has
// deleted the offsets in between. "lost 0-1" is an error about those offsets, "uncertain" a note, and "" means no finding. The default
// retention is 7 days.
func TestALogThatBeginsAfterItsEpoch(t *testing.T) {
	rows{
		{"the broker has moved the epoch", "~~cd", nil, ""},
		{"somebody has deleted a segment", "ab|cd", With{firstIsGone}, "lost 0-1"},
		{"without epochs, nothing shows the deleted segment", "ab|cd", With{firstIsGone, noEpochs}, ""},
		{"the proof needs no producer snapshot", "ab|cd", With{firstIsGone, noSnapshots}, "lost 0-1"},
		{"without epochs, leftover indexes prove the loss", "ab|cd", With{Remove("0.log"), noEpochs}, "lost 0-1"},
		{"the epoch extends what indexes prove", "a|bc|d", With{firstIsGone, Remove("1.log")}, "lost 0-2"},
		{"retention explains only the segment that has left no indexes", "a|bc|d", With{firstIsGone, Remove("1.log"), After(8 * day)}, "lost 1-2"},
		{"only the offsets from the log start on are lost", "ab|cd", With{firstIsGone, LogStart(1)}, "lost 1-1"},
		{"the log start is past the deleted segment", "ab|cd", With{firstIsGone, LogStart(2)}, ""},
		{"a partition outside a log dir may be a partial copy", "ab|cd", With{firstIsGone, Copied}, "uncertain 0-1"},
	}.check(t, findings)
}

// A log that begins after its first leader epoch has normally lost the offsets in between ("lost 0-1"). But retention renames a log to
// .deleted before the broker moves the epoch. So such a leftover file explains the missing offsets up to its own end, and they get no
// finding ("").
func TestALateBeginningWithLeftoversOfRetention(t *testing.T) {
	both := TopicConfig("cleanup.policy", "compact,delete")
	rows{
		{"the broker was deleting the first segment", "ab|cd", With{Suffix(".deleted", "0.*")}, ""},
		{"the leftover doesn't explain the segment after it", "a|b|cd", With{Suffix(".deleted", "0.*"), Remove("1.*")}, "lost 1-1"},
		{"leftover indexes without their log explain nothing", "ab|cd", With{Remove("0.log"), Suffix(".deleted", "0.*")}, "lost 0-1"},
		{"the leftover has another suffix", "ab|cd", With{KRaft(0), both, Suffix(".cleaned", "0.*")}, "lost 0-1"},
		{"the leftover is of the first remaining log", "ab|cd|e", With{firstIsGone, Copy("2.log", "2.log.deleted")}, "lost 0-1"},
		{"retention doesn't apply to a topic that is only compacted", "ab|cd", With{KRaft(0), compacted, Suffix(".deleted", "0.*")}, "lost 0-1"},
		{"the cleaner had shortened the deleted log", "a.|<cd", With{KRaft(0), both, Suffix(".deleted", "0.*")}, ""},
		{"the leftover may be from the cleaner, which merged it into the lost segment", "a|b|<cd", With{KRaft(0), both, firstIsGone, Suffix(".deleted", "1.*")}, "lost 0-1"},
		{"without compaction, the leftover explains earlier segments too", "a|b|cd", With{firstIsGone, Suffix(".deleted", "1.*")}, ""},
	}.check(t, findings)
}

// The first segment is gone, although the first leader epoch still begins at 0, so the offsets 0 and 1 are "lost". That error becomes a
// note ("uncertain") if the broker of another replica has deleted the same offsets on purpose.
func TestALateBeginningBesideAnotherReplica(t *testing.T) {
	rows{
		{"another broker has moved its log start", "ab|cd", With{firstIsGone, Broker(1, "ab|cd", LogStart(2))}, "uncertain 0-1"},
		{"another broker has deleted the segment", "ab|cd", With{firstIsGone, Broker(1, "~~cd")}, "uncertain 0-1"},
		{"another broker has deleted less", "ab|cd", With{firstIsGone, Broker(1, "~bcd")}, "lost 0-1"},
		{"another broker lacks the segment, but shows no deletion of its own", "ab|cd", With{firstIsGone, Broker(1, "ab|cd", firstIsGone, noEpochs)}, "lost 0-1"},
	}.check(t, findings)
}

// The first segment is gone, although the first leader epoch still begins at 0. That is normal for a tiered topic, whose broker deletes
// local segments without moving the epoch. So there is no finding ("") if the topic is known to be tiered, a note ("uncertain") or a
// warning ("doubtful") if there are only signs of tiering, and an error ("lost") if tiering is ruled out.
func TestALateBeginningThatTieringMayExplain(t *testing.T) {
	rows{
		{"only a tiered log is listed with the start 0", "ab|cd", With{firstIsGone, LogStart(0)}, "uncertain 0-1"},
		{"Confluent Platform has tiered the partition", "ab|cd", With{firstIsGone, Write("0.tierstate", "")}, ""},
		{"the broker has a cache of remote indexes", "ab|cd", With{firstIsGone, LogStart(1), usesTiering}, "doubtful 1-1"},
		{"that cache and the log start 0 show that the topic is tiered", "ab|cd", With{firstIsGone, LogStart(0), usesTiering}, ""},
		{"the broker has a list of uploads", "ab|cd", With{firstIsGone, LogStart(1), Disk("b", Copy("../0/meta.properties", "meta.properties"), Has("__remote_log_metadata-0", ""))}, "doubtful 1-1"},
		{"the broker is configured for tiering", "ab|cd", With{firstIsGone, LogStart(1), Config(withZooKeeper+" remote.log.storage.system.enable=true", "0")}, "doubtful 1-1"},
		{"a disk that wasn't given may show tiering", "ab|cd", With{firstIsGone, LogStart(1), Formatted}, "doubtful 1-1"},
		{"the configuration rules tiering out", "ab|cd", With{firstIsGone, LogStart(1), Formatted, Config(onlyBroker, "0")}, "lost 1-1"},
		{"Kafka doesn't tier a compacted topic", "ab|<cd", With{firstIsGone, LogStart(1), Formatted}, "lost 1-1"},
		{"the metadata shows that the topic is tiered", "ab|cd", With{firstIsGone, KRaft(0), TopicConfig("remote.storage.enable", "true")}, ""},
	}.check(t, findings)
}

// The first segment is gone, although the first leader epoch still begins at 0. Its offsets are "uncertain" (a note) if retention was
// due by the topic's settings, "doubtful" (a warning) if those settings or the age of the records are unknown, and otherwise "lost". The
// default retention is 7 days. After sets the age of the first batch, and each later batch is a second younger.
func TestRetentionMayHaveDeletedTheBeginning(t *testing.T) {
	limit := func(name, value string) Change { return With{KRaft(0), TopicConfig(name, value), firstIsGone} }
	// laterRoll replaces the newest segment by one that begins so long after the segment 3.
	laterRoll := func(after time.Duration) Change {
		return With{Write("4.log", batchtest.NewBatch(4, TimeOf(3).Add(after).UnixMilli(), batchtest.KV("k", "v")).Encode()), Empty("4.*index")}
	}
	rows{
		{"the default is due, but the topic's settings are unknown", "ab|cd", With{firstIsGone, After(8 * day)}, "doubtful 0-1"},
		{"the topic doesn't override the default", "ab|cd", With{KRaft(0), firstIsGone, After(8 * day)}, "uncertain 0-1"},
		{"the age only equals retention.ms", "ab|cd", With{limit("retention.ms", "1000"), After(3 * time.Second)}, "lost 0-1"},
		{"the age exceeds retention.ms", "ab|cd", With{limit("retention.ms", "999"), After(3 * time.Second)}, "uncertain 0-1"},
		{"retention.ms is 0", "ab|cd", With{limit("retention.ms", "0")}, "uncertain 0-1"},
		{"the topic keeps everything", "ab|cd", With{limit("retention.ms", "-1"), After(8 * day)}, "lost 0-1"},
		{"the topic is only compacted", "ab|cd", With{limit("retention.bytes", "1"), compacted, After(8 * day)}, "lost 0-1"},
		{"the remaining log reaches retention.bytes", "ab|cd", With{limit("retention.bytes", sizeOfTwoBatches)}, "uncertain 0-1"},
		{"the remaining log is below retention.bytes", "ab|cd", With{limit("retention.bytes", moreThanTwoBatches)}, "lost 0-1"},
		{"retention.bytes is 0", "ab|cd", With{limit("retention.bytes", "0")}, "uncertain 0-1"},
		{"retention renames no log to .bak", "ab|cd", With{Suffix(".bak", "0.log"), Remove("0.*index"), After(8 * day)}, "lost 0-1"},

		// The age comes from a producer snapshot that has the last lost offset, or else from the first remaining batch.
		{"a snapshot dates the last lost record", "a*|cd", With{limit("retention.ms", "1000"), After(3 * time.Second)}, "uncertain 0-1"},
		{"the snapshot only dates an earlier record, so the next batch decides", "*b|cd", With{limit("retention.ms", "1000"), After(3 * time.Second)}, "lost 0-1"},
		{"the snapshot dates a marker at the last lost offset", "A+|cd", With{limit("retention.ms", "1000"), After(3 * time.Second)}, "uncertain 0-1"},
		{"nothing dates the records", "ab|", With{firstIsGone}, "doubtful 0-1"},
		{"nothing dates the records, but the topic keeps everything", "ab|", With{limit("retention.ms", "-1")}, "lost 0-1"},
		{"only the snapshot dates the records, which hadn't expired", "a*|", With{firstIsGone}, "lost 0-1"},
		{"the first log has damage but no batch, so retention isn't assumed", "ab|", With{firstIsGone, Zeros("2.log", 100)}, "lost 0-1"},
		{"the remaining records have no timestamps, so retention isn't assumed", "ab|c", With{firstIsGone, recordWithoutTime(2), noIndexes}, "lost 0-1"},

		// A closed segment that has outlived the assumed default by more than an hour shows that the real retention is longer.
		{"a segment has outlived the default", "ab|c|d|e", With{firstIsGone, laterRoll(8 * day), After(9 * day)}, "lost 0-1"},
		{"a segment has outlived the default by only an hour", "ab|c|d|e", With{firstIsGone, laterRoll(7*day + time.Hour), After(9 * day)}, "doubtful 0-1"},
		{"a segment can't disprove the topic's own limit", "ab|c|d|e", With{limit("retention.ms", "1000"), laterRoll(8 * day), After(9 * day)}, "uncertain 0-1"},
		{"nothing shows when the first remaining segment was closed", "ab|c|d|e", With{firstIsGone, recordWithoutTime(3), laterRoll(8 * day), After(9 * day)}, "doubtful 0-1"},
	}.check(t, findings)
}

// A broker splits a segment whose offsets overflow 31 bits, and names each part after its first batch. Here the log begins at 2 instead
// of 0, and has a segment at 2^31, so a split may explain the missing offsets ("uncertain"). But if 2.snapshot has a producer, the
// broker has rolled there after earlier records, and those are "lost".
func TestASplitSegment(t *testing.T) {
	overflow := With{firstIsGone, Write("2147483648.log", batchtest.OneRecord(1<<31)), Remove(CleanerOffsets)}
	rows{
		{"the snapshot has no producers", "ab|c", overflow, "uncertain 0-1"},
		{"the broker has rolled after a producer's batch", "a*|c", overflow, "lost 0-1"},
	}.check(t, findings)
}

// The first segment is gone, although the first leader epoch still begins at 0. If kafsck can only guess that retention or tiering has
// removed it, it records the offsets as presumably "expired" or "remote", so that they can be compared with other replicas later. ""
// means that it records no such guess.
func TestWhichBeginningsAreOnlyPresumed(t *testing.T) {
	rows{
		{"nothing explains the missing segment, so it is a plain loss", "ab|cd", With{firstIsGone}, ""},
		{"the default retention of 7 days was due", "ab|cd", With{firstIsGone, After(8 * day)}, "expired 0-1"},
		{"a broker with ZooKeeper uses tiered storage for some topic", "ab|cd", With{firstIsGone, LogStart(1), usesTiering}, "remote 1-1"},
		{"with KRaft, tiering isn't presumed, because the metadata can show it", "ab|cd", With{firstIsGone, LogStart(1), Formatted}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		switch state := stateOf(c, d, evidence.Known{}); {
		case state.PresumedExpired != nil:
			return "expired " + spans(state.PresumedExpired)
		case state.PresumedRemote != nil:
			return "remote " + spans(state.PresumedRemote)
		}
		return ""
	})
}

// The log begins after its first leader epoch. A running broker may be between deleting a segment and writing its epochs, so a loss is
// at first only suspected. "then lost 0-1" means that there is no finding yet, and that this error follows if a second look confirms the
// suspicion. "doubtful" is a warning, and "" means neither a finding nor a suspicion.
func TestABeginningBesideARunningBroker(t *testing.T) {
	rows{
		{"nothing explains the late beginning", "ab|cd", With{firstIsGone, Running}, "then lost 0-1"},
		{"the retention is a guess", "ab|cd", With{firstIsGone, After(8 * day), Running}, "then doubtful 0-1"},
		{"only the broker's default is a guess, which is no reason to wait", "ab|cd", With{KRaft(0), firstIsGone, After(8 * day), Running}, ""},
		{"waiting can't rule out that the topic is tiered", "ab|cd", With{firstIsGone, LogStart(1), Formatted, Running}, ""},
		{"the broker uses tiered storage", "ab|cd", With{firstIsGone, LogStart(1), usesTiering, Running}, ""},
		{"leftover indexes prove the loss at once", "ab|cd", With{Remove("0.log"), Running}, "lost 0-1"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		state := stateOf(c, d, evidence.Known{})
		if state.SuspectedBeginning == nil {
			return describe(state.Findings)
		}
		_, added := d.WithConfirmedBeginning(firstPartition(c, d), state)
		return describe(state.Findings) + "then " + describe(added)
	})
}

// The first segment of a running broker is gone, although the first leader epoch still begins at 0. Each row makes a later change, and
// lists the files again. The suspected loss is confirmed (true) unless that change shows that the broker itself is deleting records.
func TestStillBeginsLate(t *testing.T) {
	for _, row := range []struct {
		name  string
		later Change
		want  bool
	}{
		{"nothing has changed", With{}, true},
		{"the broker has moved the epoch", Epochs(2), false},
		{"the broker has emptied the epochs", Epochs(), false},
		{"the broker has moved the log start", LogStart(1), false},
		{"the broker has deleted another segment", Remove("2.*"), false},
		{"the topic was created again", Write("t-0/partition.metadata", batchtest.PartitionMetadata(TopicID("new"))), false},
	} {
		c := Changed(t, "ab|cd|ef", firstIsGone, Running)
		state := stateOf(c, firstDir(c), evidence.Known{})
		c.Apply(row.later)
		if got := state.StillBeginsLate(firstPartition(c, firstDir(c))); got != row.want {
			t.Errorf("%s: got %t", row.name, got)
		}
	}
}

// withUploads checks a tiered replica, whose __remote_log_metadata lists only these uploads.
func withUploads(uploads ...remotelog.Segment) func(*Cluster, *evidence.Dir) string {
	catalog := remotelog.Catalog{Segments: uploads, Complete: offsets.Between(0, 100)}
	return func(c *Cluster, d *evidence.Dir) string {
		s := c.Open()
		tiered := evidence.NewDir(d.Listing, evidence.Setup{
			Clusters:   evidence.Clusters{d.Cluster},
			Compaction: s.Compaction,
			Settings: func(*logdir.Partition) evidence.Settings {
				return evidence.Settings{TopicKnown: true, Retention: evidence.Retention{Deletes: true, Tiered: true}}
			},
			Bounds: func(p *logdir.Partition) tier.Range {
				return tier.NewRange(tier.Setting{On: true}, 0, p.FirstBase(), catalog)
			},
		})
		return findings(c, tiered)
	}
}

func upload(first, last int64, epoch int32) remotelog.Segment {
	return remotelog.Segment{Offsets: offsets.Span{First: first, Last: last}, Epochs: []statefile.EpochEntry{{Epoch: epoch}}}
}

// A broker only deletes a local segment of a tiered topic after its upload. In every row, __remote_log_metadata lists only an upload of
// the offsets 2 and 3. So those may be missing without a finding (""), and any other missing offsets are lost.
func TestTheBeginningOfATieredLog(t *testing.T) {
	rows{
		{"only the uploaded segment is gone", "~~cd|ef", With{KRaft(0), Remove("2.*"), LogStart(2), Epochs(2)}, ""},
		{"the indexes of the uploaded segment are left", "~~cd|ef", With{KRaft(0), Remove("2.log")}, ""},
		{"an earlier segment is gone too", "ab|cd|ef", With{KRaft(0), firstIsGone, Remove("2.*")}, "lost 0-1"},
		{"a later segment is gone too", "~~cd|e|f", With{KRaft(0), Remove("2.*", "4.*")}, "lost 4-4"},
		{"leftover indexes and the list of uploads prove one loss", "~~cd|e|fg|h", With{KRaft(0), Remove("2.*", "4.*", "5.log")}, "lost 4-6"},
		{"both earlier and later segments are gone", "ab|cd|ef|g", With{KRaft(0), firstIsGone, Remove("2.*", "4.log")}, "lost 0-1, lost 4-5"},
		{"a running broker may just have uploaded the later segment", "~~cd|e|f", With{KRaft(0), Remove("2.*", "4.*"), Running}, ""},
	}.check(t, withUploads(upload(2, 3, 0)))
}

// Kafka only uploads committed records, so an in-sync replica whose log ends before an upload of its last epoch has lost records.
// Here the offsets 0 to 2 were uploaded in the epoch 0.
func TestAnUploadPastTheEnd(t *testing.T) {
	outOfSync := State(cluster.Partition{Replicas: []int32{0, 1}, ISR: []int32{1}, Leader: 1})
	rows{
		{"the log has all uploaded offsets", "abc", With{KRaft(0)}, ""},
		{"the replica is in sync", "ab", With{KRaft(0)}, "lost 2-2"},
		{"a replica that is out of sync may lag", "ab", With{KRaft(0, 1), outOfSync}, ""},
		{"an unclean election has replaced the uploaded records", "a/b", With{KRaft(0)}, ""},
		{"without epochs, the upload can't be matched to the log", "ab", With{KRaft(0), noEpochs}, ""},
		{"the log is empty", "", With{KRaft(0), Epochs(0)}, ""},
		{"a future replica is still being filled", "ab", With{KRaft(0), Suffix(Future, "t-0")}, ""},
		{"a running broker may have appended since the log was read", "ab", With{KRaft(0), Running}, ""},
	}.check(t, withUploads(upload(0, 2, 0)))

	deleted := upload(0, 2, 0)
	deleted.Deleted = true
	rows{{"the upload was deleted", "ab", With{KRaft(0)}, ""}}.check(t, withUploads(deleted))
}

// Proving a loss is expensive, so the commands that read single segments first ask whether any other file suggests missing offsets
// "before" or "after" the first log. "" means that none does.
func TestSuspectedGaps(t *testing.T) {
	onlyIndexes := With{Checkpointed(2), noSnapshots}
	rows{
		{"a complete log", "ab", nil, ""},
		{"the next log follows without a gap", "ab|cd", nil, ""},
		{"the next log begins later", "ab.|d", nil, "after"},
		{"retention has deleted the beginning", "~~cd", nil, ""},
		{"an epoch begins earlier", "ab|cd", With{firstIsGone}, "before"},
		{"an index begins earlier", "ab|cd", With{Remove("0.log"), noEpochs}, "before"},
		{"a checkpoint is past the end", "ab", With{HighWatermark(3)}, "after"},
		{"the offset index is past the end", "abc", With{Cut(2), onlyIndexes, Empty("0.timeindex")}, "after"},
		{"the time index is past the end", "abc", With{Cut(2), onlyIndexes, Empty("0.index")}, "after"},
		{"preallocated indexes of an empty log", "", With{Zeros("0.index", 80), Zeros("0.timeindex", 120)}, ""},
		{"the newest log is gone", "ab|", With{Remove("2.log")}, "after"},
		{"a running broker may have appended", "ab", With{HighWatermark(3), Running}, ""},
		{"a running broker's index has a batch that the log lacks", "abc", With{Cut(2), Running}, "after"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		p := firstPartition(c, d)
		base := p.NextBaseOffset(-1)
		if _, exists := evidence.GapBefore(p, base); exists {
			return "before"
		}
		if _, exists := evidence.GapAfter(p, base, stateOf(c, d, evidence.Known{}).SegmentEnds[base].NextOffset); exists {
			return "after"
		}
		return ""
	})
}

// IsLeftByCleaner is a cheap way to rule out a loss. It is "true" for a gap after a segment if the cleaner has passed the gap, a log
// follows, and no file of a segment reaches into it. Each row asks about the offsets 2 and 3, after the first segment.
func TestIsLeftByCleaner(t *testing.T) {
	rows{
		{"the cleaner has passed the gap", "ab..|<e", nil, "true"},
		{"the cleaner hasn't passed the last offset of the gap", "ab.<.|e", nil, "false"},
		{"the operator rules compaction out", "ab..|<e", With{Policy(evidence.PolicyDelete)}, "false"},
		{"the cleaner leaves no empty log", "....|<e", nil, "false"},
		{"an index reaches into the gap", "abc.|<e", With{Cut(2)}, "false"},
		{"the gap has the indexes of a missing log", "ab|cd|<e", With{Remove("2.log")}, "false"},
		{"no segment follows", "ab..<", nil, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		p := firstPartition(c, d)
		return fmt.Sprint(evidence.IsLeftByCleaner(p, &p.Segments[0], offsets.Span{First: 2, Last: 3}, c.Open().Compaction(p)))
	})
}

// The metadata log has no retention: only a snapshot replaces its first records. Here it has only the segment "cd", and so begins at
// offset 2. The offsets 0 and 1 may be missing ("true") unless a snapshot covers both.
func TestAGapBeforeTheMetadataLog(t *testing.T) {
	beginsAt2 := With{Mkdir(MetadataDir), Rename("2.log", MetadataDir+"/2.log")}
	rows{
		{"no snapshot", "ab|cd", With{beginsAt2}, "true"},
		{"a snapshot ends before the log begins", "ab|cd", With{beginsAt2, MetadataSnapshot(1, nil)}, "true"},
		{"a snapshot reaches the log", "ab|cd", With{beginsAt2, MetadataSnapshot(2, nil)}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		_, exists := evidence.GapBefore(open(c, d.Listing.Partitions[0]), 2)
		return fmt.Sprint(exists)
	})
}

// HasReached says whether any file suggests that a record was once written at an offset, here 2. A log that begins after that offset is
// enough. nothingElse removes the other files that could suggest it.
func TestWhatSuggestsThatOffset2WasWritten(t *testing.T) {
	nothingElse := With{Checkpointed(None), noSnapshots, noEpochs}
	rows{
		{"the log ends before offset 2", "ab", nil, "false"},
		{"a log begins after offset 2", "ab.|", With{nothingElse}, "true"},
		{"an empty log begins at offset 2", "ab|", With{nothingElse}, "false"},
		{"no segment is left", "ab", With{nothingElse, Remove("0.*")}, "false"},
		{"a running broker has no log", "ab", With{Remove("0.*"), Running}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return fmt.Sprint(evidence.HasReached(firstPartition(c, d), 2))
	})
}

// GapBefore suspects missing offsets if a leader epoch or an index begins before the first log. Both begin before 2.log, but that isn't
// the first log, because 0.log has those offsets. So there is no gap.
func TestOnlyTheFirstLogHasAGapBeforeIt(t *testing.T) {
	c := Changed(t, "ab|cd")
	if gap, exists := evidence.GapBefore(firstPartition(c, firstDir(c)), 2); exists {
		t.Errorf("got %v", gap)
	}
}
