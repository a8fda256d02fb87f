package txnstart_test

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/check/txnstart"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func draw(drawing string) *batchtest.Partition {
	segments := notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch { return b.Build(1000, b.Record()) })
	return &batchtest.Partition{Topic: "t", Segments: segments, Files: map[string][]byte{}}
}

// finder writes a partition without the logs at some base offsets. Of the witnesses, it keeps those with the given
// suffixes or names.
func finder(t *testing.T, p *batchtest.Partition, lost []int64, witnesses ...string) *txnstart.Finder {
	return txnstart.New(t.Context(), write(t, p, lost, witnesses...))
}

// write returns the listing that finder searches.
func write(t *testing.T, p *batchtest.Partition, lost []int64, witnesses ...string) *logdir.Partition {
	for name := range p.Build() {
		isLost := slices.ContainsFunc(lost, func(base int64) bool { return strings.HasPrefix(name, batchtest.FileName(base, "")) })
		isWitness := slices.Contains(witnesses, filepath.Ext(name)) || slices.Contains(witnesses, name)
		if isLost || filepath.Ext(name) != ".log" && !isWitness {
			p.Files[name] = nil
		}
	}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	listing, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	return listing
}

func snapshotAt(offset int64) string { return batchtest.FileName(offset, ".snapshot") }

func describe(s txnstart.Start, err error) string {
	if err != nil {
		return err.Error()
	}
	said := fmt.Sprint(s.Offset)
	if s.Witnessed {
		said += " witnessed"
	}
	if s.Earlier != nil {
		said += fmt.Sprintf(" without %d-%d", s.Earlier.First, s.Earlier.Last)
	}
	if s.Earlier != nil && s.Resumes != math.MaxInt64 {
		said += fmt.Sprintf(" resumes at %d", s.Resumes)
	}
	return said
}

// In each drawing, a replay sees the transaction of producer 1 begin at offset 0.
func TestWhereATransactionBegins(t *testing.T) {
	second := []int64{2}
	for _, c := range []struct {
		name, drawing string
		lost          []int64
		at            int64
		witness, want string
	}{
		{"in the same segment", "AA-", nil, 2, "", "0"},
		{"no gap", "AA|aa|A-", nil, 5, "", "0"},
		{"a gap inside a segment", "AA|.a|A-", nil, 5, "", "0"},
		{"a gap at the end of a segment", "AA|a.|A-", nil, 5, "", "3 without 0-1 resumes at 4"},
		{"a lost segment", "AA|+a|A-", second, 5, "", "3 without 0-1 resumes at 4"},
		{"no record after the gap", "AA|+A|a-", second, 5, "", "3 without 0-1"},
		{"no marker", "AA|+a|aa", second, 6, "", "3 without 0-1"},
		{"a commit hides nothing", "AA|-a|A+", second, 4, "", "0"},
		{"only emptied batches before the gap", "(A)(A)|+a|A-", second, 5, "", "0"},
		{"an emptied batch, and then a record", "(A)A|+a|A-", second, 5, "", "3 without 1-1 resumes at 4"},
		{"two gaps", "AA|+a|Aa|+a|A-", []int64{2, 6}, 9, "", "7 without 0-4 resumes at 8"},
		{"the second gap is later", "AA|+a|Aa|+a|A-", []int64{2, 6}, 5, "", "3 without 0-1 resumes at 4"},
		{"an empty log after the gap", "AA|+a|", second, 4, "", "3 without 0-1"},
		{"a record outside the transaction", "A*|+a|A-", second, 5, "", "3 without 0-0 resumes at 4"},
		{"records in two segments before the gap", "AA|Aa|+a|A-", []int64{4}, 7, "", "5 without 0-2 resumes at 6"},
		{"records before the first log too", "AA|Aa|+a|A-", []int64{0, 4}, 7, "", "5 without 0-2 resumes at 6"},
		{"records only before the first log", "AA|aa|+a|A-", []int64{0, 4}, 7, "", "5 without 0-1 resumes at 6"},
		{"only the next marker counts", "AA|+a|A-|A+", second, 5, "", "3 without 0-1 resumes at 4"},

		{"a snapshot confirms the replay", "AA|aa|A-", second, 5, ".snapshot", "0 witnessed"},
		{"a snapshot has a later start", "AA|+A|A-", second, 5, ".snapshot", "3 witnessed without 0-1 resumes at 4"},
		{"a snapshot shows the end", "AA|+a|A-", second, 5, ".snapshot", "3 without 0-1 resumes at 4"},
		{"a snapshot shows the end before a commit", "AA|-a|A+", second, 4, ".snapshot", "3 without 0-1 resumes at 4"},
		{"only a later snapshot is left", "AA|aa|aa|A-", []int64{2}, 7, ".snapshot", "0 witnessed"},
		{"only an earlier snapshot is left", "AA|aa|aa|A-", second, 7, snapshotAt(4), "0 witnessed"},
		{"a snapshot directly before the marker", "AA|+A|A|-", second, 5, snapshotAt(5), "3 witnessed without 0-1 resumes at 4"},
		{"a snapshot after the marker shows nothing", "AA|aa|A+|a", second, 4, snapshotAt(6), "0"},

		{"the index confirms the replay", "AA|aa|A-", second, 5, ".txnindex", "0 witnessed"},
		{"the index of a later segment does", "AA|aa|aa|A-", second, 4, ".txnindex", "0 witnessed"},
		{"the marker begins a segment", "AA|aa|A|-", second, 5, ".txnindex", "0 witnessed"},
		{"no witness is needed within a segment", "AA-", nil, 2, ".txnindex", "0"},
		{"another abort shows that it was open", "AA|aa|A'-'|aa", second, 8, ".txnindex", "0 witnessed"},
		{"an abort before the gap doesn't", "AA'-'|+|aa", []int64{3}, 6, ".txnindex", "3 without 0-0"},
		{"the index begins in the gap", "AA|+A|A-", second, 5, ".txnindex", "3 witnessed without 0-1 resumes at 4"},
		{"the index begins after the gap", "AA|+a|A-", second, 5, ".txnindex", "4 witnessed without 0-1 resumes at 4"},
		{"the index spans the second gap", "AA|+a|Aa|aa|A-", []int64{2, 6}, 9, ".txnindex", "4 witnessed without 0-1 resumes at 4"},
	} {
		if got := describe(finder(t, draw(c.drawing), c.lost, c.witness).Of(1, 0, c.at)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestTheReplaySeesALaterStart(t *testing.T) {
	for _, c := range []struct {
		name, drawing   string
		lost, first, at int64
		witness, want   string
	}{
		{"after an earlier transaction in its segment", "A+A|+a|A-", 3, 2, 6, "", "4 without 2-2 resumes at 5"},
		{"in the gap, after an earlier transaction", "AA|+A|A-", 2, 3, 5, "", "3"},
		{"after a batch that compaction has removed", "A|A|aa|aa|A-", 2, 1, 7, snapshotAt(4), "1 witnessed"},
	} {
		f := finder(t, draw(c.drawing), []int64{c.lost}, c.witness)
		if got := describe(f.Of(1, c.first, c.at)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// In each drawing, the offsets 2 and 3 are lost, and the transaction isn't known to have begun by offset 4.
func TestWhatIsKnownAboutAnInterruptedTransaction(t *testing.T) {
	const noAbort = -1
	for _, c := range []struct {
		name, drawing, witness string
		guessed                bool
		abortMarker            int64
	}{
		{"no witness", "AA|+a|A-", "", true, 5},
		{"no marker", "AA|+a|Aa", "", true, noAbort},
		{"a snapshot shows the end", "AA|+a|A-", ".snapshot", false, 5},
		{"a commit follows", "AA|-a|A+", ".snapshot", false, noAbort},
		{"the index begins at the offset", "AA|+a|A-", ".txnindex", false, 5},
		{"the index begins after the offset", "AA|+a|aA-", ".txnindex", false, 6},
	} {
		got, err := finder(t, draw(c.drawing), []int64{2}, c.witness).Of(1, 0, 4)
		beginsWithGap := got.Offset == 3 && !got.Witnessed && got.Gap == offsets.Span{First: 2, Last: 3}
		if err != nil || !beginsWithGap || got.Guessed != c.guessed || got.AbortMarker != c.abortMarker {
			t.Errorf("%s: got %+v, %v", c.name, got, err)
		}
	}
}

func TestAWitnessThatContradictsTheLogIsIgnored(t *testing.T) {
	for _, first := range []int64{1, 5, 6} { // before the gap, after a certain record, and at the marker
		p := draw("AA|+a|AA-")
		entry := batchtest.AbortedTxn{ProducerID: 1, FirstOffset: first, LastOffset: 6, LastStableOffset: 7}
		p.Files[batchtest.FileName(4, ".txnindex")] = batchtest.AppendTxnIndex(nil, entry)
		if got, want := describe(finder(t, p, []int64{2}, ".txnindex").Of(1, 0, 6)), "3 without 0-1 resumes at 4"; got != want {
			t.Errorf("an entry from %d: got %q, want %q", first, got, want)
		}
	}
}

func TestARepairHasReplacedTheMarkersOfItsGap(t *testing.T) {
	p := draw("AA|a.|.-")
	p.Files[batchtest.FileName(4, ".log")] = slices.Concat(logcheck.EmptyPlaceholder(4, 0, 1000), p.Segments[2].Data)
	if got := describe(finder(t, p, nil).Of(1, 0, 5)); got != "0" {
		t.Errorf("got %q", got)
	}
}
