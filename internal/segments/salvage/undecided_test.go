package salvage

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
)

func TestWhenAnOutcomeMustBeChosen(t *testing.T) {
	const log = "a b C -! d e F +"
	for name, c := range map[string]struct {
		cut      *offsets.Span
		logStart int64
		asks     bool
	}{
		"the whole log":                   {asks: true},
		"the transaction is deleted":      {logStart: 3},
		"only earlier records are":        {logStart: 2, asks: true},
		"a cut before it":                 {cut: &offsets.Span{First: 0, Last: 1}},
		"a cut that needs its marker":     {cut: &offsets.Span{First: 0, Last: 2}, asks: true},
		"a cut that begins after its end": {cut: &offsets.Span{First: 4, Last: 7}},
	} {
		dir := replicaOf(t, log, ".txnindex")
		deleteBelow(t, dir, c.logStart)
		r := salvage(t, call{Paths: []string{dir}, Request: Request{Options: Options{Range: c.cut}}})
		if (r.asked != nil) != c.asks {
			t.Errorf("%s: asked: %v", name, r.asked)
		}
	}
}

func TestTheQuestionComesBeforeAnyPartitionIsWritten(t *testing.T) {
	for name, c := range map[string]struct {
		log       string
		gone      []string
		hasOutput bool
	}{
		"the first batch shows transactions": {"A -! B +", []string{".txnindex", ".snapshot"}, false},
		"a snapshot shows them":              {"x A -! B + | y", []string{".txnindex"}, false},
		"nothing shows them":                 {"x A -! B +", []string{".txnindex", ".snapshot"}, true},
	} {
		plain := filepath.Join(t.TempDir(), "plain-0")
		if err := os.Rename(replicaOf(t, "abc"), plain); err != nil {
			t.Fatal(err)
		}
		both := call{Paths: []string{plain, replicaOf(t, c.log, c.gone...)}, Request: Request{OutDir: filepath.Join(t.TempDir(), "out")}}
		undecided, ok := errors.AsType[*UndecidedError](both.run(t.Context(), nil, new(result).tell))
		if !ok || !slices.Equal(undecided.Partitions, []string{"t-0"}) || undecided.HasOutput != c.hasOutput {
			t.Fatalf("%s: got %+v", name, undecided)
		}
		if _, err := os.Stat(both.Request.OutDir); (err == nil) != c.hasOutput {
			t.Errorf("%s: the output directory: %v", name, err)
		}

		both.Request.Undecided, both.Request.Resume = Commit, undecided.HasOutput
		if err := both.run(t.Context(), nil, new(result).tell); err != nil {
			t.Errorf("%s: the advised command fails: %v", name, err)
		}
	}
}

func TestNothingIsReportedOfAPartitionThatIsNotSaved(t *testing.T) {
	for _, log := range []string{"A -! B +", "A B' -'! + C' +'", "a b! c D -! E + | f"} {
		c := call{Paths: []string{replicaOf(t, log, ".txnindex")}, Request: Request{OutDir: filepath.Join(t.TempDir(), "out")}}
		err := c.run(t.Context(), nil, func(e Event) error {
			t.Errorf("%s: reported %+v", log, e)
			return nil
		})
		if _, asked := errors.AsType[*UndecidedError](err); !asked {
			t.Errorf("%s: %v", log, err)
		}
	}
}

func TestCommittedRecordsOfUnknownOutcomeAreAFailure(t *testing.T) {
	dir := replicaOf(t, "a B c d e -! F +", ".txnindex")
	for name, c := range map[string]struct {
		query   Query
		unknown int64
		exit    int
	}{
		"with such a record":  {Query{Last: 1, Committed: true}, 1, 1},
		"before it":           {Query{Last: 0, Committed: true}, 0, 0},
		"without --committed": {Query{Last: 1}, 0, 0},
	} {
		var r result
		var f failures
		c.query.Visit = func(*Found) error { return nil }
		err := Records(t.Context(), storetest.Open(t, dir), Request{Tell: r.tell}, c.query, &f)
		if err = errors.Join(err, f.err); err != nil {
			t.Fatal(err)
		}
		if exit := r.summaries[0].Outcome.ExitCode(); f.unknownOutcomes != c.unknown || exit != c.exit {
			t.Errorf("%s: %d records of unknown outcome, exit code %d", name, f.unknownOutcomes, exit)
		}
	}
}
