package rebuild_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichMissingIndexesAreDamaged(t *testing.T) {
	for _, c := range []struct {
		name    string
		log     string
		crashed bool
		removed string
		want    string
	}{
		{"indexes with entries", "aa|aa", false, "*00.*index", "0.index 0.timeindex"},
		{"a log that is too short for an entry", "a|aa", false, "*00.index", "0.index"},
		{"an empty log", "aa|", false, "*02.*index", ""},
		{"aborted transactions", "A-|a", false, "*.txnindex", "0.txnindex"},
		{"aborted transactions after a crash", "A-", true, "*.txnindex", "0.txnindex"},
		{"no offset index after a crash", "a", true, "*.index", "0.index"},
		{"one append and a clean shutdown", "a", false, "*.timeindex", "0.timeindex"},
		{"one append in a closed segment", "a|a", true, "*00.timeindex", "0.timeindex"},
	} {
		b := draw(t, c.log)
		b.remove(c.removed)
		if c.crashed {
			b.crash()
		}
		if got := filesThat(b.mustRebuild(rebuild.Options{}), areDamaged); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// A broker creates the time index only at the second append.
func TestNewSegmentNeedsNoTimeIndexAfterACrash(t *testing.T) {
	b := draw(t, "a")
	b.crash()
	b.remove("*.timeindex")
	b.write(b.file(0, ".index"), make([]byte, 800))
	if got := filesThat(b.mustRebuild(rebuild.Options{}), areDamaged); got != "" {
		t.Errorf("got %q", got)
	}
}

// A copy of a log has no broker whose history could explain a missing index.
func TestLogThatWasCopiedAloneNeedsBothIndexes(t *testing.T) {
	b := draw(t, "aa")
	log := filepath.Join(t.TempDir(), batchtest.FileName(0, ".log"))
	b.write(log, read(t, b.file(0, ".log")))
	if got := filesThat(b.mustRebuild(rebuild.Options{}, log), areDamaged); got != "0.index 0.timeindex" {
		t.Errorf("got %q", got)
	}
}

func TestLogWithoutTimestampsNeedsNoTimeIndex(t *testing.T) {
	old := batchtest.NewSegment(0, batchtest.V0(0, nil, []byte("v")))
	b := brokerWith(t, true, &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{old}})
	b.remove("*.timeindex")
	plans := b.mustRebuild(rebuild.Options{Kinds: []indexfile.Kind{indexfile.Time}})
	if filesThat(plans, arePlanned) != "0.timeindex" || filesThat(plans, areDamaged) != "" {
		t.Errorf("got %+v", plans[0].Files)
	}
}

func TestEachWrongIndexIsFoundOnce(t *testing.T) {
	for _, suffix := range []string{".index", ".timeindex", ".txnindex"} {
		b := draw(t, "A-a")
		b.crash()
		b.write(b.file(0, suffix), read(t, b.file(0, suffix))[:5])
		plans := b.mustRebuild(rebuild.Options{})
		if got := filesThat(plans, areDamaged); got != "0"+suffix || len(plans[0].Findings) == 0 {
			t.Errorf("%s: %q is damaged: %v", suffix, got, plans[0].Findings)
		}
		seen := map[string]bool{}
		for _, f := range plans[0].Findings {
			if seen[f.Message] {
				t.Errorf("%s: reported twice: %s", suffix, f.Message)
			}
			seen[f.Message] = true
		}
	}
}

func TestTimeIndexIsCheckedWithoutAnOffsetIndex(t *testing.T) {
	b := draw(t, "aaa")
	b.remove("*.index")
	b.spoil(b.file(0, ".timeindex"))
	if got := filesThat(b.mustRebuild(rebuild.Options{}), areDamaged); got != "0.index 0.timeindex" {
		t.Errorf("got %q", got)
	}
}

// An entry for a committed transaction hides its records from read_committed consumers.
func TestTransactionIndexWithoutAnAbortIsEmptied(t *testing.T) {
	b := draw(t, "A+")
	entry := batchtest.AbortedTxn{ProducerID: 1, LastOffset: 1, LastStableOffset: 2}
	b.write(b.file(0, ".txnindex"), batchtest.AppendTxnIndex(nil, entry))
	b.mustRebuild(rebuild.Options{OnlyDamaged: true, InPlace: true})
	if got := read(t, b.file(0, ".txnindex")); len(got) > 0 {
		t.Errorf("got %x", got)
	}
}

func TestSparseIndexIsMarkedIfTheNewOneHasMoreEntries(t *testing.T) {
	for _, c := range []struct {
		name, value, want string
	}{
		{"100 kB without an entry", largeValue, "0.index"},
		{"a few bytes without an entry", "v", ""},
	} {
		b := drawWithValue(t, "aaaaaaaaaa", c.value)
		times := read(t, b.file(0, ".timeindex"))
		b.write(b.file(0, ".timeindex"), times[len(times)-indexfile.TimeEntrySize:])
		b.write(b.file(0, ".index"), nil)
		isSparse := func(x rebuild.Index) bool { return x.Sparse }
		plans := b.mustRebuild(rebuild.Options{})
		if got := filesThat(plans, isSparse); got != c.want || filesThat(plans, areDamaged) != "" {
			t.Errorf("%s: got %+v", c.name, plans[0].Files)
		}

		o := defaults()
		o.Interval = 1 << 20
		b.write(b.file(0, ".timeindex"), times)
		if got := filesThat(mustRun(t, b.root+"/t-0", o), isSparse); got != "" {
			t.Errorf("%s: %s is marked, although the new index is empty too", c.name, got)
		}
	}
}

// A broker doesn't start if the active index is larger than segment.index.bytes.
func TestActiveIndexMustFitTheMaximumSize(t *testing.T) {
	const size = 9 * indexfile.OffsetEntrySize
	for _, c := range []struct {
		name         string
		maxIndexSize int
		want         string
	}{
		{"exactly the maximum", size, ""},
		{"one byte more", size - 1, "0.index"},
	} {
		o := rebuild.Options{Interval: 4096, MaxIndexSize: c.maxIndexSize, Kinds: []indexfile.Kind{indexfile.Offset}}
		if got := filesThat(draw(t, "aaaaaaaaaa").mustRebuild(o), areDamaged); got != c.want {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}

func TestOldIndexThatShowsLostRecordsIsNoted(t *testing.T) {
	for _, c := range []struct {
		name      string
		damaged   bool
		wantNotes int
	}{
		{"the log ends between two batches, so that its offsets get reused too", false, 2},
		{"the log also has damage, which has its own report", true, 0},
	} {
		b := draw(t, "aaaaaa")
		b.must(os.Truncate(b.file(0, ".log"), b.partition.Segments[0].Layout.Batches[3].Position))
		if c.damaged {
			b.breakChecksum(0)
		}
		if notes := notesOf(b.mustRebuild(rebuild.Options{Prefix: true})); len(notes) != c.wantNotes {
			t.Errorf("%s: got %q", c.name, notes)
		}
	}
}

func TestLostRecordsAreReportedForAnUndamagedLog(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(broker)
		want   bool
	}{
		{"the old indexes point past the end of the log", func(broker) {}, true},
		{"the log also has damage, which has its own report", func(b broker) {
			b.breakChecksum(0)
			b.spoil(b.file(0, ".index"))
		}, false},
		{"the old indexes are valid but denser", func(b broker) {
			b.mustRebuild(rebuild.Options{InPlace: true, Interval: 1})
		}, true},
	} {
		// In every case the recovery point proves that the last three records are lost.
		b := draw(t, "aaaaaa")
		b.must(os.Truncate(b.file(0, ".log"), b.partition.Segments[0].Layout.Batches[3].Position))
		c.change(b)
		if lost := b.mustRebuild(rebuild.Options{Prefix: true, Interval: 4096})[0].Lost; (len(lost) > 0) != c.want {
			t.Errorf("%s: got %v", c.name, lost)
		}
	}
}

func TestAnAbortPastTheLogIsEnoughToReportLostRecords(t *testing.T) {
	b := draw(t, "A-A-|aa")
	b.cutBefore(0, 2)
	b.remove("*00.index", "*00.timeindex")
	if lost := b.mustRebuild(rebuild.Options{OnlyDamaged: true})[0].Lost; len(lost) != 1 || lost[0].Offset != 2 {
		t.Errorf("got %v", lost)
	}
}

func TestOnlyDamagedRefusesADamagedLogOnlyIfAnIndexIsNeeded(t *testing.T) {
	for _, c := range []struct {
		name, segment string
		change        func(broker)
		want          error
	}{
		{"valid indexes", "aaa", func(broker) {}, nil},
		{"valid indexes with a transaction", "A-a", func(broker) {}, nil},
		{"no offset index", "aaa", func(b broker) { b.remove("*.index") }, rebuild.ErrDamaged},
		{"no time index", "aaa", func(b broker) { b.remove("*.timeindex") }, rebuild.ErrDamaged},
		{"no time index, and no intact batch for it", "a", func(b broker) { b.remove("*.timeindex") }, nil},
		{"no transaction index", "A-a", func(b broker) { b.remove("*.txnindex") }, rebuild.ErrDamaged},
		{"a wrong index", "aaa", func(b broker) { b.spoil(b.file(0, ".index")) }, rebuild.ErrDamaged},
	} {
		b := draw(t, c.segment)
		b.breakChecksum(0)
		c.change(b)
		plan := b.plans(rebuild.Options{OnlyDamaged: true})[0]
		if !errors.Is(plan.Err, c.want) || plan.Spared != (c.want == nil) {
			t.Errorf("%s: spared: %t, error: %v", c.name, plan.Spared, plan.Err)
		}
	}
}

func TestOnlyDamagedReportsTheSameDamageAsAFullRebuild(t *testing.T) {
	for segment := range 2 {
		b := draw(t, "aaa|aaa")
		log := b.file(segment, ".log")
		intact := read(t, log)
		for at := 1; at < len(intact); at += 7 {
			flipped := slices.Clone(intact)
			flipped[at] ^= 0x40
			for _, data := range [][]byte{flipped, intact[:at], slices.Concat(intact, make([]byte, at))} {
				b.write(log, data)
				want := b.plans(rebuild.Options{})[segment].Err
				got := b.plans(rebuild.Options{OnlyDamaged: true})[segment]
				reported := got.Spared || errors.Is(got.Err, rebuild.ErrDamaged)
				if reported != errors.Is(want, rebuild.ErrDamaged) {
					t.Errorf("segment %d, byte %d: spared: %t, error: %v, want %v", segment, at, got.Spared, got.Err, want)
				}
			}
		}
	}
}

func TestOnlyDamagedAcceptsValidIndexesThatCannotBeRebuilt(t *testing.T) {
	afterDamage := draw(t, "Aa|A+|")
	afterDamage.breakChecksum(0)
	afterDamage.remove("*.snapshot")
	for _, c := range []struct {
		broker  broker
		options rebuild.Options
		refusal error
	}{
		{draw(t, "a|aaaaaaa|"), rebuild.Options{MaxIndexSize: 36}, rebuild.ErrFull},
		{afterDamage, rebuild.Options{}, rebuild.ErrUnknownTransactions},
	} {
		if err := c.broker.plans(c.options)[1].Err; !errors.Is(err, c.refusal) {
			t.Errorf("got %v, want %v", err, c.refusal)
		}
		c.options.OnlyDamaged = true
		if plan := c.broker.plans(c.options)[1]; plan.Err != nil || plan.Spared {
			t.Errorf("%v: with OnlyDamaged, got %+v", c.refusal, plan)
		}
	}
}

func TestOnlyDamagedReportsAMissingIndexThatWouldBeFull(t *testing.T) {
	for _, missing := range []string{"*.index", "*.timeindex"} {
		b := draw(t, "aaaaaaa|")
		b.remove(missing)
		if err := b.plans(rebuild.Options{OnlyDamaged: true, MaxIndexSize: 36})[0].Err; !errors.Is(err, rebuild.ErrFull) {
			t.Errorf("without %s: got %v", missing, err)
		}
	}
}

func TestAMissingTimeIndexIsReportedUnderAnyTinyLimit(t *testing.T) {
	b := draw(t, "aaaaaaa|")
	b.remove("*.timeindex")
	for limit := 1; limit <= 36; limit++ {
		if b.plans(rebuild.Options{OnlyDamaged: true, MaxIndexSize: limit})[0].Err == nil {
			t.Errorf("no error with %d bytes", limit)
		}
	}
	onlyOffsets := rebuild.Options{OnlyDamaged: true, MaxIndexSize: 36, Kinds: []indexfile.Kind{indexfile.Offset}}
	if err := b.plans(onlyOffsets)[0].Err; err != nil {
		t.Errorf("the time index wasn't asked for, but got %v", err)
	}
}

func TestUnknownTransactionsDoNotPreventATimeIndex(t *testing.T) {
	afterDamage := draw(t, "Aa|A+|")
	afterDamage.breakChecksum(0)
	afterDamage.remove("*.snapshot")
	afterDamage.remove("*.timeindex")
	if err := afterDamage.plans(rebuild.Options{OnlyDamaged: true})[1].Err; err != nil {
		t.Error(err)
	}
}

func TestTailOfACrashStaysInThePlan(t *testing.T) {
	b := draw(t, "aaa")
	b.crash()
	b.appendTo(b.file(0, ".log"), make([]byte, 100))
	if plan := b.mustRebuild(rebuild.Options{OnlyDamaged: true})[0]; plan.Damage == nil || !plan.Damage.Tail || plan.Damage.InUse {
		t.Errorf("got %+v", plan)
	}
}

// After a clean shutdown, a broker takes the zeros for entries. After a crash, it rebuilds the file.
func TestZerosCountTowardsTheMaximumSizeOnlyAfterACleanShutdown(t *testing.T) {
	for crashed, want := range map[bool]string{false: "0.index", true: ""} {
		b := draw(t, "aaa")
		b.appendTo(b.file(0, ".index"), make([]byte, 800))
		if crashed {
			b.crash()
		}
		if got := filesThat(b.mustRebuild(rebuild.Options{MaxIndexSize: 400}), areDamaged); got != want {
			t.Errorf("crashed %t: got %q", crashed, got)
		}
	}
}

// Kafka 0.10.0 wrote timestamps but no time index, which later releases need for lookups by time.
func TestOldLogWithTimestampsGetsATimeIndex(t *testing.T) {
	old := batchtest.NewSegment(0, batchtest.V1(0, 10, nil, []byte("v")))
	b := brokerWith(t, true, &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{old}})
	b.remove("*.timeindex")
	copied := filepath.Join(t.TempDir(), "t-0")
	b.must(os.CopyFS(copied, os.DirFS(filepath.Join(b.root, "t-0"))))
	for _, path := range []string{b.root, copied} {
		if got := filesThat(b.mustRebuild(rebuild.Options{}, path), areDamaged); got != "0.timeindex" {
			t.Errorf("%s: got %q", path, got)
		}
	}
}
