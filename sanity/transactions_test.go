package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func emptied(offset int64) step { return altered(offset, func(b *batchtest.Batch) { b.Records = nil }) }

func producerEpoch(offset int64, epoch int16) step {
	return written(offset, func(b *batchtest.Batch) { b.ProducerEpoch = epoch })
}

func sequence(offset int64, first int32) step {
	return written(offset, func(b *batchtest.Batch) { b.BaseSequence = first })
}

// abortEntry writes a .txnindex with one entry of producer 1.
func abortEntry(name string, first, last, stable int64) step {
	return withFile(name, batchtest.AppendTxnIndex(nil, zoo.Aborted(1, first, last, stable)))
}

func TestSequences(t *testing.T) {
	expect(t, "a gap", "**", "sequence-gap", sequence(1, 5))
	expect(t, "repeated", "**", "sequence-repeated", sequence(1, 0))
	expect(t, "both", "***", "sequence-gap|sequence-repeated", sequence(1, 5))
	expect(t, "a new epoch", "**", "!sequence-", sequence(1, 0), producerEpoch(1, 1))
	expect(t, "a batch without a sequence", "***", "!sequence-", sequence(1, -1))
	expect(t, "damage explains the gap", "***", "!sequence-", corrupted(1))
	expect(t, "producer 0", "A", "transaction-open", written(0, func(b *batchtest.Batch) { b.ProducerID = 0 }))
}

func TestAbortNeedsAnEntry(t *testing.T) {
	const missing = "txnindex-entry-missing"
	noIndex := lacking(".txnindex")
	expect(t, "missing", "AA-", "error "+missing+" 0.txnindex [0-2]", noIndex)
	expect(t, "emptied", "A-", "!"+missing, emptied(0), noIndex)
	expect(t, "partly emptied", "AA-", missing, emptied(1), noIndex)
	expect(t, "below the log start", "A-", "!"+missing, noIndex, logStartAt(1))
	expect(t, "partly below the log start", "AAA-", missing+" 0.txnindex [1-3]", noIndex, logStartAt(1))
	expect(t, "the marker bumps the epoch", "A-", missing, producerEpoch(1, 1), noIndex, compactedTopic)
	expect(t, "a much later epoch, without a gap", "A-", missing, producerEpoch(1, 2), noIndex)
	expect(t, "a much later epoch, compacted without a gap", "A-", missing, producerEpoch(1, 2), noIndex, compactedTopic)
	expect(t, "a much later epoch, after a gap", "A.p-", "!"+missing, producerEpoch(3, 2), noIndex)
	expect(t, "recovery rebuilds the index", "A-|p", "info "+missing, noIndex, recoveryPoint(1))
	expect(t, "also in the newest segment", "A-", "info "+missing, noIndex, recoveryPoint(2))
	expect(t, "the segment was flushed", "A-|p", "error "+missing, noIndex, recoveryPoint(2))
	expect(t, "a clean shutdown", "A-", "error "+missing, noIndex, recoveryPoint(0), cleanShutdown)
}

func TestAbortThatBeganInAnUnreadSegment(t *testing.T) {
	const missing = "txnindex-entry-missing"
	only := func(s *scene) {
		withFile("1.txnindex", nil)(s)
		naming("1.txnindex")(s)
	}
	other := func(change func(*batchtest.Batch)) step { return altered(0, change) }
	expect(t, "its record is there", "A|-", missing, only)
	expect(t, "removed", "A|-", "!"+missing, dropped(0), only)
	expect(t, "removed without compaction", "A|-", missing, dropped(0), only, plainTopic)
	expect(t, "emptied", "A|-", "!"+missing, emptied(0), only)
	expect(t, "below the log start", "A|-", "!"+missing, only, logStartAt(1))
	expect(t, "another producer's record", "A|-", "!"+missing, other(func(b *batchtest.Batch) { b.ProducerID = 2 }), only)
	expect(t, "a plain record", "A|-", "!"+missing, other(func(b *batchtest.Batch) { b.Attributes = 0 }), only)
	expect(t, "a marker", "A|-", "!"+missing, exchanged(0, batchtest.Marker(0, zoo.At, 1, 0, true, 0)), only)
	expect(t, "a much later epoch", "A|-", missing, producerEpoch(1, 2), only)
	expect(t, "a much later epoch after a gap", "Ap|-", "!"+missing, dropped(1), producerEpoch(2, 2), withFile("2.txnindex", nil), naming("2.txnindex"))
	expect(t, "no snapshot", "A|-", missing, lacking("1.snapshot"), only)
}

func TestStableOffsetOfAnAbort(t *testing.T) {
	const wrong = "txnindex-mismatch"
	expect(t, "held back by another producer", "B'A-", noAlarm)
	expect(t, "it ignores that producer", "B'A-", wrong, abortEntry("0.txnindex", 1, 2, 3))
	expect(t, "that producer is below the log start", "B'A-", "!"+wrong, abortEntry("0.txnindex", 1, 2, 3), logStartAt(1))
	expect(t, "too low", "A-", wrong, abortEntry("0.txnindex", 0, 1, 0))
	expect(t, "a snapshot shows the expired head", "p|A-", wrong, expiredHead, abortEntry("1.txnindex", 1, 2, 0))
	expect(t, "that head may have had a ghost", "p|A-", "!"+wrong, expiredHead, compactedTopic, abortEntry("1.txnindex", 1, 2, 0))
	expect(t, "nothing shows it", "B'|A-", "!"+wrong, expiredHead, lacking("1.snapshot"))
	expect(t, "the log shows one without a snapshot", "p|B'A-", wrong, expiredHead, lacking("1.snapshot"), abortEntry("1.txnindex", 2, 3, 4))
	expect(t, "the snapshot has a finished producer", "*|B'-'", noAlarm+"|!transaction-open", expiredHead, logStartAt(1))
	expect(t, "damage after the snapshot", "p|B'A-", "!"+wrong, corrupted(1), expiredHead)
	expect(t, "a gap hides that producer", "pB'A-", "!"+wrong, dropped(1))
	expect(t, "the marker ended a compacted segment", "A-|p", "!"+wrong, dropped(1), withConfig("log.cleanup.policy=compact"), naming("0.txnindex"))
}

func TestProducersAreKeptApart(t *testing.T) {
	expect(t, "ids that share a cache slot", "**p", "!sequence-", written(2, func(b *batchtest.Batch) { *b = b.WithProducer(65, 0, 7) }))
	expect(t, "consecutive sequences", "***", "!sequence-")
	expect(t, "a falling epoch", "**", "producer-epoch-decreased", producerEpoch(0, 1))
	expect(t, "known only from a marker", "+*", "producer-epoch-decreased", producerEpoch(0, 1))
	expect(t, "an abort without records", "A+-", noAlarm, compactedTopic, logStartAt(1))
	expect(t, "in a compacted log with all its segments", "A+-", noAlarm, compactedTopic)
}

func TestBoundariesOfProducerState(t *testing.T) {
	expect(t, "a transaction from offset 0 ends", "A+", "!transaction-open")
	expect(t, "a batch without a producer", "A", "!transaction-open", written(0, func(b *batchtest.Batch) { b.ProducerID = -1 }))
	expect(t, "the largest sequence gap", "**", "sequence-gap", sequence(1, 1<<30))
	expect(t, "an open transaction needs no prediction", "A", "small-0: plan=false", fully)
}

func TestOnlyIdleProducersAreForgotten(t *testing.T) {
	var p producers
	p.add(0)
	for id := int64(1); id <= mostProducers; id++ {
		p.begin(p.add(id), &batchSummary{base: id}, "")
	}
	if p.get(0) != nil || p.add(0) != nil || p.earliestOpen() != 1 {
		t.Errorf("%d producers; the earliest transaction begins at %d", len(p.byID), p.earliestOpen())
	}
}

func TestALateEntryMustBeForItsMarker(t *testing.T) {
	s, p := openPartition(t, "A-")
	c, index := newIndexCheck(t.Context(), s, p, situation.Of(p), Options{}), p.Segments[0].TxnIndex.Path
	if !c.txnIndexHas(index, 1) || c.txnIndexHas(index, 3) {
		t.Error("only the marker at offset 1 has an entry")
	}
}

func TestASurveyAsksTheModelAboutAPurgedOpenTransaction(t *testing.T) {
	for logStart, skipsModel := range map[int64]bool{0: true, 1: false} {
		p := newCheckOf(t, "Ap", logStartAt(logStart))
		p.checker.surveying = true
		p.endOffset = 2
		p.partitionState = new(evidence.PartitionState)
		p.producers.begin(p.producers.add(1), &batchSummary{base: 0}, "")
		if got := p.recoversUnchanged(p.startupOptions()); got != skipsModel {
			t.Errorf("with the log start %d, the model is skipped: %t", logStart, got)
		}
	}
}
