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

// merged draws the most compacted log that a merge finds, with ? for the gaps that may be a loss, and lists its decisions.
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

func TestWhichBatchWinsAMerge(t *testing.T) {
	rows{
		{"equal replicas", pictures{"abc", "abc"}, nil, "abc"},
		{"one lags", pictures{"a", "abc"}, nil, "abc"},
		{"each has other damage", pictures{"abcd", "abcd"}, With{Corrupt(1), On("1", Corrupt(2))}, "abcd"},
		{"both have the same damage", pictures{"abc", "abc"}, With{Corrupt(1), On("1", Corrupt(1))}, "a?c"},
		{"both end in damage", pictures{"ab", "ab"}, With{Corrupt(1), On("1", Corrupt(1))}, "a?"},
		{"the longer one ends in damage", pictures{"abc", "a"}, With{Corrupt(2)}, "ab?"},
		{"the shorter one shows where the log ends", pictures{"abc", "ab"}, With{Corrupt(2)}, "ab"},
		{"a gap inside all files", pictures{"a.cd", "a.cd"}, nil, "a.cd"},
		{"a gap at the start of a file", pictures{"a|.cd"}, With{Policy(evidence.PolicyDelete)}, "a.cd"},
		{"a gap between all files", pictures{"a.|cd", "a.|cd"}, nil, "a?cd"},
		{"other gaps show compaction", pictures{"a.cd.|fg"}, nil, "a.cd.fg"},
		{"the policy rules that out", pictures{"a.cd.|fg"}, With{Policy(evidence.PolicyDelete)}, "a.cd?fg"},
		{"the cleaner has passed the gap", pictures{"1.|<34"}, nil, "1.34"},
		{"the cleaner has stopped before it", pictures{"1<.|34"}, nil, "1?34"},
		{"it has the indexes of a lost log", pictures{"1|2|<34"}, With{Remove("1.log")}, "1?34"},

		{"a later leader has replaced records", pictures{"axy", "a/b"}, nil, "ab by leader-epoch"},
		{"that leader outvotes two replicas", pictures{"ax", "ax", "a/b"}, nil, "ab by leader-epoch"},
		{"only the batches show its epoch", pictures{"axy", "a/b"}, With{On("1", noEpochs)}, "ab by leader-epoch"},
		{"no replica has its checkpoint", pictures{"axy", "a/b"}, With{noEpochs, On("1", noEpochs)}, "ab by leader-epoch"},
		{"no record was written in the later epoch", pictures{"abc", "a/"}, nil, "abc"},
		{"damage hides the records of that epoch", pictures{"ax", "a^/b"}, With{On("1", Tear(1))}, "a? by leader-epoch"},
		{"its high watermark shows such records", pictures{"ax", "a/b"}, With{On("1", Cut(1))}, "a by leader-epoch"},
		{"preallocated zeros show none", pictures{"ab", "a/"}, With{On("1", Zeros("0.log", 4096))}, "ab"},

		{"the majority", pictures{"ax", "ab", "ab"}, nil, "ab by majority"},
		{"the history has the epoch of only one batch", pictures{"ax", "ab"}, With{wrongEpoch(1)}, "ab by leader-epoch"},
		{"a tie", pictures{"ax", "ab"}, nil, "ax by order"},
		{"a tie after damage", pictures{"abx", "abc"}, With{Corrupt(1)}, "abc by undamaged"},
		{"a tie with a corrected batch", pictures{"axc", "abc"}, With{Flip(1)}, "abc"},
		{"a corrected batch has no vote", pictures{"abc", "axc", "axc"}, With{On("2", Flip(1))}, "abc by order"},
		{"a real batch replaces a placeholder", pictures{"ab", "ab"}, With{placeholder(1)}, "ab"},
		{"two placeholders don't outvote it", pictures{"ab", "ab", "ab"}, With{placeholder(1), On("1", placeholder(1))}, "ab"},
		{"a placeholder before the other's log", pictures{"ab", "~~c"}, With{placeholder(1)}, "a_c"},
	}.check(t, merged)
}

// All pictures show files of one replica, as when --carve has found the same offsets several times on a disk.
func TestFurtherFilesOfAReplica(t *testing.T) {
	rows{
		{"they form no majority", pictures{"ax", "ab", "ab"}, nil, "ax by order"},
		{"they don't show where the log ends", pictures{"abc", "ab"}, With{Corrupt(2)}, "ab?"},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		p := partitionOf(s, replicas)
		for i := 1; i < len(replicas); i++ {
			p.Replicas[i].Further = true
		}
		return drawMerge(c, p)
	})
}

// The user has named single logs of the first replica, so a gap between them may be a log that was left out.
func TestGapsInAReplicaOfSingleLogs(t *testing.T) {
	rows{
		{"a gap inside a log shows compaction", pictures{"2.1|<4", "211|4"}, nil, "2.14"},
		{"one between two logs doesn't", pictures{"2.|1|<4", "21|1|4"}, nil, "2114"},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		p := partitionOf(s, replicas)
		p.Replicas[0].Listing = nil
		return drawMerge(c, p)
	})
}

// No checksum covers a base offset, and in a compacted log a wrong one may fit into a gap.
func TestTheSameBatchAtTwoOffsets(t *testing.T) {
	rows{
		{"a neighbour confirms one", pictures{"12...67|<8", "12...67|<8"}, With{Shift(1, 3), Empty("0.*index")}, "12...678 by undamaged"},
		{"nothing confirms either", pictures{"1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "1...3.78 by order"},
		{"the majority confirms one", pictures{"1.3...7|<8", "1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "1.3...78 by majority"},
		{"the majority has the later one", pictures{"1...5.7|<8", "1...5.7|<8", "1...5.7|<8"}, With{Shift(4, 2), Empty("0.*index")}, "1...5.78 by majority"},
		{"the other has the batches in between", pictures{"1...5.7|<8", "15345.7|8"}, With{Shift(4, 2), Empty("0.*index")}, "1.345.78 by undamaged"},
		{"a neighbour in the other confirms its offset", pictures{"1...5.7|<8", "1..45.7|<8"}, With{Shift(4, 2), Empty("0.*index")}, "1..45.78"},
		{"the other has it one flipped bit later", pictures{"1.....7.9|<8", "1.3...7.9|<8"}, With{Shift(6, 2), Empty("0.*index")}, "1.3...7.98"},
		{"the other has the wrong offset, past the next batch", pictures{"123...7|<8", "12....7|<8"}, With{On("1", Shift(1, 3), Empty("0.*index"))}, "123...78"},
		{"a neighbour confirms the later one", pictures{"1....67|<8", "1....67|<8"}, With{Shift(5, 2), Empty("0.*index")}, "1....678 by undamaged"},
		{"the same, on the other replica", pictures{"1....67|<8", "1....67|<8"}, With{On("1", Shift(5, 2), Empty("0.*index"))}, "1....678 by undamaged"},
		{"one bit explains the difference", pictures{"1.3.....9|<8", "1.3.....9|<8"}, With{Shift(2, 6), Empty("0.*index")}, "1.....3.98 by order"},
	}.check(t, merged)
}

// The replicas have the same batch at the offsets 3 and 5. A producer may have sent it twice, if damage hides a copy.
func TestWhenDamageExplainsTheSameBatchAtTwoOffsets(t *testing.T) {
	two := pictures{"12.4...89|<5", "12.4...89|<5"}
	moved := On("1", Shift(3, 5), Empty("0.*index"))
	rows{
		{"there is no damage", two, With{moved}, "differs"},
		{"it is before the earlier copy", two, With{moved, Corrupt(1)}, ""},
		{"it is after the earlier copy", two, With{moved, Corrupt(7)}, ""},
		{"it is before the later copy", two, With{moved, On("1", Corrupt(1))}, ""},
		{"the earlier copy had to be corrected", two, With{moved, Flip(3)}, ""},
		{"the later copy had to be corrected", two, With{moved, On("1", Flip(5))}, ""},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		return Phrases(differences(c, s, replicas), "differs", "fails")
	})
}

// Merging must not bring back what compaction has removed. A digit is a record with that key.
func TestTheMostCompactedVersionIsKept(t *testing.T) {
	rows{
		{"a later value has replaced one", pictures{"121|3", ".21|<3"}, nil, ".213"},
		{"the only value is lost", pictures{"123|4", ".23|<4"}, nil, "1234"},
		{"no cleaner has reached the gap", pictures{"1|21|21|3", "1|<..|21|3"}, nil, "121213"},
		{"the topic isn't compacted", pictures{"121|3", ".21|3"}, nil, "1213"},
		{"a follower has fetched the gap", pictures{"2|131|<4", "2|<.31|4"}, nil, "2.314"},
		{"the other was away for a tombstone", pictures{"12.3|<4", ".2.3|<4", ".2.3|<4"}, nil, ".2.34 by compaction"},
		{"an aborted transaction", pictures{"A-1|2", "..1|<2"}, nil, "..12"},
		{"the cleaner has emptied a batch", pictures{"A+a|2", "(A)+a|<2"}, nil, "_+a2"},
		{"another cleaner has dropped that batch", pictures{"(A)+1|<2", "..1|<2"}, nil, "..12"},

		{"a segment is compacted away", pictures{"2|3.|1|<4", "2|3|1|1|4"}, nil, "23.14"},
		{"a pending swap replaces that segment", pictures{"2|3.|1|<4", "2|3|1|1|4"}, With{Write("2.log.swap", "")}, "23114"},
		{"the swap replaces an earlier one", pictures{"2|3.|1|<4", "2|3|1|1|4"}, With{Write("0.log.swap", "")}, "23.14"},
		{"the swap begins within the gap", pictures{"2..|1|<4", "2|1|1|1|4"}, With{Write("2.log.swap", "")}, "2.114"},

		{"a filled-in value needs its tombstone", pictures{"123 1= |4", "123.|<4"}, With{On("1", Corrupt(0))}, "123=4"},
		{"another key doesn't", pictures{"123 5= |4", "123.|<4"}, With{On("1", Corrupt(0))}, "123.4"},
		{"a later value isn't needed either", pictures{"1211|4", "12.1|<4"}, With{On("1", Corrupt(0))}, "12.14"},
		{"a filled-in transaction needs its marker", pictures{"A2-|4", "A2.|<4"}, With{On("1", Corrupt(0))}, "A2-4"},
		{"that marker may be lost", pictures{"A2-3|4", "A2.3|<4"}, With{Corrupt(2), On("1", Corrupt(0))}, "A2?34"},
		{"its replica has no damage at the gap", pictures{"A2.3-|4", "A2.3.|<4"}, With{On("1", Corrupt(0))}, "A2.3-4"},
		{"the transaction wasn't filled in", pictures{"A.2+|<4", "A.2+|<4"}, nil, "A.2+4"},
	}.check(t, merged)
}

// differences describes what Lost says about each replica.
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

// These rows need more than the pictures of TestLost. A record is a second younger than the one before it.
func TestLostBesideOtherFiles(t *testing.T) {
	onlyTwo := With{KRaft(0, 1), On("1", Formatted)}
	rows{
		{"a single replica", pictures{"1.3|<4"}, nil, "ok"},
		{"a log can't be read", pictures{"12|3", "12|<3"}, With{Unreadable("0.log")}, "fails"},
		{"a damaged batch", pictures{"123|4", "123|<4"}, With{Corrupt(1)}, "damaged 1-1, ok"},
		{"a batch that can be corrected", pictures{"123|4", "123|<4"}, With{Flip(1)}, "damaged 1-1, ok"},
		{"a damaged end", pictures{"123", "12|<34"}, With{Corrupt(2)}, "ok, ok"},
		{"a log is gone, but not its indexes", pictures{"1|2|<3", "1|2|3"}, With{Remove("1.log")}, "damaged 1-1, ok"},
		{"the broker was deleting that log", pictures{"1|2|<3", "1|2|3"}, With{Suffix(".deleted", "1.log")}, "ok, ok"},
		{"only an empty log follows the gap", pictures{"1.|<", "12|3"}, nil, "lost 1-1, ok"},
		{"the log ends before that record", pictures{"1|<", "1|23"}, nil, "ok, ok"},
		{"damage precedes the empty log", pictures{"12.|<", "123|4"}, With{Corrupt(1)}, "ok, ok"},
		{"the record is below the log start", pictures{".23|<4", "123|4"}, With{LogStart(1)}, "ok, ok"},
		{"the record is at the log start", pictures{"1.3|<4", "123|4"}, With{LogStart(1)}, "lost 1-1, ok"},
		{"retention has deleted the first segment", pictures{"1|2|<3", "1|2|3"}, With{Remove("0.*")}, "ok, ok"},
		{"no retention applies", pictures{"1|2|<3", "1|2|3"}, With{KRaft(0, 1), TopicConfig("cleanup.policy", "compact"), Remove("0.*")}, "lost 0-0, ok"},
		{"the other has a placeholder there", pictures{"1.|<3", "12"}, With{On("1", placeholder(1))}, "ok, ok"},
		{"a batch is at two offsets", pictures{"1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "differs 4-4, differs 2-2"},
		{"the majority has its offset", pictures{"1.3...7|<8", "1.3...7|<8", "1.3...7|<8"}, With{Shift(2, 4), Empty("0.*index")}, "differs 4-4, ok, ok"},
		{"the majority has another record", pictures{"x|<2", "a|<2", "a|<2"}, nil, "differs 0-0, ok, ok"},
		{"the last replica has another record", pictures{"a|<2", "a|<2", "x|<2"}, nil, "ok, ok, differs 0-0"},
		{"a pending swap replaces the gap", pictures{"1.|<3", "12|3"}, With{Copy("../1/t-0/0.log", "0.log.swap")}, "ok, ok"},
		{"no retention applies, and no epoch is left", pictures{"1|2|<3", "1|2|3"}, With{KRaft(0, 1), TopicConfig("cleanup.policy", "compact"), Remove("0.*"), noEpochs}, "ok, ok"},
		{"a replica has no log", pictures{"1|<2", "1|<2"}, With{Remove("t-0/*.log")}, "ok, ok"},
		{"a log ends with a wrong offset", pictures{"12.|<", "123|4"}, With{Shift(1, 4097), Empty("0.*index")}, "ok, ok"},

		{"the metadata shows that no third cleaner exists", pictures{"1|<.32|4", "1|232|4"}, onlyTwo, "lost 1-1, ok"},
		{"the cleaner was interrupted", pictures{"1|<.32|4", "1|232|4"}, With{onlyTwo, Write("1.log.cleaned", "")}, "ok, ok"},
		{"only an index is left over", pictures{"1|<.32|4", "1|232|4"}, With{onlyTwo, Write("1.index.deleted", "")}, "lost 1-1, ok"},
		{"the cleaner may be at work", pictures{"1|<.32|4", "1|232|4"}, With{onlyTwo, Running}, "ok, ok"},
		{"an emptied batch shows a further cleaner", pictures{"1|<.(A)+2|4", "1|2(A)+2|4"}, onlyTwo, "ok, ok"},

		{"the holder's damage may hide a replacement", pictures{".2.4|<5", "1234|5"}, With{On("1", Corrupt(2))}, "ok, ok"},
		{"it can't hide three", pictures{"....5|<6", "12345|6"}, With{On("1", Corrupt(3))}, "lost 0-2, ok"},
		{"no cleaner has reached that gap", pictures{"1|<.|3.5|6", "1|2|345|<6"}, With{Remove("1.*"), On("1", Corrupt(3))}, "lost 1-1 unproved 1-1, ok"},
		{"its cleaner has passed that gap", pictures{"1.|3.5|<6", "12|345|<6"}, With{On("1", Corrupt(3))}, "ok, ok"},
		{"its cleaner may be at work there", pictures{"1|<.|3.5|6", "1|2|345|<6"}, With{Remove("1.*"), Running, On("1", Corrupt(3))}, "ok, ok"},
		{"that gap is inside a file", pictures{"1|<2..5|6", "1|2345|<6"}, With{On("1", Corrupt(3))}, "ok, ok"},
		{"that gap has too many keys to be hidden", pictures{"1|<...|5.7|8", "1|234|567|<8"}, With{Remove("1.*"), On("1", Corrupt(5))}, "lost 1-3, ok"},
		{"a backup lacks what a later cleaning has kept", pictures{"1.|3.5|6", "12|345|<6"}, With{Remove(CleanerOffsets), On("1", Corrupt(3))}, "lost 1-1 unproved 1-1, ok"},
		{"that cleaning isn't later", pictures{"1.|3.5|6", "12|<345|6"}, With{Remove(CleanerOffsets), On("1", Corrupt(3))}, "ok, ok"},
		{"the backup's gap is inside a file", pictures{"1..4|5", "1234|<5"}, With{Remove(CleanerOffsets), On("1", Corrupt(2))}, "ok, ok"},
		{"it has too many keys to be hidden", pictures{"1...|5.7|8", "1234|567|<8"}, With{Remove(CleanerOffsets), On("1", Corrupt(5))}, "lost 1-3, ok"},

		{"a record of a former leader", pictures{"1./3|<4", "1^2"}, nil, "ok, ok"},
		{"its high watermark shows that it was committed", pictures{"1./3|<4", "12"}, nil, "lost 1-1, ok"},
		{"its replica has followed the new leader", pictures{"1./3|<4", "1^2/3"}, nil, "lost 1-1, ok"},
		{"the holder has missed the start of an epoch", pictures{".2/.3|<4", "12./3|<4"}, nil, "ok, deleted 0-0"},
		{"it has that start", pictures{".2/.3|<4", "12/.3|<4"}, nil, "lost 0-0 unproved 0-0, ok"},
		{"it has only missed one before the gap", pictures{"5/.6.2.3|<4", "5./612.3|<4"}, nil, "lost 3-3 unproved 3-3, ok"},
		{"it hasn't reached that epoch yet", pictures{".2.3/4|<5", "12.3"}, nil, "lost 0-0 unproved 0-0, ok"},
	}.check(t, differences)
}

// The first replica lacks values that the second one has. A tombstone for each would fit into a gap that both share.
func TestWhenAReplicaHasEvidentlyMissedTombstones(t *testing.T) {
	retention := func(ms string) Change { return With{KRaft(0, 1), TopicConfig("delete.retention.ms", ms)} }
	rows{
		{"two gaps may be a coincidence", pictures{".4.5...7|<8", "1425...7|<8"}, nil, "lost 0-0 lost 2-2 unproved 0-0 unproved 2-2, ok"},
		{"three are none", pictures{".4.5.6...7|<8", "142536...7|<8"}, nil, "ok, deleted 0-0 deleted 2-2 deleted 4-4"},
		{"the log is just old enough for a tombstone to expire", pictures{".2.3|<4", "12.3|<4"}, With{retention("4000")}, "ok, deleted 0-0"},
		{"it is a millisecond too young", pictures{".2.3|<4", "12.3|<4"}, With{retention("4001")}, "lost 0-0 unproved 0-0, ok"},
	}.check(t, differences)
}

// A cleaner never touches the active segment, so gaps there come from a leader that may have replaced the records since.
func TestAFollowerThatIsCatchingUp(t *testing.T) {
	rows{
		{"no given replica can be its leader", pictures{"1.3.5", "12345"}, nil, "ok, ok"},
		{"the other has a later segment, and can be", pictures{"1.3.5", "12345|6"}, nil, "lost 1-1 lost 3-3, ok"},
		{"its own gaps are in a closed segment", pictures{"1.3.5|6", "123456"}, nil, "lost 1-1 lost 3-3, ok"},
		{"the last gap is in the segment that has just begun", pictures{"1.3.5|(A)+", "12345|A+"}, nil, "ok, ok"},
		{"a single gap shows no compaction", pictures{"1.3", "123"}, nil, "lost 1-1, ok"},
	}.check(t, differences)
}

// A tombstone can only have expired if some cleaner has processed it.
func TestLostTombstones(t *testing.T) {
	tombstone := batchtest.NewBatch(1, 1000, batchtest.Record{Key: []byte("1")})
	withHorizon := On("1", Write("1.log", tombstone.WithDeleteHorizon(5000).Encode()))
	rows{
		{"its own cleaner has stopped before it", pictures{"1|<.|3", "1| 1= |<3"}, With{Remove("1.*")}, "lost 1-1, ok"},
		{"the other's cleaner has given it a delete horizon", pictures{"1|<.|3", "1| 1= |<3"}, With{Remove("1.*"), withHorizon}, "ok, ok"},
		{"its own cleaner may be at work", pictures{"1|<.|3", "1| 1= |<3"}, With{Remove("1.*"), Running}, "ok, ok"},
		{"it has fetched later gaps from a leader", pictures{"1|<2.3.5|6", "1|2 1= 3.5|<6"}, nil, "ok, ok"},
		{"it has only fetched earlier ones", pictures{"1|<2.3.5.|7", "1|2.3.5 1= |<7"}, nil, "lost 6-6, ok"},
	}.check(t, differences)
}

// withoutKey replaces the first log by a record without a key, which a cleaner discards.
var withoutKey = Write("0.log", batchtest.NewBatch(0, 1000, batchtest.Record{Value: []byte("v")}).Encode())

func TestARecordWithoutAKeyIsntLost(t *testing.T) {
	rows{
		{"it has a key", pictures{".|<2", "1|2"}, nil, "lost 0-0, ok"},
		{"it has none", pictures{".|<2", "1|2"}, With{On("1", withoutKey)}, "ok, ok"},
	}.check(t, differences)
}

func TestLostTransactions(t *testing.T) {
	rows{
		{"a committed record", pictures{".+1|<2", "A+1|2"}, nil, "lost 0-0, ok"},
		{"an aborted record", pictures{".-1|<2", "A-1|2"}, nil, "ok, ok"},
		{"the marker of a record that is there", pictures{"A.1|<2", "A+1|2"}, nil, "lost 1-1, ok"},
		{"both are gone after an abort", pictures{"..1|<2", "A-1|2"}, nil, "ok, ok"},
		{"that record is before its log", pictures{"~.1|<2", "A+1|2"}, nil, "ok, ok"},
		{"that marker is below the log start", pictures{"A.1|<2", "A+1|2"}, With{LogStart(2)}, "ok, ok"},
		{"it is at the log start", pictures{"A.1|<2", "A+1|2"}, With{LogStart(1)}, "lost 1-1, ok"},
		{"the holder's damage may hide the abort", pictures{"..1.2|<3", "A-1+2|3"}, With{On("1", Corrupt(1))}, "ok, ok"},
		{"one vacant offset may have been an abort", pictures{"...+1|<2", " A=x  B=x .+1|2"}, nil, "lost 0-1 unproved 0-1, ok"},
	}.check(t, differences)
}

// Both replicas have one batch with one record, which differs in a single field.
func TestRecordsThatDiffer(t *testing.T) {
	const differ = "differs 0-0, differs 0-0"
	with := func(timestamp int64, key, value []byte, headers ...batchtest.Header) Change {
		return Write("0.log", batchtest.NewBatch(0, timestamp, batchtest.Record{Key: key, Value: value, Headers: headers}).Encode())
	}
	empty, x := []byte{}, []byte("x")
	against := func(other Change) With { return With{with(1, empty, empty), On("1", other)} }
	two := pictures{"a|<b", "a|<b"}
	rows{
		{"none", two, against(with(1, empty, empty)), "ok, ok"},
		{"the timestamp", two, against(with(2, empty, empty)), differ},
		{"the key", two, against(with(1, x, empty)), differ},
		{"a null key", two, against(with(1, nil, empty)), differ},
		{"the value", two, against(with(1, empty, x)), differ},
		{"a null value", two, against(with(1, empty, nil)), differ},
		{"a header", two, against(with(1, empty, empty, batchtest.Header{Key: "x"})), differ},
	}.check(t, differences)
}

// Only the offsets 0 to 3 are sampled.
func TestWhichRecordsSurvive(t *testing.T) {
	rows{
		{"the latest values", pictures{"1213|4"}, nil, "[1 2 3]"},
		{"the newest segment replaces one", pictures{"12|1"}, nil, "[1]"},
		{"later offsets", pictures{"123456|7"}, nil, "[0 1 2 3]"},
		{"a tombstone", pictures{"12 1= |4"}, nil, "[1]"},
		{"a record without a key", pictures{"1|2"}, With{withoutKey}, "[]"},
		{"a committed transaction", pictures{"A+|4"}, nil, "[0]"},
		{"an aborted transaction", pictures{"aA-|4"}, nil, "[0]"},
		{"lost records may have replaced them", pictures{"12|3"}, With{placeholder(1)}, "[]"},
	}.check(t, func(c *Cluster, _ *store.Store, replicas []*logdir.Partition) string {
		survivors, err := align.Survivors(c.Context(), intact.Logs(replicas[0].Logs(), replicas[0]), offsets.Between(0, 4))
		c.Must(err)
		return fmt.Sprint(survivors)
	})
}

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

func TestVersionsOfOneBatch(t *testing.T) {
	two := pictures{"abc|<d", "abc|<d"}
	rows{
		{"both have all records", two, With{batchOf(-1, 0, 1, 2), On("1", batchOf(-1, 0, 1, 2))}, "ok, ok"},
		{"one lacks a value that nothing replaces", two, With{batchOf(-1, 0, 2), On("1", batchOf(-1, 0, 1, 2))}, "lost 0-2, ok"},
		{"another producer has written the longer one", two, With{batchOf(-1, 0, 2), On("1", batchOf(7, 0, 1, 2))}, "differs 0-2, differs 0-2"},
		{"it has another leader epoch", two, With{batchOf(-1, 0, 2), On("1", batchOf(-1, 0, 1, 2), wrongEpoch(0))}, "differs 0-2, differs 0-2"},
	}.check(t, differences)
}

// The result has the replicas that hold each batch of the merged log.
func TestWhichReplicasHoldABatch(t *testing.T) {
	rows{
		{"a single replica", pictures{"ab"}, nil, "[0] [0]"},
		{"one lags", pictures{"a", "ab"}, nil, "[0 1] [1]"},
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

// Compaction shrinks the offsets of a compressed v1 message to those of its remaining records.
func TestVersionsOfACompressedMessage(t *testing.T) {
	two := pictures{"abc|<d", "abc|<d"}
	rows{
		{"the first one lacks a record", two, With{wrapper(0, 2), On("1", wrapper(0, 1, 2))}, "lost 0-2, ok"},
		{"the second one does", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 2))}, "ok, lost 0-2"},
		{"it lacks the first record", two, With{wrapper(1, 2), On("1", wrapper(0, 1, 2))}, "lost 0-2, ok"},
	}.check(t, differences)
}

// A merge needs no decision between two versions of a message, but one for any other difference.
func TestWhichCompressedMessagesConflict(t *testing.T) {
	two := pictures{"abcd|<e", "abcd|<e"}
	rows{
		{"one has fewer records", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 2))}, ""},
		{"the topic isn't compacted", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 2)), Policy(evidence.PolicyDelete)}, "conflict"},
		{"it has as many, but other ones", two, With{wrapper(0, 1, 3), On("1", wrapper(0, 2, 3))}, "conflict"},
		{"it has fewer, but ends later", two, With{wrapper(0, 1, 2), On("1", wrapper(0, 3))}, "conflict"},
		{"it has another format", two, With{wrapper(0, 2), On("1", batchOf(-1, 0, 1, 2))}, "conflict"},
	}.check(t, func(c *Cluster, s *store.Store, replicas []*logdir.Partition) string {
		return Those(If(strings.Contains(merged(c, s, replicas), " by "), "conflict"))
	})
}

// The same records may be in other batches, for example after a repair.
func TestOtherBatchBoundaries(t *testing.T) {
	single := func(offset int64) []byte {
		return batchtest.NewBatch(offset, 1000, batchtest.KV(fmt.Sprint("key ", offset), "v")).Encode()
	}
	singles := With{Write("0.log", slices.Concat(single(0), single(1), single(2))), Empty("0.*index")}
	two := pictures{"abc|<d", "abc|<d"}
	rows{
		{"both have the same records", two, With{batchOf(-1, 0, 1, 2), On("1", singles)}, "ok, ok"},
		{"one has a further record", two, With{batchOf(-1, 1, 2), On("1", singles)}, "differs 0-2, differs 0-2"},
	}.check(t, differences)
}
