package merge

import (
	"math"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/verdicttest"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
)

func TestWhichSegmentGetsAHole(t *testing.T) {
	for name, c := range map[string]struct {
		picture string
		options Options
		want    string
	}{
		"a placeholder fits at its last offset": {picture: "a?|aa", options: Options{PlaceholdersFrom: 1}, want: "0:a?"},
		"placeholders begin after it":           {picture: "a?|aa", options: Options{PlaceholdersFrom: 2}, want: "0:a 1:?aa -2"},
		"it is between two batches":             {picture: "a?a|a", options: Options{PlaceholdersFrom: math.MaxInt64}, want: "0:a?a"},
		"no batch of a tiered log can date it":  {picture: "??|??", options: Options{MayBeTiered: true}, want: "0:???? -2"},
	} {
		if got := writes(repairs(verdicttest.Draw(c.picture), verdict.Given{LeaderEpoch: -1}, c.options)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnEmptyActiveSegmentKeepsItsNameIfNoPlaceholderMarksTheLoss(t *testing.T) {
	for picture, want := range map[string]string{
		"a?": "0:a 2:?",
		"??": "2:?? -0",
	} {
		copies := verdicttest.Draw(picture)
		copies[0].Segments = append(copies[0].Segments, inventory.Segment{Base: 2, End: 2})
		if got := writes(repairs(copies, verdict.Given{LeaderEpoch: -1}, Options{PlaceholdersFrom: 2})); got != want {
			t.Errorf("%s: got %q, want %q", picture, got, want)
		}
	}
}

func TestOnlyGapsThatCompactionExplainsStayBetweenFiles(t *testing.T) {
	for name, c := range map[string]struct {
		picture       string
		cleanerOffset int64
		joined        bool
		want          string
	}{
		"the replica's own gap":                {picture: "a..|aa", want: ""},
		"a joined log":                         {picture: "a..|aa", cleanerOffset: 2, joined: true, want: "1:aa -3"},
		"the cleaner has passed the gap":       {picture: "a..|aa", cleanerOffset: 3, joined: true, want: ""},
		"a segment without batches in the gap": {picture: "a.|.|aa", joined: true, want: "1:aa -2 -3"},
		"a newest segment without batches":     {picture: "a..|.", joined: true, want: ""},
		"retention has deleted the beginning":  {picture: "~~aa", joined: true, want: ""},
	} {
		copies := verdicttest.Draw(c.picture)
		f := draft{Target: *repairs(copies, verdict.Given{LeaderEpoch: -1}, Options{}), m: new(merger), joined: c.joined}
		f.BaseCopy.CleanerOffset = c.cleanerOffset
		f.enclose()
		if got := writes(&f.Target); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAPieceFromALessCompactedCopyLeavesNoLaterGapBetweenFiles(t *testing.T) {
	copies := verdicttest.Draw("a..|aa", "aaaaa")
	f := draft{Target: *repairs(copies, verdict.Given{LeaderEpoch: -1}, Options{}), m: new(merger)}
	f.BaseCopy.CleanerOffset = 3
	f.Pieces[0].Source = copies[1]
	f.enclose()
	if got, want := writes(&f.Target), "1:aa -3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASegmentOnlyBeginsEarlierIfItsIndexesCanStoreItsOffsets(t *testing.T) {
	for offset, wantBase := range map[int64]int64{
		math.MaxInt32 - 1: 0,
		math.MaxInt32 + 1: math.MaxInt32 + 1,
	} {
		b := boundaries{written: make(map[int64]bool)}
		s := Segment{Base: offset, Pieces: []Piece{{First: offset, Last: offset}}}
		if got := b.extendBack(s, 0).Base; got != wantBase {
			t.Errorf("the segment with offset %d begins at %d, want %d", offset, got, wantBase)
		}
	}
}

func TestASegmentThatNeedsNoRepairKeepsItsHole(t *testing.T) {
	f := draft{Target: *repairs(verdicttest.Draw("a|a|a"), verdict.Given{LeaderEpoch: -1}, Options{}), m: new(merger)}
	f.Pieces[1].Source = nil // an earlier repair has given this offset up
	f.enclose()
	if got := writes(&f.Target); got != "" {
		t.Errorf("it writes %q", got)
	}
}
