package repair

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

var (
	unasked    = Options{}
	accepting  = Options{AcceptLoss: []string{"t-*"}}
	catchingUp = Options{CatchUp: []string{"t-*"}}
)

func TestEveryErrorHasAStepOrADecision(t *testing.T) {
	plan, err := Read(t.Context(), newCluster(t, "a").Open(), unasked)
	if err != nil {
		t.Fatal(err)
	}
	dir := plan.cluster.Report.Dirs[0]
	for _, code := range finding.Codes {
		f := finding.At(code, "file")
		if f.Severity < finding.Error && !survey.NeedsAction(&f) {
			continue
		}
		if code.Class() == finding.Informs {
			t.Errorf("%s: give it a class that has a remedy", code)
		}
		// Each step has cases in which it isn't safe.
		if d := plan.manual().Decision(&f, dir, "path"); len(d.Choices) == 0 || d.ShortAdvice == "" {
			t.Errorf("%s: its decision offers nothing", code)
		}
	}
}

// Whatever real brokers were doing, their intact log dirs need no step.
func TestNothingToRepairInRealStates(t *testing.T) {
	for _, name := range fixture.States(t) {
		together := make(map[string][]string)
		for _, dir := range fixture.LogDirs(t, fixture.State(t, name)) {
			switch state := filepath.Dir(dir); {
			case name == "interrupted-cleaner": // one broker at several times
				together[dir] = []string{dir}
			case !strings.HasPrefix(filepath.Base(state), "torn") && filepath.Base(state) != "stray-before":
				together[state] = append(together[state], dir)
			}
		}
		for state, dirs := range together {
			c := &testCluster{&drawn.Cluster{T: t, Dirs: dirs}}
			plan, err := Read(t.Context(), c.Open(), unasked)
			// That copy is from the first minute, when no checkpoint hid the records that Kafka Streams had purged.
			mustAsk := name == "groups" && filepath.Base(state) == "live"
			if c.Must(err); len(plan.Steps) > 0 || plan.LeavesDamage() != mustAsk {
				t.Errorf("%s: %s", state, describe(plan))
			}
		}
	}
}

func TestReplicasRepairEachOther(t *testing.T) {
	c := newCluster(t, "abc|def|gh", "ab|cdef|ghij")
	c.Zero(0, 4)
	c.Zero(1, 3)
	intact, err := os.Stat(c.Files(0, "*.log")[0])
	c.Must(err)
	c.gives(unasked, "abcdefghij", "abcdefghij")
	if now, err := os.Stat(c.Files(0, "*.log")[0]); err != nil || !os.SameFile(intact, now) {
		t.Errorf("an intact segment was replaced: %v", err)
	}
}

func TestAcceptedLossKeepsItsOffsetsAndCanBeFilledLater(t *testing.T) {
	c, backup := newCluster(t, "abc|def"), newCluster(t, "abcdef")
	for _, offset := range []int64{1, 4, 5} {
		c.Zero(0, offset)
	}
	c.asks(unasked, decision.Unseen)
	c.gives(accepting, "a_cd._")
	c.gives(Options{From: backup.Dirs}, "abcdef")
}

func TestIntactBatchesThatDifferNeedAChoice(t *testing.T) {
	for name, picture := range map[string]string{"in the middle": "axcd", "before a missing end": "abx"} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, picture, "abcd")
			c.asks(catchingUp, decision.Conflict)
			c.gives(Options{Prefer: []string{c.Replica(1)}}, "abcd", "abcd")
		})
	}
}

func TestLeaderEpochsDecide(t *testing.T) {
	c := newCluster(t, "abx|yz", "ab/cd")
	c.Zero(1, 1)
	c.gives(unasked, "abxyz", "abcd")
	c.gives(catchingUp, "abcd", "abcd")
}

func TestLeaderThatHadLostRecords(t *testing.T) {
	for want, decide := range map[string]func(*testCluster) Options{
		"abcd": func(c *testCluster) Options { return Options{Prefer: []string{c.Replica(0)}} },
		"ab":   func(*testCluster) Options { return accepting },
	} {
		c := newCluster(t, "abcd", "ab")
		c.Must(os.WriteFile(filepath.Join(c.Replica(1), "leader-epoch-checkpoint"), []byte("0\n2\n0 0\n1 2\n"), 0o600))
		c.asks(unasked, decision.Conflict)
		c.gives(decide(c), want, want)
	}
}

func TestCompactedPartComesAsAWhole(t *testing.T) {
	c := newCluster(t, "a.c.e|f", "abcde|f")
	c.Zero(0, 2)
	c.gives(unasked, "abcdef", "abcdef")
	if got := string(c.Read(filepath.Join(c.Dirs[0], "cleaner-offset-checkpoint"))); got != "0\n0\n" {
		t.Errorf("the cleaner would skip the records that came back: %q", got)
	}

	// d may have been the tombstone for b.
	c = newCluster(t, "a.c.e|f", "ab|cde|f")
	c.Zero(1, 3)
	c.gives(unasked, "a.c.ef", "a.c.ef")
}

func TestLostMarker(t *testing.T) {
	damaged := func() *testCluster {
		c := newCluster(t, "AB-CD+")
		c.Zero(0, 2)
		return c
	}
	damaged().gives(accepting, "AB-CD+")

	id := []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}}
	for want, o := range map[string]Options{"AB-CD+": {Abort: id}, "AB+CD+": {Commit: id}} {
		c := damaged()
		c.Remove(0, "*.txnindex")
		c.asks(accepting, decision.Transaction)
		o.AcceptLoss = accepting.AcceptLoss
		c.gives(o, want)
	}
}

func TestASnapshotShowsThatATransactionStaysOpenAcrossALoss(t *testing.T) {
	c := newCluster(t, "Abc|d")
	open := batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 5, CoordinatorEpoch: -1, CurrentTxnFirstOffset: 0})
	c.Must(os.WriteFile(filepath.Join(c.Replica(0), batchtest.FileName(3, ".snapshot")), open, 0o600))
	c.Zero(0, 1)
	c.gives(accepting, "A_cd")
}

func TestUndecidedEndHoldsBackNothingElse(t *testing.T) {
	c := newCluster(t, "abCD+e", "abCD+e")
	c.Zero(0, 4)
	c.Zero(0, 5)
	c.Must(os.RemoveAll(c.Replica(1)))
	if applied := c.apply(accepting); c.Picture(0) != "abCD" || c.Picture(1) != "abCD" || len(applied.Decisions) != 1 {
		t.Fatalf("%s and %s after %s", c.Picture(0), c.Picture(1), describe(applied.Plan))
	}
	c.asks(accepting, decision.Transaction)
	c.gives(Options{AcceptLoss: accepting.AcceptLoss, Commit: []decision.TransactionID{{Partition: "t-0", FirstOffset: 2}}}, "abCD+_", "abCD+_")
}

func TestSegmentOfAnotherPartitionIsRefused(t *testing.T) {
	c := newCluster(t, "abc", "abc")
	remote := &testCluster{&drawn.Cluster{T: t, Dirs: c.Dirs[1:]}}
	summary, err := survey.Inventory(t.Context(), remote.Open())
	c.Must(err)
	c.Dirs = c.Dirs[:1]
	c.Remove(0, "*.log")
	o := Options{Remote: []*inventory.Broker{summary}, From: newCluster(t, "xyz").Dirs}
	if _, err := Read(t.Context(), c.Open(), o); err == nil || !strings.Contains(err.Error(), "has other records") {
		t.Errorf("got %v", err)
	}
	o.From = remote.Dirs
	c.gives(o, "abc")
}

func TestFlippedBitInAnOffset(t *testing.T) {
	for offset := range int64(5) {
		c := newCluster(t, "abc|de")
		c.Edit(0, offset, func(b []byte) { b[7] ^= 32 })
		c.gives(unasked, "abcde")
	}
}

func TestSegmentWithAWrongNameIsNotEmptied(t *testing.T) {
	c := newCluster(t, "ab|cdef|g")
	c.Remove(0, "*2.*index")
	c.Must(os.Rename(c.Files(0, "*2.log")[0], filepath.Join(c.Replica(0), batchtest.FileName(5, ".log"))))
	c.asks(accepting, decision.Displaced)
}

func TestRefilledReplicaGetsTheLogStart(t *testing.T) {
	c := newCluster(t, "ab|cde|f", "ab|cde|f")
	const name, starts = "log-start-offset-checkpoint", "0\n1\nt 0 3\n"
	c.Must(os.WriteFile(filepath.Join(c.Dirs[0], name), []byte(starts), 0o600))
	c.Must(os.RemoveAll(c.Replica(1)))
	c.gives(unasked, "abcdef", "..cdef")
	if got := string(c.Read(filepath.Join(c.Dirs[1], name))); got != starts {
		t.Errorf("deleted records come back: %q", got)
	}
}

// The check doesn't trust the summaries from which the plan was made.
func TestCheckRefusesAResultThatLacksABatch(t *testing.T) {
	c := newCluster(t, "abcd", "abcd")
	c.Zero(0, 1)
	plan, err := Read(t.Context(), c.Open(), unasked)
	c.Must(err)
	p := plan.partitions[0]
	p.Replicas[0].Log.Target.Writes[0].Pieces[1].Source = nil
	changes, err := preparePartition(t.Context(), plan, p, t.TempDir())
	if c.Must(err); len(changes)+len(plan.Steps) > 0 || !strings.Contains(describe(plan), "the result would lack offset 1") {
		t.Errorf("%d changes, %s", len(changes), describe(plan))
	}
}

func TestSegmentGoneFromACompactedPart(t *testing.T) {
	const cleaned = "1.2|34|.5|a"
	hurt := func(other string) *testCluster {
		c := newCluster(t, cleaned, other)
		c.Remove(0, "*03.*")
		return c
	}
	hurt(cleaned).gives(unasked, "1.234.5a")
	hurt("1.23|4.5|a").gives(unasked, "1.234.5a")

	hurt("1x234y5|a").gives(unasked, "1x234y5a")

	c := hurt(cleaned)
	remote := &testCluster{&drawn.Cluster{T: t, Dirs: c.Dirs[1:]}}
	summary, err := survey.Inventory(t.Context(), remote.Open())
	c.Must(err)
	c.Dirs = c.Dirs[:1]
	o := Options{Remote: []*inventory.Broker{summary}}
	c.asks(o, decision.Fetch)
	o.From = remote.Dirs
	c.gives(o, "1.234.5a")
}

func TestGapsOfTheCleanerAreNoLoss(t *testing.T) {
	for name, pictures := range map[string][]string{
		"overwritten": {"1..|.2c|3", "12ab2c|3"},
		"aborted":     {"1..|.2|3", "1AB-2|3"},
	} {
		t.Run(name, func(t *testing.T) {
			newCluster(t, pictures...).gives(unasked, strings.ReplaceAll(pictures[0], "|", ""))
		})
	}
}

func TestGapBeforeALostEndIsNoFlippedBit(t *testing.T) {
	c := newCluster(t, "12.3|4a", "12.3|4a")
	c.Remove(0, "*04.*")
	c.gives(unasked, "12.34a", "12.34a")
}

func TestAcceptedLossOfTheOnlyDirectoryEnds(t *testing.T) {
	for _, before011 := range []bool{false, true} {
		c := newCluster(t, "abc")
		c.AddNeighbor(0)
		c.Must(os.RemoveAll(c.Replica(0)))
		if before011 {
			c.Must(os.Remove(filepath.Join(c.Dirs[0], "log-start-offset-checkpoint")))
		}
		c.asks(unasked, decision.Unseen)
		c.gives(accepting, "")
		if got := c.layout(0); got != "~~~" {
			t.Errorf("the log is %q, which would reuse offsets", got)
		}
	}
}

// Without its marker, the aborted transaction would end with the next commit.
func TestCutEndThatTheOtherCleanerHasRemoved(t *testing.T) {
	c := newCluster(t, ".1|2A-|B+|3", ".12|..B+|3")
	log, marker := c.Files(0, "*02.log")[0], batchtest.Marker(0, 0, 0, 0, false, 0)
	c.Must(os.Truncate(log, int64(len(c.Read(log))-len(marker.Encode()))))
	c.Remove(0, "*.txnindex")
	c.gives(unasked, ".12..B+3")
}

func TestGapsOfTheSourceAreNoNewHoles(t *testing.T) {
	c := newCluster(t, ".1|2a|3b|4", ".12.3b|4")
	c.Zero(0, 3)
	c.gives(unasked, ".12.3b4")
}

// Two transactions are open at one lost offset. Each gets the outcome that the operator
// chose, or nothing changes.
func TestOneOffsetForTwoMarkers(t *testing.T) {
	damaged := func() *testCluster {
		data := func(offset, producer int64, sequence int32, value string) batchtest.Batch {
			return batchtest.NewBatch(offset, 1<<42, batchtest.KV("key", value)).WithProducer(producer, 0, sequence).WithAttributes(batchtest.AttrTransactional)
		}
		commit := func(offset, producer int64) batchtest.Batch {
			return batchtest.Marker(offset, 1<<42, producer, 0, true, 0)
		}
		c, p := newCluster(t), drawn.Partition("")
		for _, b := range []batchtest.Batch{data(0, 1, 0, "A"), data(1, 2, 0, "B"), commit(2, 2), data(3, 1, 1, "C"), data(4, 2, 1, "D"), commit(5, 1), commit(6, 2)} {
			p.Segments[0].Add(b.WithEpoch(0))
		}
		c.Add(p)
		c.Zero(0, 2)
		return c
	}
	ids := []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}, {Partition: "t-0", FirstOffset: 1}}
	for i := range ids {
		c := damaged()
		o := Options{AcceptLoss: accepting.AcceptLoss, Abort: ids[i : i+1]}
		c.asks(o, decision.Transaction)
		o.Commit = ids[1-i : 2-i]
		c.gives(o, "AB-CD++")
		if e, _ := indexfile.ParseTxnEntry(c.Read(c.Files(0, "*.txnindex")[0])); e.FirstOffset != ids[i].FirstOffset {
			t.Errorf("--abort %s has aborted %+v", ids[i], e)
		}
	}
	damaged().gives(Options{AcceptLoss: accepting.AcceptLoss, Commit: ids}, "AB+CD++")
	damaged().asks(Options{AcceptLoss: accepting.AcceptLoss, Abort: ids}, decision.Transaction)
}
