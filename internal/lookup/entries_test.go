package lookup

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichEntriesStayInsideTheirSegment(t *testing.T) {
	p := inMemory(10, logOf(batchAt(10)), []byte{}, []byte{})
	p.add(20, bytes.NewReader(nil), 0, nil, nil)
	l := p.newLookup(t.Context(), Target{}, Options{})
	defer l.close()
	_, err := l.openSegment(&p.Segments[0])
	must(t, err)
	for e, want := range map[indexfile.OffsetEntry]bool{
		{Offset: 10}:                           true,
		{Offset: 19, Position: batchBytes - 1}: true,
		{Offset: 9}:                            false,
		{Offset: 20}:                           false,
		{Offset: 10, Position: -1}:             false,
		{Offset: 10, Position: batchBytes}:     false,
	} {
		if got := l.offsetIndex().inRange(e); got != want {
			t.Errorf("%+v: in range is %v", e, got)
		}
	}
}

func TestEntriesThatASearchReadsMustBeInOrder(t *testing.T) {
	x := index[int64]{key: func(key int64) int64 { return key }}
	for _, c := range []struct {
		read []Read[int64]
		want bool
	}{
		{[]Read[int64]{{0, 10}, {4, 50}, {2, 30}}, true},
		{[]Read[int64]{{0, 10}, {4, 50}, {2, 10}}, false},
		{[]Read[int64]{{0, 10}, {4, 50}, {2, 50}}, false},
		{[]Read[int64]{{4, 50}, {0, 10}}, true},
	} {
		if got := x.inOrder(c.read); got != c.want {
			t.Errorf("the slots and keys %v: in order is %v", c.read, got)
		}
	}
}

func TestAnEntryIsOnlyBlamedIfTheLogIsIntactThere(t *testing.T) {
	zeroed := logOf(batchAt(0), batchAt(1), batchAt(2), batchAt(3))
	clear(zeroed[2*batchBytes:][:batchBytes])
	for _, c := range []struct {
		name    string
		changed files
		want    IndexState
	}{
		{"an intact log", files{"0.index": offsetEntries(2, 3)}, IndexLies},
		{"it leads to damage", files{"0.log": zeroed}, IndexAtDamage},
		{"damage elsewhere", files{"0.log": zeroed, "0.index": offsetEntries(2, 3)}, IndexLies},
		{"the log was cut", files{"0.log": logOf(batchAt(0), batchAt(1))}, IndexAtDamage},
	} {
		_, r := find(t, twoSegments(t, c.changed), Target{Offset: 2}, Options{})
		if got := r.Walks[0].Offset; got.State != c.want || got.File == "" || got.CountsUnused {
			t.Errorf("%s: the search is %+v, want the state %d", c.name, got, c.want)
		}
	}
}

func TestZerosInTheIndexOfARolledSegmentAreReported(t *testing.T) {
	_, r := find(t, twoSegments(t, files{"0.index": offsetEntries(1, 1, 2, 2, 3, 3, 0, 0)}), Target{Offset: 1}, Options{})
	if codesOf(r) != string(finding.IndexPreallocated) {
		t.Errorf("the findings are %q", codesOf(r))
	}
	if search := r.Broker.Walks[0].Offset; search.Entries != 4 || !search.CountsUnused {
		t.Errorf("the broker must search the zeros too: %+v", search)
	}
}

func TestOnlyARolledLogCanHaveBeenEmptied(t *testing.T) {
	entry := timeEntries(30, 3)
	for _, c := range []struct {
		name    string
		changed files
		segment int
		want    bool
	}{
		{"its .timeindex remains", files{"0.log": {}, "0.timeindex": entry}, 0, true},
		{"its .timeindex is empty", files{"0.log": {}, "0.timeindex": {}}, 0, false},
		{"startup rebuilds its indexes", files{"0.log": {}, "0.index": nil}, 0, false},
		{"it has records", nil, 0, false},
		{"it is the newest", files{"4.log": {}}, 1, false},
	} {
		p, _ := find(t, twoSegments(t, c.changed), Target{}, Options{})
		if got := p.wasEmptied(&p.Segments[c.segment]); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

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
