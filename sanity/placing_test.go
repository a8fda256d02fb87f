package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestAMisplacedBatchOnlyTakesRoomIfItsOffsetsAreNew(t *testing.T) {
	for last, want := range map[int64]int64{10: 10, 50: 11} {
		s := segmentCheck{partition: checkSetup{}.newCheck()}
		cur := batchSummary{base: last, last: last, reached: 10, verdict: new(logcheck.Verdict)}
		s.placeRoughly(&cur)
		if tookRoom := s.partition.rangeOfGaps != nil; cur.last != want || tookRoom != (last > 10) {
			t.Errorf("offset %d after offset 10 is placed at %d, with the gaps %v", last, cur.last, s.partition.rangeOfGaps)
		}
	}
}

func TestANegativeOffsetDeltaLeavesOneOffset(t *testing.T) {
	var summary batchSummary
	summary.set(&recordbatch.Batch{Magic: 2, Offset: 10, LastOffsetDelta: -3, Count: 1}, new(batchcheck.Result))
	if summary.base != 10 || summary.last != 10 {
		t.Errorf("the offsets are %d to %d, want 10 to 10", summary.base, summary.last)
	}
}

func TestADecodedWrapperBeginsAtItsFirstMessage(t *testing.T) {
	var summary batchSummary
	wrapper := recordbatch.Batch{Magic: 1, Offset: 4, Attributes: recordbatch.Attributes(recordbatch.CodecGzip)}
	if summary.set(&wrapper, &batchcheck.Result{First: 0}); summary.base != 0 || summary.undecodedWrapper {
		t.Errorf("a wrapper with the offsets 0 to 4 gives %+v", summary)
	}
}

// The log has been read up to offset 4, and the segment begins at offset 10.
func TestWhichGapsMayHideTheEndOfATransaction(t *testing.T) {
	for _, c := range []struct {
		name              string
		lastOffset        int64
		batch             batchSummary
		isGap, mayHaveEnd bool
	}{
		{"between segments", 4, batchSummary{base: 10}, true, true},
		{"at the start of the segment", 9, batchSummary{base: 12}, true, false},
		{"before a placeholder", 4, batchSummary{base: 10, placeholder: true}, true, false},
		{"before an undecoded wrapper", 4, batchSummary{base: 10, undecodedWrapper: true}, false, false},
	} {
		p := newCheckOf(t, "p")
		p.lastOffset = c.lastOffset
		newSegmentCheck(p, "", 10, -1).gap(&c.batch)
		if (p.gaps != nil) != c.isGap || (p.segmentGaps != nil) != c.mayHaveEnd {
			t.Errorf("%s: %d gaps, and those between segments are at %v", c.name, len(p.gaps), p.segmentGaps)
		}
	}
}

func TestGapsOfOneKindInOneLogShareAFinding(t *testing.T) {
	p := newCheckOf(t, "p")
	s := newSegmentCheck(p, "", 10, -1)
	for _, c := range []struct{ offset, pending int64 }{{10, 1}, {15, 1}, {9, 2}} {
		s.addGap(finding.Finding{Code: finding.OffsetGap, Offset: c.offset, LastOffset: c.offset}, new(batchSummary))
		if int64(len(p.gaps)) != c.pending {
			t.Errorf("after a gap at %d in segment 10, %d findings are pending, want %d", c.offset, len(p.gaps), c.pending)
		}
	}
}

func TestSequencesOnlyShowJumpsInAnUncompactedLogOfBatches(t *testing.T) {
	for _, c := range []struct {
		name     string
		distrust distrust
		legacy   bool
		want     bool
	}{
		{"plain", 0, false, true},
		{"compacted", compacted, false, false},
		{"with old messages", 0, true, false},
	} {
		p := partitionCheck{sawLegacy: c.legacy, distrust: trust{partition: c.distrust}}
		p.gaps = []pendingGap{{code: finding.SequenceGap, finding: finding.Finding{File: "0.log"}}}
		if got := p.sequenceJumps()["0.log"]; got != c.want {
			t.Errorf("%s: the jump counts: %v", c.name, got)
		}
	}
}

func TestAMapIsOnlyKeptIfItIsFinalAndComplete(t *testing.T) {
	for _, c := range []struct {
		name  string
		depth Depth
		steps []step
		kept  bool
	}{
		{"headers of batches", Headers, nil, true},
		{"decoded messages", Records, []step{asV1}, true},
		{"headers of messages", Headers, []step{asV1}, false},
		{"a running broker", Records, []step{running}, false},
	} {
		p := newCheckOf(t, "pp", c.steps...)
		p.checker.options.Depth = c.depth
		if p.logs(p.listing.Segments); (len(p.maps) == 1) != c.kept {
			t.Errorf("%s: %d maps are kept", c.name, len(p.maps))
		}
	}
}

func TestHowManyFirstBatchesShowWhetherALogNeedsATimeIndex(t *testing.T) {
	at := func(offset, timestamp int64) step {
		return exchanged(offset, batchtest.NewBatch(offset, timestamp, batchtest.Record{}))
	}
	v0 := func(offset int64) step { return exchanged(offset, batchtest.V0(offset, nil, nil)) }
	for _, c := range []struct {
		name  string
		steps []step
		want  int64
	}{
		{"up to the first timestamp", []step{at(0, -1), at(1, 0), lacking(".timeindex")}, 2},
		{"only the .index is missing", []step{at(0, -1), lacking(".index")}, 1},
		{"from before time indexes", []step{v0(0), v0(1), lacking(".timeindex")}, 1},
	} {
		s, p := openPartition(t, "ppp", c.steps...)
		if _, first := newScreener(t.Context(), s, p, situation.Of(p)).segment(0); first.Batches != c.want {
			t.Errorf("%s: %d batches are read, want %d", c.name, first.Batches, c.want)
		}
	}
}

func TestAGapAboveTheCleanedPartIsOnlyReportedWithinItsSegment(t *testing.T) {
	p := checkSetup{}.newCheck()
	p.distrust.partition = compacted
	p.known.CleanedTo = situation.Fact[int64]{Value: 10, Source: situation.CheckpointLine}
	for last, want := range map[int64]bool{9: false, 10: true} {
		if _, got := p.uncleanedPart(pendingGap{base: 10, first: offsets.Span{First: 5, Last: last}}); got != want {
			t.Errorf("the gap 5-%d before a batch of segment 10: reported is %v", last, got)
		}
	}
}

func TestEmptySegmentsAtTheStartCountAsAGap(t *testing.T) {
	for first, want := range map[int64]bool{5: true, 10: false} {
		p := newCheckOf(t, "p")
		p.hasReadLogs, p.firstOffset = true, first
		if newSegmentCheck(p, "", 10, -1).gap(&batchSummary{base: 10}); (p.rangeOfGaps != nil) != want {
			t.Errorf("the first log begins at %d, and the first batch at 10: the gaps are %v", first, p.rangeOfGaps)
		}
	}
}
