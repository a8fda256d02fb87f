package lookup

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOnlyTheDataOfATransactionIsTransactional(t *testing.T) {
	data := batchAt(1).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional)
	for offset, want := range []bool{false, true, false} {
		r := lookupInLog(t, Target{Offset: int64(offset)}, batchAt(0), data, batchtest.Marker(2, 20, 7, 0, true, 0))
		if r.Found.Transactional != want {
			t.Errorf("offset %d: Transactional is %v", offset, r.Found.Transactional)
		}
	}
}

func TestAFindingIsReportedOncePerPlace(t *testing.T) {
	var l lookup
	for _, slot := range []int64{1, 2, 1} {
		l.report(finding.Finding{Code: finding.IndexOffsetMismatch, Slot: slot})
	}
	if got := len(l.result.Findings); got != 2 {
		t.Errorf("the slots 1, 2 and 1 give %d findings, want 2", got)
	}
}

func TestWhenTheCheckOfASegmentExplainsAnEarlierFinding(t *testing.T) {
	const noticed, checked = "what the search says", "what the check says"
	harms := []finding.Harm{finding.RecordsSkipped}
	for _, c := range []struct {
		name                string
		earlierHarms, harms []finding.Harm
		position            int64
		severity            finding.Severity
		want                string
	}{
		{"the same fault", nil, nil, 8, finding.Error, checked},
		{"another position", nil, nil, 16, finding.Error, noticed},
		{"another severity", nil, nil, 8, finding.Warning, noticed},
		{"the harms of another fault", nil, harms, 16, finding.Error, checked},
		{"it has harms already", harms, nil, 8, finding.Error, noticed},
	} {
		earlier := finding.Finding{Code: finding.IndexOffsetMismatch, Position: 8, Severity: finding.Error, Broker: noticed}
		earlier.Detail.Harms = c.earlierHarms
		later := finding.Finding{Code: earlier.Code, Position: c.position, Severity: c.severity, Broker: checked}
		later.Detail.Harms = c.harms
		var l lookup
		l.report(earlier)
		l.reportChecked(later)
		got := l.result.Findings[0]
		keepsHarms := got.Does(finding.RecordsSkipped) == (c.earlierHarms != nil || c.harms != nil)
		if got.Broker != c.want || !keepsHarms {
			t.Errorf("%s: got %q with the harms %v", c.name, got.Broker, got.Detail.Harms)
		}
	}
}

func TestOnlyVerifyChecksIndexes(t *testing.T) {
	for _, verify := range []bool{false, true} {
		var options store.Options
		Options{Verify: verify}.Configure(&options)
		if checked := options.Scope.Indexes == store.IndexesChecked; checked != verify {
			t.Errorf("Verify is %v, and the scope %+v", verify, options.Scope)
		}
	}
}

func TestLastOffsetOfADamagedBatch(t *testing.T) {
	batch := &recordbatch.Batch{Magic: 2, Offset: 10, LastOffsetDelta: 5}
	limited := finding.Finding{LastOffset: -1}
	limited.Detail.ContinueOffset = new(int64)
	for _, c := range []struct {
		name    string
		finding finding.Finding
		want    int64
	}{
		{"the next batch limits it", finding.Finding{LastOffset: 0}, 0},
		{"nothing limits it", finding.Finding{LastOffset: -1}, 15},
		{"its neighbours leave it no offset", limited, -1},
	} {
		step := logcheck.Step{Batch: batch, Finding: &c.finding}
		step.Damaged = true
		if got := lastOffsetOf(&step); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestAWrongChecksumExplainsUndecodableRecords(t *testing.T) {
	b := batchAt(0)
	b.RawRecords = []byte{1}
	b.CRC = new(uint32(1))
	if r := lookupInLog(t, Target{}, b); codesOf(r) != string(finding.BatchCRCMismatch) {
		t.Errorf("the findings are %q", codesOf(r))
	}
}

func TestAFindingDirectlyAfterTheLastOneIsCounted(t *testing.T) {
	var l lookup
	s := segmentAt(0)
	for n := range int64(finding.MostOfCode + 1) {
		l.report(damageAt(s, 10*n, 10*n+10))
	}
	if got := l.result.Findings; len(got) != finding.MostOfCode || got[len(got)-1].Count() != 2 {
		t.Errorf("%d findings, the last of which counts %d", len(got), got[len(got)-1].Count())
	}
}

func TestAnInterruptEndsALongScan(t *testing.T) {
	var batches []batchtest.Entry
	for offset := range int64(2048) {
		batches = append(batches, batchAt(offset))
	}
	p := inMemory(0, logOf(batches...), nil, nil)
	ctx, interrupt := context.WithCancel(t.Context())
	l := p.newLookup(ctx, Target{}, Options{})
	defer l.close()
	_, err := l.openSegment(&p.Segments[0])
	must(t, err)
	err = l.scanHeaders(0, func(*logcheck.Step) (bool, error) {
		interrupt()
		return true, nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the scan ends with %v", err)
	}
}

func TestAnOffsetBeforeTheFirstLogIsBeforeTheStart(t *testing.T) {
	p := inMemory(4, logOf(batchAt(4)), nil, nil)
	p.LogStart = 0
	if r, err := p.Lookup(t.Context(), Target{Offset: 3}, Options{}); err != nil || r.Why != BeforeStart {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestHowAResultIsComparedAndNamed(t *testing.T) {
	record, batch := &Found{HasRecord: true, Offset: 7, BatchPosition: 70}, &Found{BatchPosition: 70}
	if same(record, nil) || same(nil, record) || same(record, batch) {
		t.Error("a record equals nothing, or its undecodable batch")
	}
	if !strings.Contains(record.where(), "offset 7") || strings.Contains(batch.where(), "offset") {
		t.Errorf("a record is %q, and an undecodable batch %q", record.where(), batch.where())
	}
}
