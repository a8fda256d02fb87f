package lookup

import (
	"errors"
	"io"
	"math"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// padded appends the zeros of a preallocated index.
func padded(index []byte) []byte { return append(index, make([]byte, 120)...) }

func TestLookupAndSanityCheckAgreeOnTheLastSlotOfACopy(t *testing.T) {
	for _, c := range []struct {
		name    string
		changed files
		want    string // the broker's answer for the largest time
	}{
		{"intact", nil, "7"},
		{"cut", files{"4.timeindex": timeEntries(50, 1)}, nothing},
		{"zeros in place of entries", files{"4.timeindex": padded(timeEntries(50, 1))}, nothing},
		{"zeros after a wrong entry", files{"4.timeindex": padded(timeEntries(50, 1, 60, 255, 70, 3)), "4.index": offsetEntries(1, 1)}, "7"},
		{"copied while it was active", files{"4.timeindex": padded(timeEntries(50, 1)), "4.index": padded(offsetEntries(1, 1))}, "7"},
	} {
		dir := copied(t, twoSegments(t, c.changed))
		misleads := false
		_, err := sanity.CheckPaths(t.Context(), []string{dir}, sanity.Options{}, func(f *finding.Finding) error {
			misleads = misleads || f.Does(finding.WrongTimeLookups)
			return nil
		})
		must(t, err)
		if misleads != (c.want == nothing) {
			t.Errorf("%s: a check says that lookups go wrong: %t", c.name, misleads)
		}
		_, r := find(t, dir, byTime(70), Options{})
		isExplained := slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Does(finding.WrongTimeLookups) })
		if brokerAnswer(r) != c.want || isExplained != misleads {
			t.Errorf("%s: the broker answers %s, with the findings %q", c.name, brokerAnswer(r), codesOf(r))
		}
		if _, r = find(t, dir, Target{Special: MaxTimestamp}, Options{}); r.BrokerDiffers() != misleads {
			t.Errorf("%s: for the largest timestamp, the broker answers %s", c.name, brokerAnswer(r))
		}
	}
}

func TestWhenTheTimeIndexOfACopyIsCheckedInFull(t *testing.T) {
	short := timeEntries(50, 1)
	for _, c := range []struct {
		name    string
		changed files
		target  int64
		want    bool
	}{
		{"its last slot hides the time", files{"4.timeindex": short}, 70, true},
		{"its last slot is the time", files{"4.timeindex": short}, 50, false},
		{"both indexes are preallocated", files{"4.timeindex": padded(short), "4.index": padded(offsetEntries(1, 1))}, 70, false},
		{"only the time index is", files{"4.timeindex": padded(short)}, 70, true},
		{"neither has an entry yet", files{"4.timeindex": padded(nil), "4.index": padded(nil)}, 70, false},
		{"only the offset index has one", files{"4.timeindex": padded(nil), "4.index": padded(offsetEntries(1, 1))}, 70, true},
		{"it is missing", files{"4.timeindex": nil}, 70, false},
	} {
		p := partitionIn(t, copied(t, twoSegments(t, c.changed)))
		b := brokerSearch{lookup: p.newLookup(t.Context(), byTime(c.target), Options{})}
		considered, err := b.largestTimestamp(&p.Segments[1], math.MaxInt64)
		must(t, err)
		if got := b.timesLookWrong(&considered, c.target); got != c.want {
			t.Errorf("%s: %v, with the findings %q", c.name, got, codesOf(&b.result))
		}
		b.close()
	}
}

func TestTheCheckOfACopyReportsWhatMisleadsABroker(t *testing.T) {
	p := partitionIn(t, copied(t, twoSegments(t, files{"4.timeindex": timeEntries(50, 1)})))
	b := brokerSearch{lookup: p.newLookup(t.Context(), byTime(70), Options{})}
	defer b.close()
	_, err := b.checkCopiedTimes(&Considered{Segment: &p.Segments[1], Timestamp: 70, lastSlotTimestamp: 50}, 70)
	must(t, err)
	if !slices.ContainsFunc(b.result.Findings, func(f finding.Finding) bool { return f.Does(finding.WrongTimeLookups) }) {
		t.Errorf("got the findings %q", codesOf(&b.result))
	}
}

func TestTheAnswerIsUnknownIfTheTimeIndexOfACopyIsUnreadable(t *testing.T) {
	p := inMemory(0, logOf(batchAt(0), batchAt(1)), offsetEntries(1, 1), timeEntries(10, 1))
	p.wrap = func(path string, r io.ReaderAt) io.ReaderAt {
		if filepath.Ext(path) == ".timeindex" {
			return unreadable{}
		}
		return r
	}
	r, err := p.Lookup(t.Context(), byTime(20), Options{})
	must(t, err)
	if r.Broker != nil {
		t.Errorf("got %+v", r.Broker)
	}
}

type unreadable struct{}

func (unreadable) ReadAt([]byte, int64) (int, error) { return 0, errors.New("input/output error") }

func TestStartupRecoversOnlyTheSegmentWithTheFault(t *testing.T) {
	p := listed(t, nil)
	for _, c := range []struct {
		name  string
		place situation.Place
		file  string
		want  indexcheck.Use
	}{
		{"its own index", situation.CleanShutdown, "0.txnindex", indexcheck.Rebuilt},
		{"that of another segment", situation.CleanShutdown, "4.txnindex", indexcheck.Trusted},
		{"a running broker", situation.Running, "0.txnindex", indexcheck.Trusted},
	} {
		p.known.Place.Value = c.place
		f := finding.At(finding.TxnIndexMismatch, fileIn(p.listing.Path, c.file))
		f.Detail.Harms = []finding.Harm{finding.RecoveryAtStartup}
		b := brokerSearch{lookup: p.newLookup(t.Context(), Target{}, Options{})}
		b.report(f)
		if got := b.useOf(&p.Segments[0]); got != c.want {
			t.Errorf("%s: use %d, want %d", c.name, got, c.want)
		}
	}
}

func TestAnEntryForTheFirstBatchIsUsed(t *testing.T) {
	for _, c := range []struct {
		name  string
		index []byte
		want  IndexState
	}{
		{"a true entry", offsetEntries(0, 0, 3, 3), IndexUsed},
		{"two zeros", offsetEntries(0, 0, 0, 0, 3, 3), IndexLies},
		{"a later entry with position 0", offsetEntries(0, 0, 1, 1, 2, 0, 3, 3), IndexLies},
	} {
		_, r := find(t, twoSegments(t, files{"0.index": c.index}), Target{Offset: 2}, Options{})
		if got := r.Walks[0].Offset.State; got != c.want || r.HasError() != (got != IndexUsed) {
			t.Errorf("%s: state %d, with the findings %q", c.name, got, codesOf(r))
		}
	}
}
