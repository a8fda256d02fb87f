package facts

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// replicaWith returns the checked replica of a crashed broker.
func replicaWith(t *testing.T, segments ...*batchtest.Segment) *Replica {
	t.Helper()
	return replicaOn(t, 0, segments...)
}

func replicaOn(t *testing.T, node int, segments ...*batchtest.Segment) *Replica {
	t.Helper()
	return readScene(t, writeLogDir(t, node, segments...)).Replica
}

func TestHowFarASearchReadsBack(t *testing.T) {
	// Each of the 100 batches has 10 kB, and its offset as its timestamp.
	logWith := func(attributes int16) *Replica {
		segment := batchtest.NewSegment(1)
		for offset := int64(1); offset <= 100; offset++ {
			batch := batchtest.NewBatch(offset, offset, batchtest.KV("k", strings.Repeat("v", 10_000)))
			segment.Add(batch.WithProducer(1, 0, int32(offset)).WithAttributes(attributes))
		}
		segment.Add(batchtest.NewBatch(101, 101, batchtest.KV("k", "v")))
		return replicaWith(t, segment)
	}
	plain, transactional := logWith(0), logWith(batchtest.AttrTransactional)
	for name, c := range map[string]struct {
		replica    *Replica
		logs       int
		since      int64
		begins     offsets.Span
		isTooShort bool
	}{
		"the first tail suffices":        {transactional, 1, 99, offsets.Span{First: 90, Last: 98}, false},
		"the second one does":            {transactional, 1, 80, offsets.Span{First: 40, Last: 60}, false},
		"the whole log doesn't":          {transactional, 1, 0, offsets.Span{First: 1, Last: 1}, false},
		"many logs share the limit":      {transactional, 4096, 0, offsets.Span{First: 70, Last: 80}, true},
		"one log without transactions":   {plain, 1, 0, offsets.Span{First: 1, Last: 1}, false},
		"many logs without transactions": {plain, 4096, 0, offsets.Span{First: 90, Last: 98}, false},
	} {
		tail := tailSearch{logs: c.logs, suffices: reachesBack(c.since)}.read(t.Context(), c.replica)
		if !c.begins.Has(tail.firstTime) || tail.isTooShort != c.isTooShort {
			t.Errorf("%s: it begins at %d, and is too short: %t", name, tail.firstTime, tail.isTooShort)
		}
	}
}

func TestASearchCanIgnoreItsLimitForAnOldTransaction(t *testing.T) {
	segment := batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.KV("k", "v")).WithProducer(1, 0, 0).WithAttributes(batchtest.AttrTransactional))
	for offset := int64(1); offset <= 100; offset++ {
		segment.Add(batchtest.NewBatch(offset, 1, batchtest.KV("k", strings.Repeat("v", 10_000))))
	}
	r := replicaWith(t, segment)
	for _, needsAllOpen := range []bool{false, true} {
		search := tailSearch{logs: 4096, suffices: (*logTail).hasAllOpen, needsAllOpen: needsAllOpen}
		if found := search.read(t.Context(), r).hasAllOpen(); found != needsAllOpen {
			t.Errorf("the transaction is found: %t, but needed: %t", found, needsAllOpen)
		}
	}
}

func TestDamageMayHideAMarkerFromATail(t *testing.T) {
	record := batchtest.KV("k", "v")
	for following := range int64(2) {
		segment := batchtest.NewSegment(0,
			batchtest.NewBatch(0, 1, record).WithProducer(1, 0, 0).WithAttributes(batchtest.AttrTransactional),
			batchtest.NewBatch(1, 1, record))
		segment.Data[len(segment.Data)-2] ^= 1
		for i := range following {
			segment.Add(batchtest.NewBatch(2+i, 1, record))
		}
		if tail := (tailSearch{logs: 1}).read(t.Context(), replicaWith(t, segment)); len(tail.open) > 0 {
			t.Errorf("with %d batches after the damage, the transaction is open", following)
		}
	}
}

func TestWhatATailShowsOfThePreviousMarker(t *testing.T) {
	type result struct {
		open              int
		isKnown, suffices bool
	}
	expect := rule(t, func(s *scene) result {
		tail := tailSearch{logs: 1}.readFrom(t.Context(), s.Replica, 0)
		return result{len(tail.open), tail.previousMarker(&transactionPart{producerID: 1}) != txnstate.UnknownTime, tail.hasPreviousMarkers()}
	})
	expect("it has the marker", result{1, true, true}, drawn(". A + A"))
	expect("there has never been one", result{1, true, false}, drawn("p A"))
	expect("it may be in a gap", result{1, false, false}, drawn(". p A"))
	expect("an emptied batch opens nothing", result{0, true, false}, drawn("(A)"))
	expect("the end is unread", result{0, true, false}, drawn("A"), func(s *scene) { s.State.EndOffset++ })
	expect("a crash has taken it", result{1, true, false}, drawn("A"), lostEnd, func(s *scene) { s.State.EndOffset++ })
}

func TestWhenTheMarkerOfAnEarlierTransactionMayBeGone(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		return tailSearch{logs: 1}.readFrom(t.Context(), s.Replica, 0).unfinished(true)[0].lookup.MarkerMayBeGone
	})
	expect("no offset is missing since the last one", false, drawn(". A + A"))
	expect("compaction may have removed it", true, drawn("A + . A"))
	expect("it may have been in a deleted topic", true, drawn("p A"))
}

func TestASearchKeepsOnlyTheWantedParts(t *testing.T) {
	search := tailSearch{logs: 1, keeps: func(part *transactionPart) bool { return part.committed }}
	expect := rule(t, func(s *scene) int { return len(search.readFrom(t.Context(), s.Replica, 0).ended) })
	expect("a commit and an abort", 1, drawn("A + A -"))
	expect("an emptied marker", 0, drawn("A (+)"))
}

func TestTheTimesOfATailWithoutMarkers(t *testing.T) {
	tail := &logTail{replica: &Replica{}, firstTime: sceneTime, lastTime: sceneTime + 5}
	if got := tail.endTime(sceneTime); got != tail.lastTime {
		t.Errorf("it ends at %d", got)
	}
	if reachesBack(sceneTime)(tail) || !reachesBack(sceneTime+1)(tail) {
		t.Error("it must begin before a time, because earlier batches may have the same one")
	}
}

// buried draws a log with 1 MB of plain batches at the slash.
func buried(picture string) step {
	segment := batchtest.NewSegment(0)
	for _, batch := range notation.Parse(strings.Replace(picture, "/", strings.Repeat(" p ", 50), 1)).Batches() {
		segment.Add(batch.Build(sceneTime, batchtest.Record{Value: make([]byte, 20_000)}))
	}
	return withSegments(segment)
}

// amongManyLogs leaves a search 512 KiB for each log. The other logs count as having the same open transactions.
func amongManyLogs(s *scene) {
	empty := replicaWith(s.t)
	empty.Prediction = s.Prediction
	s.LogDir.unchosen = slices.Repeat([]*Replica{empty}, 2048)
}

func TestAShortenedSearchForOutcomesIsNamed(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		s.report.Unfinished(t.Context(), s.Replica)
		return slices.Contains(s.report.Skipped, SkippedOutcomes)
	})
	expect("everything is read", false, buried("A /"))
	expect("the transaction is out of reach", true, buried("A /"), amongManyLogs)
	expect("a witness may be", true, drawn("A"), peer(1, buried("/ A -")), peer(2), amongManyLogs)
	expect("a witness is found", false, buried("/ A"), peer(1, drawn("A +")), amongManyLogs)

	expect = rule(t, func(s *scene) bool {
		s.report.committedAfter(t.Context(), s.LogDir.knownReplicas(), 0)
		return slices.Contains(s.report.Skipped, SkippedOutcomes)
	}, buried("/ A +"))
	expect("all commits are read", false)
	expect("some are out of reach", true, amongManyLogs)
}

func TestWhichTornLogHasTransactions(t *testing.T) {
	torn := all(has(finding.LogTornTail), func(s *scene) { s.report.classifyEnd(s.Replica) })
	rolled := withSegments(batchtest.NewSegment(0, batchtest.Marker(0, sceneTime, 1, 0, true, 0)), segmentAt(1, sceneTime))
	expect := rule(t, func(s *scene) int { return len(s.report.cutTransactionalTails(t.Context(), s.report.Partitions())) })
	expect("in its newest segment", 1, drawn("A +"), torn)
	expect("in an older one", 1, rolled, torn, coordinator())
	expect("nothing suggests looking there", 0, rolled, torn)
}
