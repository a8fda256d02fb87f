package align_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// rows are clusters with one broker for each picture. The changes apply to the first one, or to the one that On names.
type rows []struct {
	name     string
	replicas pictures
	changes  With
	want     string
}

type pictures = []string

func (all rows) check(t *testing.T, ask func(*Cluster, *store.Store, []*logdir.Partition) string) {
	for _, row := range all {
		t.Run(row.name, func(t *testing.T) {
			c := Changed(t, row.replicas[0])
			for i, picture := range row.replicas[1:] {
				c.Apply(Broker(i+1, picture))
			}
			c.Apply(row.changes)
			s := c.Open()
			var replicas []*logdir.Partition
			for _, d := range s.Dirs() {
				p, err := d.DirectoriesOf(logdir.PartitionDir{Topic: "t"})[0].Open()
				c.Must(err)
				replicas = append(replicas, p)
			}
			if got := ask(c, s, replicas); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

// decisions notes by which rules a merge has chosen between replicas.
type decisions []string

func (d *decisions) Left(int, *intact.Left) {}

func (d *decisions) Decided(decision *align.Decision) { *d = append(*d, decision.DecidedBy) }

// merged draws the most compacted log that a merge finds, without segments. A dot is a gap, and ? is a gap or an end at which records
// may be lost. If the replicas conflict, " by " and the rule that has decided follow, as in "ab by majority".
func merged(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
	return drawMerge(c, partitionOf(s, replicas))
}

func partitionOf(s *store.Store, replicas []*logdir.Partition) *align.Partition {
	p := &align.Partition{DeleteRetentionMs: store.DefaultDeleteRetention.Milliseconds()}
	for _, r := range replicas {
		compaction := s.Compaction(r)
		p.Replicas = append(p.Replicas, align.Replica{Path: r.Path, Logs: intact.Logs(r.Logs(), r), Listing: r, Compaction: compaction, Swaps: r.Swapped()})
		p.Policy = max(p.Policy, compaction.Policy)
	}
	return p
}

func drawMerge(c *Cluster, p *align.Partition) string {
	c.Must(p.Trace(c.Context()))
	var rules decisions
	m := p.Merge(c.Context(), intact.Options{Heal: true}, &rules)
	defer m.Close()
	picture := ""
	for {
		e, err := m.Next()
		c.Must(err)
		if e == nil {
			break
		}
		gap := "."
		if from := int64(len(picture)); from < e.First && m.MayBeLost(from, e) {
			gap = "?"
		}
		picture += strings.Repeat(gap, int(e.First)-len(picture))
		e, err = m.Compact(e)
		c.Must(err)
		if e == nil {
			picture += "."
			continue
		}
		picture += string(c.Symbol(&e.Batch))
		e.Release()
	}
	if m.TailDamaged() {
		picture += "?"
	}
	return strings.Join(slices.Concat([]string{picture}, slices.Compact(rules)), " by ")
}

// placeholder replaces the first log by its first batch, and a repair's placeholder at an offset.
func placeholder(offset int64) Change {
	return With{Cut(1), Empty("0.*index"), Append("0.log", evidence.Placeholder("t-0", offset, 0, 1))}
}

// wrongEpoch changes the leader epoch of the batch at an offset, which no checksum covers.
func wrongEpoch(offset int64) Change {
	return Edit(offset, func(batch []byte) { binary.BigEndian.PutUint32(batch[12:], 7) })
}

var noEpochs = Remove("t-0/leader-epoch-checkpoint")

// A merge takes each batch from any replica that has it intact. The result draws the merged log, with ? where records may be lost.
func TestAMergeTakesEveryIntactBatch(t *testing.T) {
	rows{
		{"equal replicas", pictures{"abc", "abc"}, nil, "abc"},
		{"the first replica lags", pictures{"a", "abc"}, nil, "abc"},
		{"the replicas are damaged at different offsets", pictures{"abcd", "abcd"}, With{Corrupt(1), On("1", Corrupt(2))}, "abcd"},
		{"both are damaged at the same offset", pictures{"abc", "abc"}, With{Corrupt(1), On("1", Corrupt(1))}, "a?c"},
		{"both end in damage", pictures{"ab", "ab"}, With{Corrupt(1), On("1", Corrupt(1))}, "a?"},
		{"only the longer replica reaches the end, and is damaged there", pictures{"abc", "a"}, With{Corrupt(2)}, "ab?"},
		{"the shorter replica ends intact before the damage, so no loss is assumed", pictures{"abc", "ab"}, With{Corrupt(2)}, "ab"},
	}.check(t, merged)
}

// A gap that all replicas share may be a deleted segment if it is between two files, unless compaction explains it. The result draws the
// merged log, with ? for a gap that may be a loss, and a dot for any other gap.
func TestWhichSharedGapsMayBeALoss(t *testing.T) {
	rows{
		{"a gap inside a file", pictures{"a.cd", "a.cd"}, nil, "a.cd"},
		{"a gap after the base offset is inside its file too", pictures{"a|.cd"}, With{Policy(evidence.PolicyDelete)}, "a.cd"},
		{"a gap between two files", pictures{"a.|cd", "a.|cd"}, nil, "a?cd"},
		{"a gap inside a file suggests that compaction made both gaps", pictures{"a.cd.|fg"}, nil, "a.cd.fg"},
		{"cleanup.policy rules out compaction", pictures{"a.cd.|fg"}, With{Policy(evidence.PolicyDelete)}, "a.cd?fg"},
		{"the cleaner has passed the gap", pictures{"1.|<34"}, nil, "1.34"},
		{"the cleaner has stopped before the gap", pictures{"1<.|34"}, nil, "1?34"},
		{"leftover indexes show a lost log, even in the compacted range", pictures{"1|2|<34"}, With{Remove("1.log")}, "1?34"},
	}.check(t, merged)
}

// A merge drops the records that a follower would truncate, but only if something shows that the later leader epoch has a record. The
// result draws the merged log, with ? for a damaged end. "by leader-epoch" means that records of the former leader were dropped.
func TestALaterLeaderEpochWinsAMerge(t *testing.T) {
	rows{
		{"a later leader has replaced records", pictures{"axy", "a/b"}, nil, "ab by leader-epoch"},
		{"the later leader wins against two replicas", pictures{"ax", "ax", "a/b"}, nil, "ab by leader-epoch"},
		{"only the batches show the later epoch", pictures{"axy", "a/b"}, With{On("1", noEpochs)}, "ab by leader-epoch"},
		{"no replica has a leader-epoch-checkpoint", pictures{"axy", "a/b"}, With{noEpochs, On("1", noEpochs)}, "ab by leader-epoch"},
		{"no record was written in the later epoch", pictures{"abc", "a/"}, nil, "abc"},
		{"a torn batch shows that the later epoch had a record", pictures{"ax", "a^/b"}, With{On("1", Tear(1))}, "a? by leader-epoch"},
		{"the high watermark shows that the later epoch had a record", pictures{"ax", "a/b"}, With{On("1", Cut(1))}, "a by leader-epoch"},
		{"preallocated zeros don't show that the later epoch had a record", pictures{"ab", "a/"}, With{On("1", Zeros("0.log", 4096))}, "ab"},
	}.check(t, merged)
}

// If replicas have different batches at one offset, the right leader epoch decides, then the majority, then the absence of damage before
// the batch, and then the order of the replicas. The result draws the merged log, and names the deciding rule after "by".
func TestWhichBatchWinsAConflict(t *testing.T) {
	rows{
		{"two replicas outvote one", pictures{"ax", "ab", "ab"}, nil, "ab by majority"},
		{"the first replica's batch has an epoch that the history lacks", pictures{"ax", "ab"}, With{wrongEpoch(1)}, "ab by leader-epoch"},
		{"the first replica wins a tie", pictures{"ax", "ab"}, nil, "ax by order"},
		{"a batch that follows damage loses a tie", pictures{"abx", "abc"}, With{Corrupt(1)}, "abc by undamaged"},

		// A batch with a flipped bit is corrected, but gives way to an intact one without a decision.
		{"a corrected batch loses against an intact one", pictures{"axc", "abc"}, With{Flip(1)}, "abc"},
		{"a corrected batch has no vote, so the other two tie", pictures{"abc", "axc", "axc"}, With{On("2", Flip(1))}, "abc by order"},

		// A placeholder, which an earlier repair wrote for lost records, only stays if no replica has the real batch.
		{"a real batch replaces a placeholder", pictures{"ab", "ab"}, With{placeholder(1)}, "ab"},
		{"two placeholders don't outvote a real batch", pictures{"ab", "ab", "ab"}, With{placeholder(1), On("1", placeholder(1))}, "ab"},
		{"the other log begins after the placeholder", pictures{"ab", "~~c"}, With{placeholder(1)}, "a_c"},
	}.check(t, merged)
}

// All pictures show files of one replica, as when --carve has found the same offsets several times on a disk. The files after the first
// are marked as Further, and don't count as replicas of their own. The result draws the merged log, with ? for a damaged end. "by order"
// means that the first file has won a tie.
func TestFurtherFilesOfAReplica(t *testing.T) {
	rows{
		{"two further files form no majority, so the first file wins", pictures{"ax", "ab", "ab"}, nil, "ax by order"},
		{"an intact further file doesn't show where the log ends", pictures{"abc", "ab"}, With{Corrupt(2)}, "ab?"},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		p := partitionOf(s, replicas)
		for i := 1; i < len(replicas); i++ {
			p.Replicas[i].Further = true
		}
		return drawMerge(c, p)
	})
}

// The user has named single logs of the first replica (it has no Listing), so a gap between them may be a log that was left out. The
// merge then fills that gap from the other replica, even though compaction could explain it. The result draws the merged log.
func TestGapsInAReplicaOfSingleLogs(t *testing.T) {
	rows{
		{"a gap inside a log is compaction, and stays", pictures{"2.1|<4", "211|4"}, nil, "2.14"},
		{"a gap between two logs is filled", pictures{"2.|1|<4", "21|1|4"}, nil, "2114"},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		p := partitionOf(s, replicas)
		p.Replicas[0].Listing = nil
		return drawMerge(c, p)
	})
}

// No checksum covers a base offset, and in a compacted log a wrong one may fit into a gap. Shift moves a batch there, and the indexes
// are emptied so that they don't reveal it. A merge keeps the batch once, at the offset that the majority or an adjoining batch confirms
// ("by undamaged"). The result draws the merged log, and names no rule if one offset was evidently wrong.
func TestTheSameBatchAtTwoOffsets(t *testing.T) {
	rows{
		{"an adjoining batch confirms the earlier offset",
			pictures{"12...67|<8", "12...67|<8"}, With{Shift(1, 3), Empty("0.*index")}, "12...678 by undamaged"},
		{"nothing confirms either offset, so the first replica wins",
			pictures{"1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "1...3.78 by order"},
		{"the majority has the earlier offset",
			pictures{"1.3...7|<8", "1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "1.3...78 by majority"},
		{"the majority has the later offset",
			pictures{"1...5.7|<8", "1...5.7|<8", "1...5.7|<8"}, With{Shift(4, 2), Empty("0.*index")}, "1...5.78 by majority"},
		{"the second replica has other batches at and after the wrong offset",
			pictures{"1...5.7|<8", "15345.7|8"}, With{Shift(4, 2), Empty("0.*index")}, "1.345.78 by undamaged"},
		{"only the second replica has an adjoining batch",
			pictures{"1...5.7|<8", "1..45.7|<8"}, With{Shift(4, 2), Empty("0.*index")}, "1..45.78"},
		{"a flipped bit has moved the batch onto one of the second replica",
			pictures{"1.....7.9|<8", "1.3...7.9|<8"}, With{Shift(6, 2), Empty("0.*index")}, "1.3...7.98"},
		{"the second replica's batch has moved past the first one's next batch",
			pictures{"123...7|<8", "12....7|<8"}, With{On("1", Shift(1, 3), Empty("0.*index"))}, "123...78"},
		{"an adjoining batch confirms the later offset",
			pictures{"1....67|<8", "1....67|<8"}, With{Shift(5, 2), Empty("0.*index")}, "1....678 by undamaged"},
		{"an adjoining batch confirms the first replica's later offset",
			pictures{"1....67|<8", "1....67|<8"}, With{On("1", Shift(5, 2), Empty("0.*index"))}, "1....678 by undamaged"},
		{"a difference of one bit doesn't show which offset is right",
			pictures{"1.3.....9|<8", "1.3.....9|<8"}, With{Shift(2, 6), Empty("0.*index")}, "1.....3.98 by order"},
	}.check(t, merged)
}

// The first replica has a batch at offset 3, and the second has the same batch at offset 5, so one offset seems wrong ("differs"). But a
// producer may have sent the batch twice, and damage beside either copy may hide the other copy in that replica. No difference is then
// reported, and the result is "".
func TestWhenDamageExplainsTheSameBatchAtTwoOffsets(t *testing.T) {
	two := pictures{"12.4...89|<5", "12.4...89|<5"}
	moved := On("1", Shift(3, 5), Empty("0.*index"))
	rows{
		{"there is no damage", two, With{moved}, "differs"},
		{"damage precedes the earlier copy", two, With{moved, Corrupt(1)}, ""},
		{"damage follows the earlier copy", two, With{moved, Corrupt(7)}, ""},
		{"damage precedes the later copy", two, With{moved, On("1", Corrupt(1))}, ""},
		{"the earlier copy had to be corrected", two, With{moved, Flip(3)}, ""},
		{"the later copy had to be corrected", two, With{moved, On("1", Flip(5))}, ""},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		return Phrases(differences(c, s, replicas), "differs", "fails")
	})
}

// A merge must not bring back what compaction has removed from one replica, but it fills the gaps that compaction can't explain. The
// result draws the merged log. "by compaction" means that it has dropped records whose keys were probably deleted.
func TestTheMostCompactedVersionIsKept(t *testing.T) {
	rows{
		{"a value that a later one replaces stays removed", pictures{"121|3", ".21|<3"}, nil, ".213"},
		{"the only value of a key is filled in", pictures{"123|4", ".23|<4"}, nil, "1234"},
		{"a gap that no cleaner has reached is filled", pictures{"1|21|21|3", "1|<..|21|3"}, nil, "121213"},
		{"a gap in a topic that isn't compacted is filled", pictures{"121|3", ".21|3"}, nil, "1213"},
		{"a gap that a follower has fetched from its leader stays", pictures{"2|131|<4", "2|<.31|4"}, nil, "2.314"},
		{"the first replica has missed a tombstone, so its value is dropped",
			pictures{"12.3|<4", ".2.3|<4", ".2.3|<4"}, nil, ".2.34 by compaction"},
		{"an aborted transaction stays removed", pictures{"A-1|2", "..1|<2"}, nil, "..12"},
		{"a batch that the cleaner has emptied stays empty", pictures{"A+a|2", "(A)+a|<2"}, nil, "_+a2"},
		{"an emptied batch that another cleaner has dropped stays removed", pictures{"(A)+1|<2", "..1|<2"}, nil, "..12"},

		// The offsets that a pending .swap file covers don't count as compacted away, so the merge fills them.
		{"without a swap, the gap stays", pictures{"2|3.|1|<4", "2|3|1|1|4"}, nil, "23.14"},
		{"the swap covers the gap", pictures{"2|3.|1|<4", "2|3|1|1|4"}, With{Write("2.log.swap", "")}, "23114"},
		{"a swap of an earlier segment doesn't cover the gap", pictures{"2|3.|1|<4", "2|3|1|1|4"}, With{Write("0.log.swap", "")}, "23.14"},
		{"the swap begins within the gap, so only offset 2 is filled", pictures{"2..|1|<4", "2|1|1|1|4"}, With{Write("2.log.swap", "")}, "2.114"},
	}.check(t, merged)
}

// The second replica is compacted, and the merge fills its damaged offset 0 from the first. It must then keep the tombstone or the
// marker for that record too, or a deleted key or an aborted record would come back. The result draws the merged log, with = for a
// tombstone, and ? for a gap that may be a loss. Digits are keys.
func TestFilledInRecordsKeepTheirTombstonesAndMarkers(t *testing.T) {
	rows{
		{"a filled-in value needs its tombstone", pictures{"123 1= |4", "123.|<4"}, With{On("1", Corrupt(0))}, "123=4"},
		{"the tombstone of another key stays removed", pictures{"123 5= |4", "123.|<4"}, With{On("1", Corrupt(0))}, "123.4"},
		{"key 1 at offset 2 stays removed, because offset 3 supersedes it", pictures{"1211|4", "12.1|<4"}, With{On("1", Corrupt(0))}, "12.14"},
		{"a filled-in transaction needs its marker", pictures{"A2-|4", "A2.|<4"}, With{On("1", Corrupt(0))}, "A2-4"},

		// If a filled-in transaction has no marker, damage may have held it. A gap without damage is only compaction.
		{"the first replica is damaged where the marker may have been",
			pictures{"A2-3|4", "A2.3|<4"}, With{Corrupt(2), On("1", Corrupt(0))}, "A2?34"},
		{"a gap without damage can't have held the marker", pictures{"A2.3-|4", "A2.3.|<4"}, With{On("1", Corrupt(0))}, "A2.3-4"},
		{"a gap in a transaction that wasn't filled in is no loss", pictures{"A.2+|<4", "A.2+|<4"}, nil, "A.2+4"},
	}.check(t, merged)
}

// differences describes what Lost says about each replica, separated by commas. That is "ok", or ranges of offsets after these words:
//
//	lost      the replica lacks records that compaction can't have removed
//	unproved  expired tombstones could also explain this part of the loss
//	damaged   the replica has damaged bytes, or no .log, where another one has batches
//	differs   its records aren't those of the majority
//	deleted   it still has keys that the others have deleted
//
// The "holder" in a row is the replica that still has the records.
func differences(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
	result, err := align.Lost(c.Context(), s, replicas)
	if err != nil {
		return "fails"
	}
	var texts []string
	for _, d := range result.Replicas {
		texts = append(texts, align.Describe(d))
	}
	return strings.Join(texts, ", ")
}

// A replica has lost a record if it has a gap without damage, and another replica has a record there that compaction can't remove. The
// result has "ok" or a fault with its offsets for each replica, and is "fails" if the replicas can't be compared.
func TestWhichGapsAreALoss(t *testing.T) {
	rows{
		{"a single replica", pictures{"1.3|<4"}, nil, "ok"},
		{"a log can't be read", pictures{"12|3", "12|<3"}, With{Unreadable("0.log")}, "fails"},

		// A gap isn't "lost" if the files explain it, or if the other replica has no record there either. Visible damage is "damaged".
		{"a damaged batch", pictures{"123|4", "123|<4"}, With{Corrupt(1)}, "damaged 1-1, ok"},
		{"a batch that can be corrected", pictures{"123|4", "123|<4"}, With{Flip(1)}, "damaged 1-1, ok"},
		{"a log is gone, but its indexes are left", pictures{"1|2|<3", "1|2|3"}, With{Remove("1.log")}, "damaged 1-1, ok"},
		{"the broker was deleting the missing log", pictures{"1|2|<3", "1|2|3"}, With{Suffix(".deleted", "1.log")}, "ok, ok"},
		{"a pending swap replaces the gap", pictures{"1.|<3", "12|3"}, With{Copy("../1/t-0/0.log", "0.log.swap")}, "ok, ok"},
		{"the other replica has only a placeholder in the gap", pictures{"1.|<3", "12"}, With{On("1", placeholder(1))}, "ok, ok"},

		// A later segment shows a gap, even if it is empty. A log that merely ends early, or ends in damage, has no gap.
		{"only an empty log follows the gap", pictures{"1.|<", "12|3"}, nil, "lost 1-1, ok"},
		{"the first replica lags", pictures{"1|<", "1|23"}, nil, "ok, ok"},
		{"the damaged end before the empty log may have had the missing record", pictures{"12.|<", "123|4"}, With{Corrupt(1)}, "ok, ok"},
		{"the log ends in damage", pictures{"123", "12|<34"}, With{Corrupt(2)}, "ok, ok"},
		{"a flipped bit has moved the last batch far ahead", pictures{"12.|<", "123|4"}, With{Shift(1, 4097), Empty("0.*index")}, "ok, ok"},
		{"a replica has no log", pictures{"1|<2", "1|<2"}, With{Remove("t-0/*.log")}, "ok, ok"},

		// A replica needs no record from before the start of its log.
		{"the missing record is below the log start", pictures{".23|<4", "123|4"}, With{LogStart(1)}, "ok, ok"},
		{"the missing record is at the log start", pictures{"1.3|<4", "123|4"}, With{LogStart(1)}, "lost 1-1, ok"},
		{"retention has deleted the first segment", pictures{"1|2|<3", "1|2|3"}, With{Remove("0.*")}, "ok, ok"},
		{"a topic that is only compacted must keep its first segment",
			pictures{"1|2|<3", "1|2|3"}, With{KRaft(0, 1), TopicConfig("cleanup.policy", "compact"), Remove("0.*")}, "lost 0-0, ok"},
		{"without leader epochs, nothing shows that the first segment existed",
			pictures{"1|2|<3", "1|2|3"}, With{KRaft(0, 1), TopicConfig("cleanup.policy", "compact"), Remove("0.*"), noEpochs}, "ok, ok"},

		// If the replicas disagree, the minority differs. On a tie, all of them do. Shift moves the first replica's batch from 2 to 4.
		{"a batch is at two offsets", pictures{"1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "differs 4-4, differs 2-2"},
		{"the majority has that batch at the earlier offset",
			pictures{"1.3...7|<8", "1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "differs 4-4, ok, ok"},
		{"the first replica has another record", pictures{"x|<2", "a|<2", "a|<2"}, nil, "differs 0-0, ok, ok"},
		{"the last replica has another record", pictures{"a|<2", "a|<2", "x|<2"}, nil, "ok, ok, differs 0-0"},
	}.check(t, differences)
}

// The first replica lacks offset 1, which a later value replaces, but which no cleaner's checkpoint has reached. That is a loss, unless
// some cleaner may have gone further than the checkpoints say. The result has "ok" or the lost offsets for each replica.
func TestAGapBeyondEveryCleanerIsALoss(t *testing.T) {
	onlyTwo := With{KRaft(0, 1), On("1", Formatted)} // the metadata shows that there is no third replica
	rows{
		{"no third cleaner exists", pictures{"1|<.32|4", "1|232|4"}, onlyTwo, "lost 1-1, ok"},
		{"a .cleaned file shows an interrupted cleaner", pictures{"1|<.32|4", "1|232|4"}, With{onlyTwo, Write("1.log.cleaned", "")}, "ok, ok"},
		{"a leftover index shows no interrupted cleaner",
			pictures{"1|<.32|4", "1|232|4"}, With{onlyTwo, Write("1.index.deleted", "")}, "lost 1-1, ok"},
		{"a running broker's cleaner may be ahead of its checkpoint", pictures{"1|<.32|4", "1|232|4"}, With{onlyTwo, Running}, "ok, ok"},
		{"an emptied batch shows that a cleaner has gone further", pictures{"1|<.(A)+2|4", "1|2(A)+2|4"}, onlyTwo, "ok, ok"},
	}.check(t, differences)
}

// The first replica lacks values that the second one, the holder, still has. Each later offset at which the holder is damaged may hide a
// newer value of one of those keys, so that compaction would explain the gap. The result has "ok" or the lost offsets for each replica.
// "unproved" marks a loss that is only likely.
func TestWhenDamageMayHideAReplacement(t *testing.T) {
	rows{
		{"one damaged offset may hide the replacement of one key", pictures{".2.4|<5", "1234|5"}, With{On("1", Corrupt(2))}, "ok, ok"},
		{"one damaged offset can't hide the replacements of three keys",
			pictures{"....5|<6", "12345|6"}, With{On("1", Corrupt(3))}, "lost 0-2, ok"},

		// Despite the damage, a gap between two files is a likely loss if the first replica's own cleaner can't have made it.
		{"the cleaner hasn't reached the gap",
			pictures{"1|<.|3.5|6", "1|2|345|<6"}, With{Remove("1.*"), On("1", Corrupt(3))}, "lost 1-1 unproved 1-1, ok"},
		{"the cleaner has passed the gap", pictures{"1.|3.5|<6", "12|345|<6"}, With{On("1", Corrupt(3))}, "ok, ok"},
		{"a running cleaner may have reached the gap",
			pictures{"1|<.|3.5|6", "1|2|345|<6"}, With{Remove("1.*"), Running, On("1", Corrupt(3))}, "ok, ok"},
		{"the gap is inside a file", pictures{"1|<2..5|6", "1|2345|<6"}, With{On("1", Corrupt(3))}, "ok, ok"},
		{"the gap has too many keys for the damage, which proves the loss",
			pictures{"1|<...|5.7|8", "1|234|567|<8"}, With{Remove("1.*"), On("1", Corrupt(5))}, "lost 1-3, ok"},

		// The first replica is a backup without a cleaner offset. If the holder is compacted further than the backup can be, a
		// replacement would have removed the holder's value too.
		{"the value has survived the holder's later cleaning",
			pictures{"1.|3.5|6", "12|345|<6"}, With{Remove(CleanerOffsets), On("1", Corrupt(3))}, "lost 1-1 unproved 1-1, ok"},
		{"the holder isn't compacted further than the backup",
			pictures{"1.|3.5|6", "12|<345|6"}, With{Remove(CleanerOffsets), On("1", Corrupt(3))}, "ok, ok"},
		{"the backup's gap is inside a file", pictures{"1..4|5", "1234|<5"}, With{Remove(CleanerOffsets), On("1", Corrupt(2))}, "ok, ok"},
		{"the backup's gap has too many keys for the damage",
			pictures{"1...|5.7|8", "1234|567|<8"}, With{Remove(CleanerOffsets), On("1", Corrupt(5))}, "lost 1-3, ok"},
	}.check(t, differences)
}

// The first replica lacks a record that the second one, the holder, still has. Leader epochs can show that this is no loss. The result
// has "ok" or a fault with its offsets for each replica. "unproved" marks a loss that expired tombstones could also explain, and
// "deleted" the records that the holder should no longer have.
func TestWhatLeaderEpochsSayAboutAGap(t *testing.T) {
	rows{
		// A replica doesn't need a record of a former leader, unless that record was committed.
		{"the record is above the holder's high watermark", pictures{"1./3|<4", "1^2"}, nil, "ok, ok"},
		{"the record is below the holder's high watermark", pictures{"1./3|<4", "12"}, nil, "lost 1-1, ok"},
		{"the holder has kept the record under the new leader", pictures{"1./3|<4", "1^2/3"}, nil, "lost 1-1, ok"},

		// A holder that has missed the start of an epoch after the gap was offline, so it may have missed a tombstone too.
		{"the holder has missed the start of an epoch", pictures{".2/.3|<4", "12./3|<4"}, nil, "ok, deleted 0-0"},
		{"the holder has the start of the epoch", pictures{".2/.3|<4", "12/.3|<4"}, nil, "lost 0-0 unproved 0-0, ok"},
		{"the holder has only missed a start before the gap", pictures{"5/.6.2.3|<4", "5./612.3|<4"}, nil, "lost 3-3 unproved 3-3, ok"},
		{"the holder hasn't reached the epoch yet", pictures{".2.3/4|<5", "12.3"}, nil, "lost 0-0 unproved 0-0, ok"},
	}.check(t, differences)
}

// The first replica lacks values that the second one has. Either it has lost them, or the second has missed their tombstones, which have
// since expired from a gap that both share. kafsck assumes an "unproved" loss, unless there are three such places, or the log is as old
// as delete.retention.ms. It then blames the second replica for keeping "deleted" keys. The result has one entry per replica.
func TestWhenAReplicaHasEvidentlyMissedTombstones(t *testing.T) {
	retention := func(ms string) Change { return With{KRaft(0, 1), TopicConfig("delete.retention.ms", ms)} }
	rows{
		{"two gaps may be a coincidence", pictures{".4.5...7|<8", "1425...7|<8"}, nil, "lost 0-0 lost 2-2 unproved 0-0 unproved 2-2, ok"},
		{"three gaps are no coincidence", pictures{".4.5.6...7|<8", "142536...7|<8"}, nil, "ok, deleted 0-0 deleted 2-2 deleted 4-4"},

		// A record is a second younger than the one before it, so these logs span 4000 ms.
		{"the log is just old enough for a tombstone to expire", pictures{".2.3|<4", "12.3|<4"}, With{retention("4000")}, "ok, deleted 0-0"},
		{"the log is a millisecond too young", pictures{".2.3|<4", "12.3|<4"}, With{retention("4001")}, "lost 0-0 unproved 0-0, ok"},
	}.check(t, differences)
}

// A cleaner never touches the active segment, so the first replica has fetched the gaps there from a leader with a later segment. If no
// given replica can be that leader, it may have replaced the missing records, and they aren't lost. The result has "ok" or the lost
// offsets for each replica.
func TestAFollowerThatIsCatchingUp(t *testing.T) {
	rows{
		{"no given replica has a later segment", pictures{"1.3.5", "12345"}, nil, "ok, ok"},
		{"the second replica has a later segment, so it can be the leader", pictures{"1.3.5", "12345|6"}, nil, "lost 1-1 lost 3-3, ok"},
		{"the gaps aren't in the active segment", pictures{"1.3.5|6", "123456"}, nil, "lost 1-1 lost 3-3, ok"},
		{"no segment begins after the last compacted batch", pictures{"1.3.5|(A)+", "12345|A+"}, nil, "ok, ok"},
		{"a single gap shows no compaction", pictures{"1.3", "123"}, nil, "lost 1-1, ok"},
	}.check(t, differences)
}

// The first replica lacks a tombstone that the second one has. That is a loss unless the tombstone may have expired, for which some
// cleaner must have processed it. The result has "ok" or the lost offsets for each replica.
func TestLostTombstones(t *testing.T) {
	tombstone := batchtest.NewBatch(1, 1000, batchtest.Record{Key: []byte("1")})
	withHorizon := On("1", Write("1.log", tombstone.WithDeleteHorizon(5000).Encode()))
	rows{
		{"the first replica's cleaner has stopped before the tombstone", pictures{"1|<.|3", "1| 1= |<3"}, With{Remove("1.*")}, "lost 1-1, ok"},
		{"another cleaner has given the tombstone a delete horizon", pictures{"1|<.|3", "1| 1= |<3"}, With{Remove("1.*"), withHorizon}, "ok, ok"},
		{"the first replica's cleaner may be at work", pictures{"1|<.|3", "1| 1= |<3"}, With{Remove("1.*"), Running}, "ok, ok"},
		{"later gaps show that a leader's cleaner has passed the tombstone", pictures{"1|<2.3.5|6", "1|2 1= 3.5|<6"}, nil, "ok, ok"},
		{"earlier gaps don't show that a leader's cleaner has passed it", pictures{"1|<2.3.5.|7", "1|2.3.5 1= |<7"}, nil, "lost 6-6, ok"},
	}.check(t, differences)
}

// withoutKey replaces the first log by a record without a key, which a cleaner discards.
var withoutKey = Write("0.log", batchtest.NewBatch(0, 1000, batchtest.Record{Value: []byte("v")}).Encode())

// The first replica is compacted, and lacks offset 0, which the second one has. Compaction keeps the only value of a key, so that is a
// loss. But a cleaner discards a record without a key, so both replicas are then "ok".
func TestARecordWithoutAKeyIsntLost(t *testing.T) {
	rows{
		{"the missing record has a key", pictures{".|<2", "1|2"}, nil, "lost 0-0, ok"},
		{"the missing record has no key", pictures{".|<2", "1|2"}, With{On("1", withoutKey)}, "ok, ok"},
	}.check(t, differences)
}

// Compaction removes aborted records, and removes a marker once the records of its transaction are gone. So a replica needs each
// committed record, and the marker of each record that it has. The result has "ok" or the lost offsets for each replica. "unproved"
// marks a loss that is only likely.
func TestLostTransactions(t *testing.T) {
	rows{
		{"a committed record is missing", pictures{".+1|<2", "A+1|2"}, nil, "lost 0-0, ok"},
		{"an aborted record is missing", pictures{".-1|<2", "A-1|2"}, nil, "ok, ok"},
		{"a record is there, but its marker is missing", pictures{"A.1|<2", "A+1|2"}, nil, "lost 1-1, ok"},
		{"an aborted record and its marker are both missing", pictures{"..1|<2", "A-1|2"}, nil, "ok, ok"},
		{"the marker is missing, but retention has deleted its record", pictures{"~.1|<2", "A+1|2"}, nil, "ok, ok"},
		{"the missing marker is below the log start", pictures{"A.1|<2", "A+1|2"}, With{LogStart(2)}, "ok, ok"},
		{"the missing marker is at the log start", pictures{"A.1|<2", "A+1|2"}, With{LogStart(1)}, "lost 1-1, ok"},
		{"the second replica's damage may hide an abort marker", pictures{"..1.2|<3", "A-1+2|3"}, With{On("1", Corrupt(1))}, "ok, ok"},
		{"one offset that both lack may have been the abort marker of two records", pictures{"...+1|<2", " A=x  B=x .+1|2"}, nil, "lost 0-1 unproved 0-1, ok"},
	}.check(t, differences)
}

// Each replica has one record at offset 0, and a row names the field in which the two differ. Every field counts, and null isn't the
// same as empty. Two replicas have no majority, so both are reported.
func TestRecordsThatDiffer(t *testing.T) {
	const differ = "differs 0-0, differs 0-0"
	with := func(timestamp int64, key, value []byte, headers ...batchtest.Header) Change {
		return Write("0.log", batchtest.NewBatch(0, timestamp, batchtest.Record{Key: key, Value: value, Headers: headers}).Encode())
	}
	empty, x := []byte{}, []byte("x")
	against := func(other Change) With { return With{with(1, empty, empty), On("1", other)} }
	two := pictures{"a|<b", "a|<b"}
	rows{
		{"no field", two, against(with(1, empty, empty)), "ok, ok"},
		{"the timestamp", two, against(with(2, empty, empty)), differ},
		{"the key", two, against(with(1, x, empty)), differ},
		{"a null key", two, against(with(1, nil, empty)), differ},
		{"the value", two, against(with(1, empty, x)), differ},
		{"a null value", two, against(with(1, empty, nil)), differ},
		{"a header", two, against(with(1, empty, empty, batchtest.Header{Key: "x"})), differ},
	}.check(t, differences)
}

// Survivors samples the records that compaction can't remove: committed values whose key doesn't occur again. The test asks for the
// offsets 0 to 3, and the result lists those that survive.
func TestWhichRecordsSurvive(t *testing.T) {
	rows{
		{"only the latest value of each key survives", pictures{"1213|4"}, nil, "[1 2 3]"},
		{"a record in the newest segment replaces a value too", pictures{"12|1"}, nil, "[1]"},
		{"offsets after 3 aren't sampled", pictures{"123456|7"}, nil, "[0 1 2 3]"},
		{"neither a tombstone nor the value that it deletes survives", pictures{"12 1= |4"}, nil, "[1]"},
		{"a cleaner discards a record without a key", pictures{"1|2"}, With{withoutKey}, "[]"},
		{"a committed record survives", pictures{"A+|4"}, nil, "[0]"},
		{"an aborted record replaces nothing", pictures{"aA-|4"}, nil, "[0]"},
		{"the lost records of a placeholder may have replaced any key", pictures{"12|3"}, With{placeholder(1)}, "[]"},
	}.check(t, func(c *Cluster, _ *store.Store, replicas []*logdir.Partition) string {
		survivors, err := align.Survivors(c.Context(), intact.Logs(replicas[0].Logs(), replicas[0]), offsets.Between(0, 4))
		c.Must(err)
		return fmt.Sprint(survivors)
	})
}

// noProducer is the producer id of a batch that isn't idempotent.
const noProducer = -1

// batchOf replaces the first log by one batch with the offsets 0 to 2, of which compaction has left some records.
func batchOf(producer int64, offsets ...int32) Change {
	batch := batchtest.NewBatch(0, 1000)
	for _, offset := range offsets {
		record := batchtest.KV(fmt.Sprint("key ", offset), "v")
		record.OffsetDelta = offset
		batch.Records = append(batch.Records, record)
	}
	batch.ProducerID, batch.LastOffsetDelta = producer, 2
	return With{Write("0.log", batch.Encode()), Empty("0.*index")}
}

// Two batches with the same offsets, producer and leader epoch are versions of one batch, and a version may have lost records. Any other
// two batches differ. batchOf writes a batch for the offsets 0 to 2, with a record and a key of its own at each listed offset. The
// result has "ok" or a fault with the offsets of the whole batch for each replica.
func TestVersionsOfOneBatch(t *testing.T) {
	two := pictures{"abc|<d", "abc|<d"}
	rows{
		{"both have all records", two, With{batchOf(noProducer, 0, 1, 2), On("1", batchOf(noProducer, 0, 1, 2))}, "ok, ok"},
		{"the first lacks a value that nothing replaces",
			two, With{batchOf(noProducer, 0, 2), On("1", batchOf(noProducer, 0, 1, 2))}, "lost 0-2, ok"},
		{"the fuller batch has another producer", two, With{batchOf(noProducer, 0, 2), On("1", batchOf(7, 0, 1, 2))}, "differs 0-2, differs 0-2"},
		{"the fuller batch has another leader epoch",
			two, With{batchOf(noProducer, 0, 2), On("1", batchOf(noProducer, 0, 1, 2), wrongEpoch(0))}, "differs 0-2, differs 0-2"},
	}.check(t, differences)
}

// During a merge, Holds says which replicas have the current batch. The result has one list for each batch of the merged log, with the
// numbers of those replicas.
func TestWhichReplicasHoldABatch(t *testing.T) {
	rows{
		{"a single replica", pictures{"ab"}, nil, "[0] [0]"},
		{"replica 0 lacks the second batch", pictures{"a", "ab"}, nil, "[0 1] [1]"},
	}.check(t, func(c *Cluster, _ *store.Store, replicas []*logdir.Partition) string {
		var p align.Partition
		for _, r := range replicas { // as if the user had named the logs alone
			p.Replicas = append(p.Replicas, align.Replica{Path: r.Path, Logs: intact.Logs(r.Logs(), nil)})
		}
		c.Must(p.Trace(c.Context()))
		m := p.Merge(c.Context(), intact.Options{}, new(decisions))
		defer m.Close()
		var all []string
		for e, err := m.Next(); e != nil || err != nil; e, err = m.Next() {
			c.Must(err)
			var holders []int
			for i := range replicas {
				if m.Holds(i) {
					holders = append(holders, i)
				}
			}
			all = append(all, fmt.Sprint(holders))
		}
		return strings.Join(all, " ")
	})
}

// wrapper replaces the first log by a compressed v1 message that has records at these offsets.
func wrapper(offsets ...int64) Change {
	var messages []batchtest.Message
	for _, offset := range offsets {
		messages = append(messages, batchtest.V1(offset, 1000, fmt.Append(nil, offset), []byte("v")))
	}
	return With{Write("0.log", batchtest.NewWrapper(1, batchtest.Snappy, batchtest.Compression{}, messages...).Append(nil)), Empty("0.*index")}
}

// After compaction, a compressed v1 message only spans its remaining records, whose offsets wrapper lists. The shorter message
// is still a version of the longer one. Each record has a key of its own, so a missing one is a loss. The result has "ok" or the offsets
// of the whole message for each replica.
func TestVersionsOfACompressedMessage(t *testing.T) {
	two := pictures{"abc|<d", "abc|<d"}
	rows{
		{"the first replica lacks the middle record", two, With{wrapper(0, 2), On("1", wrapper(0, 1, 2))}, "lost 0-2, ok"},
		{"the second replica lacks the middle record", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 2))}, "ok, lost 0-2"},
		{"the first replica lacks the first record", two, With{wrapper(1, 2), On("1", wrapper(0, 1, 2))}, "lost 0-2, ok"},
	}.check(t, differences)
}

// wrapper writes a compressed v1 message with records at the listed offsets. In a compacted topic, one with fewer records within the
// offsets of another is a compacted version of it, and the result is "". Any other difference is a "conflict", which the merge has to
// decide.
func TestWhichCompressedMessagesConflict(t *testing.T) {
	two := pictures{"abcd|<e", "abcd|<e"}
	rows{
		{"the second message has fewer records", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 2))}, ""},
		{"the topic isn't compacted", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 2)), Policy(evidence.PolicyDelete)}, "conflict"},
		{"the second message has as many records, but other ones", two, With{wrapper(0, 1, 3), On("1", wrapper(0, 2, 3))}, "conflict"},
		{"the second message has fewer records, but ends later", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 3))}, "conflict"},
		{"the second replica has a batch of another format", two, With{wrapper(0, 2), On("1", batchOf(noProducer, 0, 1, 2))}, "conflict"},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		return Those(If(strings.Contains(merged(c, s, replicas), " by "), "conflict"))
	})
}

// The same records may be in other batches, for example after a repair, and replicas only differ if their records do. The first replica
// has one batch with records at the listed offsets, and the second has a batch for each of the offsets 0 to 2. The result has "ok" or
// the differing offsets for each replica.
func TestOtherBatchBoundaries(t *testing.T) {
	single := func(offset int64) []byte {
		return batchtest.NewBatch(offset, 1000, batchtest.KV(fmt.Sprint("key ", offset), "v")).Encode()
	}
	singles := With{Write("0.log", slices.Concat(single(0), single(1), single(2))), Empty("0.*index")}
	two := pictures{"abc|<d", "abc|<d"}
	rows{
		{"both have the same records", two, With{batchOf(noProducer, 0, 1, 2), On("1", singles)}, "ok, ok"},
		{"the second replica has a further record", two, With{batchOf(noProducer, 1, 2), On("1", singles)}, "differs 0-2, differs 0-2"},
	}.check(t, differences)
}
