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

func TestAGapInATopicThatIsNotCompacted(t *testing.T) {
	rows{
		{"there is none", "ab|cd", With{KRaft(0)}, ""},
		{"a segment is gone", "ab|cd|ef", With{KRaft(0), Remove("2.*")}, "lost 2-3"},
		{"one offset is gone", "ab.|d", With{KRaft(0)}, "lost 2-2"},
		{"a segment is gone, and the log of the next", "a|b|cd|e", With{KRaft(0), Remove("1.*", "2.log")}, "lost 1-3"},
		{"it is partly below the log start", "ab..|ef", With{KRaft(0), LogStart(3)}, "lost 3-3"},
		{"it is all below the log start", "ab..|ef", With{KRaft(0), LogStart(4)}, ""},
		{"a batch before it was compacted earlier", "ab..|ef", With{KRaft(0), thinned}, "uncertain 2-3"},
		{"the log before it has a gap", "a.c.|ef", With{KRaft(0)}, "uncertain 3-3"},
		{"the log after it has a gap", "ab..|e.g", With{KRaft(0)}, "uncertain 2-3"},
		{"only a distant log has a gap", "ab..|e|f.h", With{KRaft(0)}, "lost 2-3"},
		{"this replica had a batch in it", "a.c|*|e", With{KRaft(0), Remove("3.*")}, "lost 3-3"},
		{"another cleaner has passed it", "ab..|ef", With{KRaft(0, 1), peer(1, CleanedTo(4))}, "uncertain 2-3"},
		{"another cleaner has passed a part", "ab..|ef", With{KRaft(0, 1), peer(1, CleanedTo(3))}, "lost 3-3"},
		{"that cleaner is of another cluster", "ab..|ef", With{KRaft(0, 1), Broker(1, "a", CleanedTo(4))}, "lost 2-3"},
		{"the operator rules compaction out", "a.c.|ef", With{Policy(evidence.PolicyDelete)}, "doubtful 3-3"},
		{"that doesn't concern the end", "ab", With{Policy(evidence.PolicyDelete), RecoveryPoint(3)}, "uncertain 2-2"},
		{"that overrides the cleaner's checkpoint", "ab..|<ef", With{Policy(evidence.PolicyDelete)}, "lost 2-3"},
		{"that doesn't raise other notes", "ab", With{Policy(evidence.PolicyDelete), Suffix(Stray, "t-0")}, "info stray-records"},

		{"a repair has given it up", "ab..|_f", With{KRaft(0), placeholderAt(4)}, ""},
		{"this replica had a batch in what was given up", "ab|**|_f", With{KRaft(0), placeholderAt(4), Remove("2.*")}, "lost 2-3"},
		{"the placeholder isn't at the base offset", "ab..|._", With{KRaft(0), Write("4.log", placeholder(5))}, "lost 2-3"},
		{"a repair may have given up the end of a v1 log", "ab..|", With{KRaft(0), Legacy(0, 2)}, "uncertain 2-3"},
		{"the v1 log goes on", "ab..|e", With{KRaft(0), Legacy(0, 2)}, "lost 2-3"},
		{"it goes on after an empty log", "ab..|.|f", With{KRaft(0), Legacy(0, 2)}, "lost 2-3, lost 4-4"},
		{"a v2 log would have a placeholder", "ab..|", With{KRaft(0)}, "lost 2-3"},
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

func TestAGapInACompactedTopic(t *testing.T) {
	alone, replicated := With{KRaft(0), compacted}, With{KRaft(0, 1), compacted}
	rows{
		{"below the cleaner's offset", "ab..|<ef", alone, ""},
		{"partly above it", "ab.<.|ef", alone, "lost 3-3"},
		{"above it", "ab<..|ef", alone, "lost 2-3"},
		{"the cleaner's checkpoint is gone", "ab..|ef", With{alone, Remove(CleanerOffsets)}, ""},
		{"the cleaner may be at work", "ab<..|ef", With{alone, Running}, ""},
		{"a log is gone below it, but not its indexes", "a.|cd|<ef", With{alone, Remove("2.log")}, "lost 2-3"},

		{"the other replica wasn't given", "ab<..|ef", replicated, "uncertain 2-3"},
		{"no metadata lists the replicas", "ab<..|ef", nil, "uncertain 2-3"},
		{"the other cleaner hasn't reached it", "ab<..|ef", With{replicated, peer(1)}, "lost 2-3"},
		{"the other cleaner has passed a part", "ab<..|ef", With{replicated, peer(1, CleanedTo(3))}, "lost 3-3"},
		{"the other cleaner has passed it", "ab<..|ef", With{replicated, peer(1, CleanedTo(4))}, ""},
		{"the other cleaner has no checkpoint", "ab<..|ef", With{replicated, peer(1, Remove(CleanerOffsets))}, "uncertain 2-3"},
		{"the other cleaner is running", "ab<..|ef", With{replicated, peer(1, Running)}, "uncertain 2-3"},
		{"the other replica is on another disk", "ab<..|ef", With{replicated, peer(1, Remove("t-0"))}, "uncertain 2-3"},
		{"a third broker was given instead", "ab<..|ef", With{replicated, peer(2)}, "uncertain 2-3"},
		{"a future replica copies the gaps of the current one", "ab..|ef", With{alone, Suffix(Future, "t-0")}, "uncertain 2-3"},
		{"its lines may be on a disk that wasn't given", "ab..|ef", With{alone, Register(0, "0", "b"), HighWatermark(None)}, "uncertain 2-3"},
		{"its lines are here", "ab..|ef", With{alone, Register(0, "0", "b")}, "lost 2-3"},
		{"it has no lines, and no other disk", "ab..|ef", With{alone, HighWatermark(None)}, "lost 2-3"},

		{"a producer wrote its first offset", "ab<|*d|ef", With{Remove("2.*")}, "lost 2-3"},
		{"a producer wrote its last offset", "ab<|c*|ef", With{Remove("2.*")}, "lost 2-3"},
		{"the producer wrote before it", "a*<|cd|ef", With{Remove("2.*")}, "uncertain 2-3"},
		{"the snapshot is from a later moment", "ab<..|e*", With{Copy("6.snapshot", "4.snapshot")}, "uncertain 2-3"},
		{"there is no snapshot", "ab<..|ef", With{noSnapshots}, "uncertain 2-3"},
		{"the snapshot is damaged", "ab<|c*|ef", With{Remove("2.*"), Append("4.snapshot", "x")}, "uncertain 2-3"},
		{"an index proves what the gap only suggests", "ab<|cd|ef", With{Remove("2.log")}, "lost 2-3"},
	}.check(t, findings)
}

// The cleaner writes its checkpoint only after it has replaced the segments.
func TestAGapAboveTheCleanersCheckpoint(t *testing.T) {
	alone := With{KRaft(0), compacted}
	rows{
		{"a log beside it has a gap above the checkpoint", "a<b.d.|f", alone, ""},
		{"that gap is below the checkpoint", "a.c<d.|f", alone, "lost 4-4"},
		{"a batch beside it was compacted", "ab..|ef", With{alone, thinned}, ""},
		{"a later gap explains an empty log", "..|c|d.f|g", alone, ""},
		{"it doesn't if the checkpoint has an offset", ".<.|c|d.f|g", alone, "lost 1-1"},
		{"it doesn't explain a log that ends early", "a.|c|d.f|g", alone, "lost 1-1"},

		{"the cleaner is writing the next segment", "ab..|ef|g", With{alone, Write("4.log.cleaned", "")}, ""},
		{"it is writing the one before the gap", "ab..|ef|g", With{alone, Write("0.log.cleaned", "")}, "lost 2-3"},
		{"only an index has that suffix", "ab..|ef|g", With{alone, Write("4.index.cleaned", "")}, "lost 2-3"},
		{"it never touches the active segment", "ab..|ef", With{alone, Write("4.log.cleaned", "")}, "lost 2-3"},
		{"its result waits to be swapped in", "ab..|ef|g", With{alone, Copy("0.log", "0.log.swap")}, ""},
		{"it has replaced the segment", "ab|cd|ef", With{alone, Suffix(".deleted", "2.*")}, ""},
		{"it has replaced the first segment", "abcd|ef", With{alone, Copy("0.log", "0.log.deleted"), Cut(2), Empty("0.*index")}, ""},
		{"it has replaced one of two segments", "ab|c|d|ef", With{alone, Suffix(".deleted", "2.*"), Remove("3.*")}, "lost 3-3"},
	}.check(t, findings)
}

func TestAJumpInAProducersSequence(t *testing.T) {
	rows{
		{"without a snapshot, as before Kafka 2.8", "ab<..|ef", With{noSnapshots}, "lost 2-3"},
		{"the snapshot has no batch in the gap", "ab<..|ef", nil, "uncertain 2-3"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return describe(stateOf(c, d, evidence.Known{SequenceJumps: map[string]bool{c.Path("4.log"): true}}).Findings)
	})
}

// The cleaner only removes a marker after the records of its transaction.
func TestAMarkerInAGap(t *testing.T) {
	rows{
		{"the transaction has ended in the gap", "aB|+d|<e", With{Remove("2.*")}, "lost 2-3"},
		{"the producer has begun another one", "aB|+D|<+", With{Remove("2.*")}, "lost 2-3"},
		{"the transaction goes on", "aB|cd|<+", With{Remove("2.*")}, ""},
		{"its marker is before the gap", "A+|cd|<e", With{Remove("2.*")}, ""},
		{"the cleaner has removed its records", "a(B)|+d|<e", With{Remove("2.*")}, ""},
		{"the producer has no transactions", "a*|cd|<e", With{Remove("2.*")}, ""},
		{"only another producer has one, which goes on", "*B'|cd|<+'", With{Remove("2.*")}, ""},
		{"its records were deleted", "aB|+d|<e", With{Remove("2.*"), LogStart(2)}, ""},
		{"its last record wasn't deleted", "aB|+d|<e", With{Remove("2.*"), LogStart(1)}, "lost 2-3"},
		{"damage may hide the marker", "A+c|d|<e", With{Remove("3.*"), Zero(1)}, ""},
		{"the marker proves more than the cleaner's offset", "aB|+<d|e", With{KRaft(0), Remove("2.*")}, "lost 2-3"},
		{"the marker proves what the gap only suggests", "aB<|+d|e", With{Remove("2.*")}, "lost 2-3"},
		{"the cleaner may be at work", "aB|+d|<e", With{Remove("2.*"), Running}, ""},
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

func TestAnEmptyLogEndsInTheTransactionsOfItsSnapshot(t *testing.T) {
	rows{
		{"a transaction has ended in it", "aB|+d|e", With{Empty("2.log")}, "true"},
		{"the transaction goes on", "aB|cd|+", With{Empty("2.log")}, "false"},
		{"the producer has no transaction", "a*|cd|e", With{Empty("2.log")}, "false"},
		{"the log isn't empty", "aB|+d|e", nil, "false"},
		{"no log follows", "aB|+d", With{Empty("2.log")}, "false"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		p := firstPartition(c, d)
		return fmt.Sprint(evidence.MayLackMarker(p, &p.Segments[1], nil))
	})
}

// Without the topic's settings, a gap of whole segments may be a loss or the result of compaction.
func TestGapsInDoubt(t *testing.T) {
	rows{
		{"there is no gap", "ab|cd", nil, ""},
		{"nothing shows compaction", "ab..|ef", nil, "2-3"},
		{"an empty log is a gap too", "a|..|d", nil, "1-2"},
		{"the first log is empty", "..|c", nil, "0-1"},
		{"the newest log is empty", "ab..|", nil, "2-3"},
		{"a repair may have given up the end of a v1 log", "ab..|", With{Legacy(0, 2)}, ""},
		{"the v1 log goes on", "ab..|e", With{Legacy(0, 2)}, "2-3"},
		{"a distant log has a gap", "ab..|e|f.h", nil, ""},
		{"another replica was compacted", "ab..|ef", With{Broker(1, "a", CleanedTo(1))}, ""},
		{"this replica was compacted", "a<b..|ef", nil, ""},
		{"the loss is proved", "ab|cd|ef", With{Remove("2.log")}, ""},
		{"a copy also lacks the segment after a lost log", "ab|cd|ef|g", With{Copied, Remove("2.log", "4.log", "4.index", "4.timeindex")}, "4-5"},
		{"no snapshot shows that a segment began there", "ab|cd|ef|g", With{Copied, Remove("2.log", "4.*")}, ""},
		{"a copy also lacks the segment before a lost log", "ab|cd|ef|g", With{Copied, Remove("2.*", "4.log")}, "2-3"},
		{"that lost log was the newest", "ab|cd|ef", With{Copied, Remove("2.*", "4.log")}, "2-3"},
		{"a copy only lacks its newest log", "ab|cd|ef", With{Copied, Remove("4.log")}, ""},
		{"in a log dir, the repair covers the whole gap", "ab|cd|ef|g", With{Remove("2.*", "4.log")}, ""},
		{"its last offset is at the log start", "ab..|ef", With{LogStart(3)}, "2-3"},
		{"it is below the log start", "ab..|ef", With{LogStart(4)}, ""},
		{"a repair has given it up", "ab..|_f", With{placeholderAt(4)}, ""},
		{"the log before it ends in damage", "ab..|ef", With{Zeros("0.log", 100)}, ""},
		{"the log after it begins with damage", "ab..|e", With{Corrupt(4), Checkpointed(4), noIndexes, noSnapshots}, ""},
		{"the log after it has later damage", "ab..|ef", With{Zeros("4.log", 100)}, "2-3"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		if stateOf(c, d, evidence.Known{}).Doubtful != nil {
			c.Error("a doubt was reported without being asked for")
		}
		return spans(stateOf(c, d, evidence.Known{Doubts: true}).Doubtful)
	})
}

// rebuild-index asks this about a copy, whose other segments may exist elsewhere.
func TestUnexplainedGaps(t *testing.T) {
	rows{
		{"there is no gap", "ab|cd", nil, ""},
		{"one offset", "ab.|d", nil, "2-2"},
		{"a proved loss", "ab.|d", With{KRaft(0)}, ""},
		{"the log before it has a gap", "a.c.|e", nil, ""},
		{"the log after it has a gap", "ab.|d.f", nil, ""},
		{"a batch was compacted", "ab.|d", With{thinned}, ""},
		{"a log is empty", "..|c", nil, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return spans(stateOf(c, d, evidence.Known{}).UnexplainedGaps(firstPartition(c, d)))
	})
}

// In a compacted log, a renamed segment looks like compaction as soon as its indexes are gone.
func TestLogsInGaps(t *testing.T) {
	renamed := With{Suffix(".1", "2.log"), Remove("2.*index")}
	rows{
		{"the cleaner explains the gap", "ab|cd|<ef", renamed, "2-3 or an old copy"},
		{"the cleaner hasn't reached the gap", "ab<|cd|ef", renamed, "2-3"},
		{"nothing shows compaction", "ab|cd|ef", With{renamed, Remove(CleanerOffsets)}, "2-3"},
		{"two segments were renamed", "ab|c|d|ef", With{renamed, Suffix(".1", "3.log"), Remove("3.*index")}, "2-2, 3-3"},
		{"an empty log has its name", "ab|cd|ef", With{renamed, Write("2.log", "")}, "2-3"},
		{"the cleaner has marked it as deleted", "ab<|cd|ef", With{Suffix(".deleted", "2.*")}, "2-3 or an old copy"},
		{"a log with other bytes has its name", "ab|cd|ef", With{renamed, Write("2.log", make([]byte, 100))}, ""},
		{"it is a copy of a live log", "ab|cd|ef", With{Copy("2.log", "2.log.1")}, ""},
		{"its offsets are in a live log", "abcd|ef", With{Write("2.log.1", batchtest.OneRecord(2))}, ""},
		{"it is before the first log", "~~cd|ef", With{Write("0.log.1", batchtest.OneRecord(0))}, ""},
		{"it is after the last log", "ab", With{Write("2.log.1", batchtest.OneRecord(2))}, ""},
		{"the loss is proved", "ab|cd|ef", With{renamed, KRaft(0)}, ""},
		{"its last offset is at the log start", "ab|cd|ef", With{renamed, LogStart(3)}, "2-3"},
		{"it is below the log start", "ab|cd|ef", With{renamed, LogStart(4)}, ""},
		{"a repair has given it up", "ab|cd|_f", With{renamed, placeholderAt(4)}, ""},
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

func TestOpenTransactionsNeedNoConstructor(t *testing.T) {
	c := Changed(t, "A")
	var open evidence.OpenTransactions
	open.Add(firstPartition(c, firstDir(c)).Segments[0].Log.FirstHeader())
	if len(open) != 1 {
		t.Error(open)
	}
}

// The result has the evidence of each gap that had a marker.
func TestTheProofOfAMissingMarker(t *testing.T) {
	rows{
		{"it names the first batch of the transaction", "aBC|+|e", With{Remove("3.*")}, "begins at offset 1"},
		{"without a gap, the snapshot must be wrong", "aBC|+", With{Copy("4.snapshot", "3.snapshot")}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(fmt.Sprint(markerProofs(c, d)), "begins at offset 1")
	})
}

// The warning belongs to the first batch after the gap. An empty log has no position.
func TestWhereAGapInDoubtIsReported(t *testing.T) {
	rows{
		{"a batch follows", "ab..|e", nil, "0/t-0/4.log at 0"},
		{"the log is empty", "ab..|", nil, "0/t-0/4.log at -1"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		found := stateOf(c, d, evidence.Known{Doubts: true}).Findings
		f := found[slices.IndexFunc(found, func(f finding.Finding) bool { return f.Code == finding.OffsetGap })]
		return fmt.Sprint(c.Short(f.File), " at ", f.Position)
	})
}

// The active segment begins at offset 4.
func TestWhatTheCleanerMayHaveDone(t *testing.T) {
	rows{
		{"its checkpoint has no line", "abcd|e", nil, ""},
		{"its checkpoint is gone", "abcd|e", With{Remove(CleanerOffsets)}, "possible"},
		{"the operator rules compaction out", "abcd|e", With{Remove(CleanerOffsets), Policy(evidence.PolicyDelete)}, ""},
		{"it has reached the active segment", "abcd|<e", nil, "possible"},
		{"no cleaner enters that segment", "abcd|e<", nil, "possible, foreign"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		compaction := c.Open().Compaction(firstPartition(c, d))
		return Those(If(compaction.Possible(), "possible"), If(compaction.Foreign(), "foreign"))
	})
}
