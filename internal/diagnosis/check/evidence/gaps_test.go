package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// thinned is a batch with the offsets 0 and 1, from which the cleaner has removed the records.
var thinned = With{Write("0.log", batchtest.EmptyBatch(0, 1, 1000).Encode()), Empty("0.*index")}

// peer is another broker of the KRaft cluster.
func peer(node int, changes ...Change) Change { return Broker(node, "a", Formatted, With(changes)) }

// In a topic that isn't compacted, a gap between two segments is a loss, unless the topic may have been compacted earlier, or a repair
// has accepted the gap. "lost 2-3" is a proven loss of the offsets 2 to 3, "uncertain" is a note that they may be lost, "doubtful" is
// that note as a warning, and "" means no finding. A placeholder is the empty batch that a repair writes after a gap.
func TestAGapInATopicThatIsNotCompacted(t *testing.T) {
	rows{
		// Only the offsets from the log start on count.
		{"there is no gap", "ab|cd", With{KRaft(0)}, ""},
		{"a segment is gone", "ab|cd|ef", With{KRaft(0), Remove("2.*")}, "lost 2-3"},
		{"one offset is gone", "ab.|d", With{KRaft(0)}, "lost 2-2"},
		{"a segment is gone, and the log of the next", "a|b|cd|e", With{KRaft(0), Remove("1.*", "2.log")}, "lost 1-3"},
		{"the gap is partly below the log start", "ab..|ef", With{KRaft(0), LogStart(3)}, "lost 3-3"},
		{"the whole gap is below the log start", "ab..|ef", With{KRaft(0), LogStart(4)}, ""},

		// Traces of compaction next to the gap, or the cleaner of another replica, suggest that the topic was compacted earlier.
		{"a batch before the gap was compacted", "ab..|ef", With{KRaft(0), thinned}, "uncertain 2-3"},
		{"the log before the gap has an inner gap", "a.c.|ef", With{KRaft(0)}, "uncertain 3-3"},
		{"the log after the gap has an inner gap", "ab..|e.g", With{KRaft(0)}, "uncertain 2-3"},
		{"only a distant log has an inner gap", "ab..|e|f.h", With{KRaft(0)}, "lost 2-3"},
		{"a snapshot proves that this replica had a batch in the gap, despite an inner gap", "a.c|*|e", With{KRaft(0), Remove("3.*")}, "lost 3-3"},
		{"another replica's cleaner has passed the gap", "ab..|ef", With{KRaft(0, 1), peer(1, CleanedTo(4))}, "uncertain 2-3"},
		{"another replica's cleaner has passed a part of the gap", "ab..|ef", With{KRaft(0, 1), peer(1, CleanedTo(3))}, "lost 3-3"},
		{"a cleaner of another cluster doesn't count", "ab..|ef", With{KRaft(0, 1), Broker(1, "a", CleanedTo(4))}, "lost 2-3"},

		// The operator rules compaction out, which raises a note about a gap to a warning.
		{"an uncertain gap becomes doubtful", "a.c.|ef", With{Policy(evidence.PolicyDelete)}, "doubtful 3-3"},
		{"an uncertain end stays a note", "ab", With{Policy(evidence.PolicyDelete), RecoveryPoint(3)}, "uncertain 2-2"},
		{"the cleaner's checkpoint no longer explains a gap", "ab..|<ef", With{Policy(evidence.PolicyDelete)}, "lost 2-3"},
		{"a note with another code stays a note", "ab", With{Policy(evidence.PolicyDelete), Suffix(Stray, "t-0")}, "info stray-records"},

		// A repair that gives up offsets leaves a placeholder after them. The format v1 has none, so it leaves an empty newest log.
		{"a placeholder shows that a repair has given up the gap", "ab..|_f", With{KRaft(0), placeholderAt(4)}, ""},
		{"a snapshot proves that this replica had a batch before the placeholder", "ab|**|_f", With{KRaft(0), placeholderAt(4), Remove("2.*")}, "lost 2-3"},
		{"the placeholder isn't at the base offset", "ab..|._", With{KRaft(0), Write("4.log", placeholder(5))}, "lost 2-3"},
		{"a repair may have given up the end of a v1 log", "ab..|", With{KRaft(0), Legacy(0, 2)}, "uncertain 2-3"},
		{"a v1 log with records after the gap wasn't given up", "ab..|e", With{KRaft(0), Legacy(0, 2)}, "lost 2-3"},
		{"a v1 log with an empty log in the middle wasn't given up", "ab..|.|f", With{KRaft(0), Legacy(0, 2)}, "lost 2-3, lost 4-4"},
		{"a repair of a v2 log would have left a placeholder", "ab..|", With{KRaft(0)}, "lost 2-3"},
	}.check(t, findings)
}

func placeholder(offset int64) []byte {
	return evidence.Placeholder("t-0", offset, 0, TimeOf(offset).UnixMilli())
}

// placeholderAt replaces the batches of a segment by a placeholder at its base offset, and one more batch.
func placeholderAt(base int64) Change {
	name := fmt.Sprint(base)
	return With{Write(name+".log", append(placeholder(base), batchtest.OneRecord(base+1)...)), Empty(name + ".*index")}
}

// In a compacted topic, a gap is only a loss if no cleaner can have made it. A topic whose policy is unknown is treated the same way.
// "lost 2-3" is an error about those offsets, "uncertain" a note that they may be lost, and "" means no finding. peer adds the log dir
// of another broker.
func TestAGapInACompactedTopic(t *testing.T) {
	alone, replicated := With{KRaft(0), compacted}, With{KRaft(0, 1), compacted}
	rows{
		// The only replica's cleaner explains the offsets below its checkpoint.
		{"the gap is below the cleaner's offset", "ab..|<ef", alone, ""},
		{"the gap is partly above the cleaner's offset", "ab.<.|ef", alone, "lost 3-3"},
		{"the gap is above the cleaner's offset", "ab<..|ef", alone, "lost 2-3"},
		{"without its checkpoint, the cleaner may have reached the gap", "ab..|ef", With{alone, Remove(CleanerOffsets)}, ""},
		{"a running cleaner may be ahead of its checkpoint", "ab<..|ef", With{alone, Running}, ""},
		{"indexes without their log prove a loss below the cleaner's offset", "a.|cd|<ef", With{alone, Remove("2.log")}, "lost 2-3"},

		// A follower copies the gaps of its leader, so the checkpoints of all replicas' cleaners must be known.
		{"the other replica wasn't given", "ab<..|ef", replicated, "uncertain 2-3"},
		{"no metadata lists the replicas", "ab<..|ef", nil, "uncertain 2-3"},
		{"the other cleaner hasn't reached the gap", "ab<..|ef", With{replicated, peer(1)}, "lost 2-3"},
		{"the other cleaner has passed a part of the gap", "ab<..|ef", With{replicated, peer(1, CleanedTo(3))}, "lost 3-3"},
		{"the other cleaner has passed the gap", "ab<..|ef", With{replicated, peer(1, CleanedTo(4))}, ""},
		{"the other cleaner has no checkpoint", "ab<..|ef", With{replicated, peer(1, Remove(CleanerOffsets))}, "uncertain 2-3"},
		{"the other cleaner is running, so its checkpoint may be out of date", "ab<..|ef", With{replicated, peer(1, Running)}, "uncertain 2-3"},
		{"the other replica is on a disk that wasn't given", "ab<..|ef", With{replicated, peer(1, Remove("t-0"))}, "uncertain 2-3"},
		{"a third broker was given instead of the other replica", "ab<..|ef", With{replicated, peer(2)}, "uncertain 2-3"},
		{"a future replica copies the gaps of the current one", "ab..|ef", With{alone, Suffix(Future, "t-0")}, "uncertain 2-3"},

		// A partition that was moved by hand may have left its checkpoint lines on another disk.
		{"the partition has no high watermark here, and another disk wasn't given", "ab..|ef", With{alone, Register(0, "0", "b"), HighWatermark(None)}, "uncertain 2-3"},
		{"the partition has its high watermark here, so it wasn't moved", "ab..|ef", With{alone, Register(0, "0", "b")}, "lost 2-3"},
		{"the partition has no high watermark, but there is no other disk", "ab..|ef", With{alone, HighWatermark(None)}, "lost 2-3"},

		// The producer snapshot after the gap, or an index, can prove that this replica had a batch there, and so didn't fetch the gap.
		{"a producer wrote the first offset of the gap", "ab<|*d|ef", With{Remove("2.*")}, "lost 2-3"},
		{"a producer wrote the last offset of the gap", "ab<|c*|ef", With{Remove("2.*")}, "lost 2-3"},
		{"the producer wrote before the gap", "a*<|cd|ef", With{Remove("2.*")}, "uncertain 2-3"},
		{"the snapshot only names a batch after the gap", "ab<..|e*", With{Copy("6.snapshot", "4.snapshot")}, "uncertain 2-3"},
		{"there is no snapshot", "ab<..|ef", With{noSnapshots}, "uncertain 2-3"},
		{"the snapshot is damaged", "ab<|c*|ef", With{Remove("2.*"), Append("4.snapshot", "x")}, "uncertain 2-3"},
		{"an index proves what the gap only suggests", "ab<|cd|ef", With{Remove("2.log")}, "lost 2-3"},
	}.check(t, findings)
}

// The only replica of a compacted topic has normally lost the offsets of a gap above the cleaner's checkpoint ("lost 2-3"). But the
// cleaner writes that checkpoint only after it has replaced the segments, so there is no finding ("") if the files show that it has got
// further. An inner gap is one between two batches of a segment.
func TestAGapAboveTheCleanersCheckpoint(t *testing.T) {
	alone := With{KRaft(0), compacted}
	rows{
		// The logs have traces of compaction.
		{"the log before the gap has an inner gap above the checkpoint", "a<b.d.|f", alone, ""},
		{"an inner gap below the checkpoint shows no further progress", "a.c<d.|f", alone, "lost 4-4"},
		{"a batch next to the gap was compacted", "ab..|ef", With{alone, thinned}, ""},
		{"a distant inner gap explains an empty log if the checkpoint has no offset", "..|c|d.f|g", alone, ""},
		{"a distant inner gap doesn't explain an empty log if the checkpoint has an offset", ".<.|c|d.f|g", alone, "lost 1-1"},
		{"a distant inner gap doesn't explain a log that ends early", "a.|c|d.f|g", alone, "lost 1-1"},

		// An unfinished pass has left .cleaned, .swap or .deleted logs. The cleaner works through the segments in order.
		{"the cleaner is writing the segment after the gap", "ab..|ef|g", With{alone, Write("4.log.cleaned", "")}, ""},
		{"the cleaner is still writing the segment before the gap", "ab..|ef|g", With{alone, Write("0.log.cleaned", "")}, "lost 2-3"},
		{"only an index has the suffix .cleaned", "ab..|ef|g", With{alone, Write("4.index.cleaned", "")}, "lost 2-3"},
		{"a .cleaned log of the active segment can't be the cleaner's", "ab..|ef", With{alone, Write("4.log.cleaned", "")}, "lost 2-3"},
		{"the cleaner's result waits to be swapped in", "ab..|ef|g", With{alone, Copy("0.log", "0.log.swap")}, ""},
		{"the cleaner has replaced the missing segment", "ab|cd|ef", With{alone, Suffix(".deleted", "2.*")}, ""},
		{"the cleaner has replaced the first segment by a shorter one", "abcd|ef", With{alone, Copy("0.log", "0.log.deleted"), Cut(2), Empty("0.*index")}, ""},
		{"the cleaner has replaced only the first of two missing segments", "ab|c|d|ef", With{alone, Suffix(".deleted", "2.*"), Remove("3.*")}, "lost 3-3"},
	}.check(t, findings)
}

// The offsets 2 and 3 are missing above the cleaner's offset. That alone is "uncertain", because a follower may have copied the gap from
// its leader. Known.SequenceJumps tells the check that a producer's sequence numbers jump in 4.log, after the gap. That proves a loss,
// but only if the segment has no producer snapshot, which is better evidence.
func TestAJumpInAProducersSequence(t *testing.T) {
	rows{
		{"without a snapshot, as before Kafka 2.8", "ab<..|ef", With{noSnapshots}, "lost 2-3"},
		{"the snapshot has no batch in the gap", "ab<..|ef", nil, "uncertain 2-3"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return describe(stateOf(c, d, evidence.Known{SequenceJumps: map[string]bool{c.Path("4.log"): true}}).Findings)
	})
}

// The cleaner only removes a marker after the records of its transaction. So even below the cleaner's offset, a gap is a loss if a
// transaction has its records before the gap, and has ended in it. Each row deletes the second segment. "lost 2-3" is an error about its
// offsets, and "" means that compaction may explain them.
func TestAMarkerInAGap(t *testing.T) {
	rows{
		// The snapshot after the gap shows whether a transaction has ended there.
		{"the transaction has ended in the gap", "aB|+d|<e", With{Remove("2.*")}, "lost 2-3"},
		{"the producer has ended one transaction in the gap, and begun another", "aB|+D|<+", With{Remove("2.*")}, "lost 2-3"},
		{"the transaction goes on after the gap", "aB|cd|<+", With{Remove("2.*")}, ""},
		{"the marker is before the gap", "A+|cd|<e", With{Remove("2.*")}, ""},
		{"the cleaner has removed the transaction's records", "a(B)|+d|<e", With{Remove("2.*")}, ""},
		{"the producer has no transactions", "a*|cd|<e", With{Remove("2.*")}, ""},
		{"only another producer has a transaction, which goes on", "*B'|cd|<+'", With{Remove("2.*")}, ""},
		{"the transaction's records are below the log start", "aB|+d|<e", With{Remove("2.*"), LogStart(2)}, ""},
		{"the transaction's last record is at the log start", "aB|+d|<e", With{Remove("2.*"), LogStart(1)}, "lost 2-3"},
		{"damage before the gap may hide the marker", "A+c|d|<e", With{Remove("3.*"), Zero(1)}, ""},

		// The marker proves the loss of the whole gap.
		{"the cleaner's offset only proves a part", "aB|+<d|e", With{KRaft(0), Remove("2.*")}, "lost 2-3"},
		{"without the marker, the gap would be uncertain", "aB<|+d|e", With{Remove("2.*")}, "lost 2-3"},

		// The marker proves nothing while the cleaner may be replacing segments.
		{"the broker is running", "aB|+d|<e", With{Remove("2.*"), Running}, ""},
		{"a swap is pending", "aB|+d|<e|f", With{Remove("2.*"), Copy("4.log", "4.log.swap")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		proofs := markerProofs(c, d)
		return describe(stateOf(c, d, evidence.Known{MissingMarkers: func() evidence.MarkerProofs { return proofs }}).Findings)
	})
}

func markerProofs(c *Cluster, d *evidence.Dir) (proofs evidence.MarkerProofs) {
	c.Must(firstPartition(c, d).View(c.Context(), func(v *logdir.View) error {
		proofs = evidence.MissingMarkers(c.Context(), v)
		return nil
	}))
	return proofs
}

// Without reading any log, MayLackMarker suspects ("true") that an emptied log had a marker, if a transaction is open in the snapshot
// before that log, and over in the next snapshot.
func TestAnEmptyLogEndsInTheTransactionsOfItsSnapshot(t *testing.T) {
	rows{
		{"a transaction has ended in the emptied log", "aB|+d|e", With{Empty("2.log")}, "true"},
		{"the transaction goes on", "aB|cd|+", With{Empty("2.log")}, "false"},
		{"the producer has no transaction", "a*|cd|e", With{Empty("2.log")}, "false"},
		{"the log isn't empty", "aB|+d|e", nil, "false"},
		{"no log follows", "aB|+d", With{Empty("2.log")}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		p := firstPartition(c, d)
		return fmt.Sprint(evidence.MayLackMarker(p, &p.Segments[1], nil))
	})
}

// Without the topic's settings, a gap of whole segments may be a loss or the result of compaction. It is in doubt, and gets a warning,
// unless something shows compaction, or another finding covers it. The result has the offsets in doubt, or "" for none. Such gaps are
// only reported if Known.Doubts asks for them.
func TestGapsInDoubt(t *testing.T) {
	rows{
		// An empty log counts as a missing one.
		{"there is no gap", "ab|cd", nil, ""},
		{"nothing shows compaction", "ab..|ef", nil, "2-3"},
		{"an empty log is a gap too", "a|..|d", nil, "1-2"},
		{"the first log is empty", "..|c", nil, "0-1"},
		{"the newest log is empty", "ab..|", nil, "2-3"},

		// In the format v1, a repair that gives up the end of a log leaves a gap before an empty log.
		{"a repair may have given up the end of a v1 log", "ab..|", With{Legacy(0, 2)}, ""},
		{"a v1 log with records after the gap wasn't given up", "ab..|e", With{Legacy(0, 2)}, "2-3"},

		// Any sign of compaction in the partition removes the doubt.
		{"a distant log has an inner gap", "ab..|e|f.h", nil, ""},
		{"another replica was compacted", "ab..|ef", With{Broker(1, "a", CleanedTo(1))}, ""},
		{"this replica was compacted", "a<b..|ef", nil, ""},

		// A proven loss has its own finding. In a copy, whole segments next to that loss are still in doubt.
		{"the loss is proved", "ab|cd|ef", With{Remove("2.log")}, ""},
		{"a copy also lacks the segment after a lost log", "ab|cd|ef|g", With{Copied, Remove("2.log", "4.log", "4.index", "4.timeindex")}, "4-5"},
		{"a copy has no snapshot to show that a segment began after the lost log", "ab|cd|ef|g", With{Copied, Remove("2.log", "4.*")}, ""},
		{"a copy also lacks the segment before a lost log", "ab|cd|ef|g", With{Copied, Remove("2.*", "4.log")}, "2-3"},
		{"a copy also lacks the segment before its lost newest log", "ab|cd|ef", With{Copied, Remove("2.*", "4.log")}, "2-3"},
		{"a copy only lacks its newest log", "ab|cd|ef", With{Copied, Remove("4.log")}, ""},
		{"in a log dir, the repair of the loss covers the whole gap", "ab|cd|ef|g", With{Remove("2.*", "4.log")}, ""},

		// Offsets that were removed on purpose aren't in doubt.
		{"the last offset of the gap is at the log start", "ab..|ef", With{LogStart(3)}, "2-3"},
		{"the gap is below the log start", "ab..|ef", With{LogStart(4)}, ""},
		{"a repair has given up the gap", "ab..|_f", With{placeholderAt(4)}, ""},

		// Damage that borders on the gap has its own finding.
		{"the log before the gap ends in damage", "ab..|ef", With{Zeros("0.log", 100)}, ""},
		{"the log after the gap begins with damage", "ab..|e", With{Corrupt(4), Checkpointed(4), noIndexes, noSnapshots}, ""},
		{"the log after the gap is only damaged later", "ab..|ef", With{Zeros("4.log", 100)}, "2-3"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		if stateOf(c, d, evidence.Known{}).Doubtful != nil {
			c.Error("a doubt was reported without being asked for")
		}
		return spans(stateOf(c, d, evidence.Known{Doubts: true}).Doubtful)
	})
}

// A gap between two logs with batches is unexplained if it is neither a proven loss nor next to a sign of compaction. rebuild-index
// asks this about a copy, whose other segments may exist elsewhere. The result has the offsets of such gaps, or "" for none.
func TestUnexplainedGaps(t *testing.T) {
	rows{
		{"there is no gap", "ab|cd", nil, ""},
		{"one offset is missing", "ab.|d", nil, "2-2"},
		{"the metadata proves a loss", "ab.|d", With{KRaft(0)}, ""},
		{"the log before the gap has an inner gap", "a.c.|e", nil, ""},
		{"the log after the gap has an inner gap", "ab.|d.f", nil, ""},
		{"a batch was compacted", "ab.|d", With{thinned}, ""},
		{"the gap is an empty first log", "..|c", nil, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return spans(stateOf(c, d, evidence.Known{}).UnexplainedGaps(firstPartition(c, d)))
	})
}

// In a compacted log, a renamed segment looks like compaction as soon as its indexes are gone. So a file such as 2.log.1, which renamed
// makes of 2.log, is listed if it fits into a gap that is no proven loss. The result has the offsets that each such file may have, and
// "or an old copy" if the cleaner may have made the gap. "" means that no file is listed.
func TestLogsInGaps(t *testing.T) {
	renamed := With{Suffix(".1", "2.log"), Remove("2.*index")}
	rows{
		// The file fits into a gap.
		{"the cleaner explains the gap", "ab|cd|<ef", renamed, "2-3 or an old copy"},
		{"the cleaner hasn't reached the gap", "ab<|cd|ef", renamed, "2-3"},
		{"nothing shows compaction", "ab|cd|ef", With{renamed, Remove(CleanerOffsets)}, "2-3"},
		{"two segments were renamed", "ab|c|d|ef", With{renamed, Suffix(".1", "3.log"), Remove("3.*index")}, "2-2, 3-3"},
		{"an empty log has taken the file's name", "ab|cd|ef", With{renamed, Write("2.log", "")}, "2-3"},
		{"the cleaner has marked the file as deleted", "ab<|cd|ef", With{Suffix(".deleted", "2.*")}, "2-3 or an old copy"},

		// The file doesn't fit between two segments.
		{"a log that isn't empty has taken the file's name", "ab|cd|ef", With{renamed, Write("2.log", make([]byte, 100))}, ""},
		{"the file is a copy of a live log", "ab|cd|ef", With{Copy("2.log", "2.log.1")}, ""},
		{"the file's offsets are in a live log", "abcd|ef", With{Write("2.log.1", batchtest.OneRecord(2))}, ""},
		{"the file is before the first log", "~~cd|ef", With{Write("0.log.1", batchtest.OneRecord(0))}, ""},
		{"the file is after the last log", "ab", With{Write("2.log.1", batchtest.OneRecord(2))}, ""},

		// The gap must matter, and have no other finding.
		{"the loss is proved, and has its own finding", "ab|cd|ef", With{renamed, KRaft(0)}, ""},
		{"the last offset of the gap is at the log start", "ab|cd|ef", With{renamed, LogStart(3)}, "2-3"},
		{"the gap is below the log start", "ab|cd|ef", With{renamed, LogStart(4)}, ""},
		{"a repair has given up the gap", "ab|cd|_f", With{renamed, placeholderAt(4)}, ""},
		{"the broker is running", "ab|cd|ef", With{renamed, Running}, ""},
		{"the directory is never served", "ab|cd|ef", With{renamed, Suffix(Deleting, "t-0")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		var texts []string
		for _, log := range stateOf(c, d, evidence.Known{}).LogsInGaps {
			text := fmt.Sprintf("%d-%d", log.Offsets.First, log.Offsets.Last)
			if log.MayBeOldCopy {
				text += " or an old copy"
			}
			texts = append(texts, text)
		}
		return strings.Join(texts, ", ")
	})
}

// The zero value of OpenTransactions is a nil map, which Add must allocate. After one transactional batch without a marker, it has one
// open transaction.
func TestOpenTransactionsNeedNoConstructor(t *testing.T) {
	c := Changed(t, "A")
	var open evidence.OpenTransactions
	open.Add(firstPartition(c, firstDir(c)).Segments[0].Log.FirstHeader())
	if len(open) != 1 {
		t.Error(open)
	}
}

// A transaction has the offsets 1 and 2, and the next producer snapshot shows that it is over. If the segment with its marker is gone,
// that proves a loss, and the evidence says where the transaction begins. If no offset is missing, there is no proof ("").
func TestTheProofOfAMissingMarker(t *testing.T) {
	rows{
		{"the transaction has two batches before the gap", "aBC|+|e", With{Remove("3.*")}, "begins at offset 1"},
		{"without a gap, the snapshot must be wrong", "aBC|+", With{Copy("4.snapshot", "3.snapshot")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(markerProofs(c, d)), "begins at offset 1")
	})
}

// The offsets 2 and 3 are missing, and nothing shows whether the topic is compacted, so Known.Doubts gives the warning offset-gap. It
// points at the first batch after the gap. The result is its file and its byte position, which is -1 for an empty log.
func TestWhereAGapInDoubtIsReported(t *testing.T) {
	rows{
		{"a batch follows the gap", "ab..|e", nil, "0/t-0/4.log at 0"},
		{"an empty log follows the gap", "ab..|", nil, "0/t-0/4.log at -1"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		found := stateOf(c, d, evidence.Known{Doubts: true}).Findings
		f := found[slices.IndexFunc(found, func(f finding.Finding) bool { return f.Code == finding.OffsetGap })]
		return fmt.Sprint(c.Short(f.File), " at ", f.Position)
	})
}

// If the policy is unknown, compaction is "possible" unless the cleaner's checkpoint exists and has no line for the partition. A line
// is "foreign" if it points past the beginning of the active segment, which no cleaner enters.
func TestWhatTheCleanerMayHaveDone(t *testing.T) {
	rows{
		{"the checkpoint has no line", "abcd|e", nil, ""},
		{"the checkpoint is gone", "abcd|e", With{Remove(CleanerOffsets)}, "possible"},
		{"the checkpoint is gone, but the operator rules compaction out", "abcd|e", With{Remove(CleanerOffsets), Policy(evidence.PolicyDelete)}, ""},
		{"the line is at the beginning of the active segment", "abcd|<e", nil, "possible"},
		{"the line is inside the active segment", "abcd|e<", nil, "possible, foreign"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		compaction := c.Open().Compaction(firstPartition(c, d))
		return Those(If(compaction.Possible(), "possible"), If(compaction.Foreign(), "foreign"))
	})
}
