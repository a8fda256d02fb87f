package sanity

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichTransactionWasOpenAtOffset10(t *testing.T) {
	for _, c := range []struct {
		name     string
		producer producer
		want     bool
	}{
		{"still open", producer{hasRecords: true, firstOffset: 5, firstKept: 5, lastMarker: -1}, true},
		{"it begins there", producer{hasRecords: true, firstOffset: 10, firstKept: 10, lastMarker: -1}, true},
		{"it begins later", producer{hasRecords: true, firstOffset: 11, firstKept: 11, lastMarker: -1}, false},
		{"the latest batch has ended it", producer{hasRecords: true, firstOffset: -1, firstKept: 5, lastMarker: 11}, true},
		{"it has ended there", producer{hasRecords: true, firstOffset: -1, firstKept: 5, lastMarker: 10}, false},
		{"its records are compacted", producer{firstOffset: 5, firstKept: 5, lastMarker: -1}, false},
		{"its records are below the log start", producer{hasRecords: true, firstOffset: 3, firstKept: -1, lastMarker: -1}, false},
		{"only a snapshot has shown it", producer{hasRecords: true, firstOffset: 4, firstKept: -1, lastMarker: -1}, true},
	} {
		all := producers{byID: map[int64]*producer{0: &c.producer}, logStart: 4}
		if _, got := all.openAt(0, 10); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAGapIsAfterAnOffsetIfItEndsAboveIt(t *testing.T) {
	p := partitionCheck{rangeOfGaps: offsets.Spans{{First: 5, Last: 9}}}
	if !p.hasGapAfter(8) || p.hasGapAfter(9) {
		t.Errorf("the gap 5-9 is after 8: %v, and after 9: %v", p.hasGapAfter(8), p.hasGapAfter(9))
	}
}

func TestAMarkerEndsATransactionOfItsOwnEpochOrThePreviousOne(t *testing.T) {
	for marker, want := range map[int16]bool{3: false, 4: false, 5: true} {
		if got := isOfLater(marker, 3); got != want {
			t.Errorf("a marker of epoch %d after a batch of epoch 3: it is of a later transaction: %v", marker, got)
		}
	}
}

// The log starts at offset 25.
func TestWhatAReplayFromTheLogStartMayKnow(t *testing.T) {
	p := newCheckOf(t, strings.Repeat("p", 25), logStartAt(25))
	for _, c := range []struct {
		name      string
		producer  *producer
		mayForget bool
		beginsAt  []int64
	}{
		{"batches on both sides", &producer{firstOffset: 10, firstKept: 30, lastOffset: 40}, false, []int64{20, 30}},
		{"only earlier batches", &producer{firstOffset: 10, firstKept: -1, lastOffset: 20}, true, []int64{20}},
		{"it begins at the log start", &producer{firstOffset: 25, firstKept: -1, lastOffset: 40}, false, nil},
		{"no transaction", &producer{firstOffset: -1, firstKept: -1, lastOffset: 40}, false, nil},
	} {
		begins := slices.DeleteFunc([]int64{10, 20, 30, 40}, func(offset int64) bool { return !p.replayMayBeginAt(c.producer, offset) })
		if forgets := p.replayMayForget(c.producer); forgets != c.mayForget || !slices.Equal(begins, c.beginsAt) {
			t.Errorf("%s: it may be forgotten: %v; it may begin at %v, want %v", c.name, forgets, begins, c.beginsAt)
		}
	}
	if p.replayMayForget(nil) {
		t.Error("an unknown producer may be forgotten")
	}
}

func TestASnapshotMayHaveProducersThatTheCheckHasDropped(t *testing.T) {
	for _, forgotten := range []bool{false, true} {
		p := checkSetup{}.newCheck()
		p.producers.forgotten = forgotten
		mismatches := false
		p.compareProducer(&statefile.ProducerEntry{ProducerID: 1}, nil, func(int64, string, ...any) { mismatches = true })
		if mismatches == forgotten {
			t.Errorf("some producers were dropped: %v; an unknown one is a mismatch: %v", forgotten, mismatches)
		}
	}
}

// lossAt returns the loss of one offset.
func lossAt(offset int64) evidence.Losses {
	var loss evidence.Missing
	loss.First = offset
	loss.Last = offset
	return evidence.Losses{loss}
}

func TestWhichSnapshotsCoverALoss(t *testing.T) {
	p := checkSetup{}.newCheck()
	p.partitionState.Missing = lossAt(10)
	for name, want := range map[logdir.Name]bool{
		{BaseOffset: 10}:                 false,
		{BaseOffset: 11}:                 true,
		{BaseOffset: 5, RemoteID: "abc"}: true,
	} {
		if got := p.coversLoss(name); got != want {
			t.Errorf("%+v after a loss from offset 10 on: %v", name, got)
		}
	}
}

func TestWhenTheCheckOfAnAbortIsCertain(t *testing.T) {
	for _, c := range []struct {
		name         string
		distrust     distrust
		seeded       bool
		first        int64 // of the transaction, in a log that is read from offset 10 on
		known, needs bool
	}{
		{"everything was read", 0, false, 12, true, false},
		{"a snapshot replaces the earlier logs", startUnread, true, 12, true, false},
		{"the earlier logs are needed", startUnread, false, 12, false, true},
		{"they wouldn't help after damage", startUnread | damaged, true, 12, false, false},
		{"they wouldn't help below the log start", startUnread, true, 3, false, false},
		{"the cleaner may have removed its start", startUnread | compacted, true, 5, false, true},
	} {
		p := newCheckOf(t, "ppppp", logStartAt(5), plainTopic)
		p.firstOffset, p.distrust.partition, p.seededFromSnapshot = 10, c.distrust, c.seeded
		s := newSegmentCheck(p, "", 10, -1)
		s.indexes.txns = new(indexcheck.Txns)
		a := p.producers.expectedAbort(s, &batchSummary{base: 20}, &producer{}, c.first, -1)
		if a.Known != c.known || p.needsEarlierLogs != c.needs || (a.LookBack != nil) != c.distrust.any(compacted) {
			t.Errorf("%s: %+v; the earlier logs are needed: %v", c.name, a, p.needsEarlierLogs)
		}
	}
}

func TestAHighEpochOnlyShowsALaterTransactionIfAMarkerMayBeLost(t *testing.T) {
	for _, c := range []struct {
		name     string
		distrust distrust
		first    int64
		epoch    int16
		want     bool
	}{
		{"after damage", damaged, 12, 2, true},
		{"its own epoch", damaged, 12, 1, false},
		{"an intact log", 0, 12, 2, false},
		{"no transaction is open", damaged, -1, 2, false},
		{"it began in an unread, compacted log", startUnread | compacted, 5, 2, true},
	} {
		p := newCheckOf(t, "p")
		p.firstOffset, p.distrust.partition = 10, c.distrust
		marker := batchSummary{base: 20, producerEpoch: c.epoch}
		if a := p.producers.expectedAbort(newSegmentCheck(p, "", 10, -1), &marker, &producer{}, c.first, -1); a.OfLater != c.want {
			t.Errorf("%s: OfLater is %v", c.name, a.OfLater)
		}
	}
}

func TestLookingBackIgnoresTheRecordsOfAnEarlierEpoch(t *testing.T) {
	s := newSegmentCheck(newCheckOf(t, "pA|-"), "", 2, -1)
	for epoch, want := range map[int16]int64{1: 1, 2: -1} {
		if got := s.lookBack(1, 1, epoch)(); got != want {
			t.Errorf("a marker of epoch %d finds the offset %d, want %d", epoch, got, want)
		}
	}
}

func TestOnlyRaisedEpochsAreKept(t *testing.T) {
	p := newCheckOf(t, "p")
	p.producers.byID = map[int64]*producer{1: {epoch: 0}, 2: {epoch: 1, firstOffset: 0}}
	want := []txnstate.Seen{{ProducerID: 2, Epoch: 1, InTransaction: true}}
	if got := p.raisedEpochs(); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	earlier := &checks.Surveyed{Plan: new(startup.Prediction), RaisedEpochs: []txnstate.Seen{{ProducerID: 9, Epoch: 4}}}
	p.checker.survey.Earlier = map[string]*checks.Surveyed{p.listing.Path: earlier}
	if got := p.raisedEpochs(); !slices.Equal(got, earlier.RaisedEpochs) {
		t.Errorf("after an earlier survey: %+v, want %+v", got, earlier.RaisedEpochs)
	}
}

func TestTooManyProducersAreRemembered(t *testing.T) {
	p := checkSetup{}.newCheck()
	p.distrust.partition = tooManyProducers
	if p.resetProducers(); !p.hitProducerLimit {
		t.Error("the result doesn't say that some producers weren't followed")
	}
}

func TestOnlyDamageInsideALogHidesBatches(t *testing.T) {
	for _, c := range []struct {
		code     finding.Code
		severity finding.Severity
		want     bool
	}{
		{finding.LogGarbage, finding.Error, true},
		{finding.LogGarbage, finding.Warning, false},
		{finding.LogTornTail, finding.Error, false},
		{finding.IndexSize, finding.Error, false},
	} {
		if got := hidesBatches(&finding.Finding{Code: c.code, Severity: c.severity}); got != c.want {
			t.Errorf("%v %s: %v, want %v", c.severity, c.code, got, c.want)
		}
	}
}

func TestWhichBatchesMayMakeABrokersReplayDiffer(t *testing.T) {
	plain := batchSummary{magic: 2, count: 1}
	inTransaction := batchSummary{magic: 2, count: 1, transactional: true}
	for _, c := range []struct {
		name    string
		batches []batchSummary
		want    bool
	}{
		{"plain batches", []batchSummary{plain, plain}, false},
		{"a transaction", []batchSummary{inTransaction, inTransaction}, false},
		{"an emptied plain batch", []batchSummary{{magic: 2}}, false},
		{"an emptied batch of a transaction", []batchSummary{{magic: 2, transactional: true}}, true},
		{"a plain batch inside a transaction", []batchSummary{inTransaction, plain}, true},
		{"such a batch without a producer", []batchSummary{{magic: 2, transactional: true, producerID: -1}}, false},
	} {
		p := newCheckOf(t, "p")
		s := newSegmentCheck(p, "", 0, -1)
		for i, b := range c.batches {
			b.base, b.last = int64(i), int64(i)
			b.baseSequence, b.lastSequence = int32(i), int32(i)
			p.producers.batch(s, &b)
		}
		if p.producers.replayMayDiffer != c.want {
			t.Errorf("%s: %v, want %v", c.name, p.producers.replayMayDiffer, c.want)
		}
	}
}

func TestAnEmptiedMarkerInterruptsATransactionOnce(t *testing.T) {
	p := newCheckOf(t, "p")
	s := newSegmentCheck(p, "", 0, -1)
	p.producers.batch(s, &batchSummary{magic: 2, transactional: true, count: 1})
	for _, offset := range []int64{4, 8} {
		p.producers.batch(s, &batchSummary{magic: 2, transactional: true, control: true, base: offset, last: offset})
	}
	if got := p.producers.get(0).resumed; got != 5 {
		t.Errorf("after emptied markers at 4 and 8 the transaction resumes at %d, want 5", got)
	}
}

func TestOnlyTheOldestOpenTransactionsAreTried(t *testing.T) {
	for emptied, want := range map[int64]int64{15: 15, 16: -1} {
		p := checkSetup{}.newCheck()
		for id := range emptied + 1 {
			v := p.producers.add(id)
			p.producers.begin(v, &batchSummary{base: id}, "")
			if id == emptied {
				v.certain = id
			}
		}
		if got := p.producers.certainlyOpenSince(); got != want {
			t.Errorf("after %d transactions without records: offset %d, want %d", emptied, got, want)
		}
	}
}

func TestASnapshotIsOnlyPastTheEndIfThatIsKnown(t *testing.T) {
	for end, findings := range map[int64]int{1: 1, 2: 0, -1: 0} {
		p := newCheckOf(t, "**", withFile("2.snapshot", batchtest.Snapshot()))
		p.hasReadLogs, p.endOffset, p.uncheckedSnapshots = true, end, p.listing.Snapshots
		if p.reportWrongSnapshots(); len(p.report.findings) != findings {
			t.Errorf("snapshot 2 of a log that ends at %d: %q", end, described(p))
		}
	}
}

func TestASnapshotIsOnlyComparedWithTheLogBeforeIt(t *testing.T) {
	unknownProducer := withFile("2.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 9, LastOffset: -1, CurrentTxnFirstOffset: -1}))
	for _, c := range []struct {
		name        string
		first, last int64 // the offsets that were read
		wrongOffset bool
		compared    bool
	}{
		{"up to the snapshot", 0, 1, false, true},
		{"from the snapshot on", 2, 1, false, false},
		{"no batch", 0, -1, false, false},
		{"a misplaced batch", 0, 1, true, false},
	} {
		p := newCheckOf(t, "**", unknownProducer, plainTopic)
		p.hasReadLogs, p.firstOffset, p.lastOffset = true, c.first, c.last
		p.producers.sawWrongOffsets = c.wrongOffset
		if p.snapshot(&p.listing.Snapshots[0]); (p.wrongSnapshots != nil) != c.compared {
			t.Errorf("%s: compared is %v", c.name, !c.compared)
		}
	}
}

func TestSinceWhenATransactionIsCertainlyOpen(t *testing.T) {
	const never = -1
	wrongCount := altered(1, func(b *batchtest.Batch) { b.Count = new(int32(2)) })
	afterGarbage := func(s *scene) { exchanged(1, append(make(batchtest.Raw, 30), batchtest.OneRecord(1)...))(s) }
	for _, c := range []struct {
		name    string
		drawing string
		steps   []step
		want    int64
	}{
		{"since its first batch", "AA", nil, 0},
		{"it has ended", "A+", nil, never},
		{"since the batch after a gap", "A.A", nil, 2},
		{"a plain batch after a gap shows nothing", "A.*", nil, never},
		{"damage may hide a marker", "Ap", []step{afterGarbage}, never},
		{"the offsets of its batch are wrong", "pA", []step{movedTo(1, 0)}, never},
		{"the content of its batch is wrong", "pA", []step{wrongCount}, never},
	} {
		p := newCheckOf(t, c.drawing, c.steps...)
		p.segments()
		ofProducer, ofAny := p.producers.certainlyOpenAt(p.producers.get(1)), p.producers.certainlyOpenSince()
		if ofProducer != c.want || ofAny != c.want {
			t.Errorf("%s: %d for the producer and %d for any, want %d", c.name, ofProducer, ofAny, c.want)
		}
	}
}

// A snapshot says that the transaction begins at offset 0, which has a plain record if its segment is present.
func TestLookingBackIntoASegmentThatWasNotCopied(t *testing.T) {
	for _, c := range []struct {
		name       string
		steps      []step
		distrust   distrust
		gaps       offsets.Spans
		hasRecords bool
	}{
		{name: "no sign of compaction", steps: []step{expiredHead, copied}, hasRecords: true},
		{name: "a compacted topic", steps: []step{expiredHead, copied, compactedTopic}},
		{name: "a compacted batch", steps: []step{expiredHead, copied}, distrust: compacted},
		{name: "a gap", steps: []step{expiredHead, copied}, gaps: offsets.Between(3, 4)},
		{name: "it was copied", steps: []step{copied}},
		{name: "a broker has deleted it", steps: []step{expiredHead}},
	} {
		p := newCheckOf(t, "pp|-", c.steps...)
		p.distrust.partition = c.distrust
		p.rangeOfGaps = c.gaps
		if got := newSegmentCheck(p, "", 2, -1).lookBack(0, 1, 0)() == 0; got != c.hasRecords {
			t.Errorf("%s: the records count as present: %v", c.name, got)
		}
	}
}
