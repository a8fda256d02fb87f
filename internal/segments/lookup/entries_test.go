package lookup

import (
	"bytes"
	"io"
	"maps"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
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

func TestOnlyAnIndexThatExistsHasACheck(t *testing.T) {
	for _, c := range []struct {
		changed        files
		offsets, times bool
	}{
		{files{"0.index": nil}, false, true},
		{files{"0.timeindex": nil}, true, false},
	} {
		p := listed(t, c.changed)
		l := p.newLookup(t.Context(), byTime(10), Options{})
		_, err := l.openSegment(&p.Segments[0])
		must(t, err)
		offsets, times := l.checkOf(indexfile.Offset), l.checkOf(indexfile.Time)
		if (offsets != nil) != c.offsets || (times != nil) != c.times || l.logWasCut() {
			t.Errorf("without %v: the checks are %T and %T; the log was cut: %v", slices.Collect(maps.Keys(c.changed)), offsets, times, l.logWasCut())
		}
		if !c.offsets && l.rejectEntry(indexfile.Offset, 0) != IndexLies {
			t.Error("an entry that can't be checked is blamed on the log")
		}
		l.close()
	}
}

func TestAnUnusedEntryPastACutLogIsNotReported(t *testing.T) {
	p := listed(t, files{"4.log": logOf(batchAt(4), batchAt(5))})
	l := p.newLookup(t.Context(), Target{Offset: 5}, Options{})
	defer l.close()
	must(t, l.run())
	if l.result.Findings != nil || l.result.Found == nil {
		t.Errorf("the log's search reports %q", codesOf(&l.result))
	}
}

func TestAnIndexThatIsTooLargeHasAWrongSize(t *testing.T) {
	for cause, want := range map[error]finding.Code{indexfile.ErrTooLarge: finding.IndexSize, io.ErrNoProgress: finding.IOError} {
		var l lookup
		x := offsetIndex{kind: indexfile.Offset, file: new(logdir.Entry)}
		if x.reportUnreadable(&l, cause); codesOf(&l.result) != string(want) {
			t.Errorf("%v is reported as %q, want %s", cause, codesOf(&l.result), want)
		}
	}
}
