package statusview

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
)

func lossIn(partition string, records int) status.ProblemObject {
	return status.ProblemObject{
		Partition: &partition, Path: "data/" + partition, Code: finding.BatchCRCMismatch, Severity: "error",
		Records: jsonvalue.Offset(records), Action: advice.ToSave, Why: "repair it, keeping only the intact records",
	}
}

func badIndexIn(partition string) status.ProblemObject {
	return status.ProblemObject{
		Partition: &partition, Path: "data/" + partition, Code: finding.IndexSize, Severity: "error",
		Records: 500, Bytes: -1, Action: advice.ToRebuildIndex, Why: "rebuild the index",
	}
}

func TestIdenticalRowsAreMergedAndLossesComeFirst(t *testing.T) {
	wrongRelease := status.ProblemObject{Path: "data", Code: finding.ReleaseMismatch, Severity: "error", Why: "upgrade", IsNamed: true}
	problems := []status.ProblemObject{
		wrongRelease, wrongRelease, badIndexIn("a-0"), badIndexIn("a-1"), badIndexIn("a-2"), lossIn("b-0", 7), lossIn("b-1", 5),
	}
	want := []string{
		"  where     problem                at stake          what to do",
		"  data      release-mismatch (2×)  -                 upgrade",
		"  b-0       batch-crc-mismatch     7 records         repair it, keeping only the",
		"                                                     intact records",
		"  b-1       batch-crc-mismatch     5 records         as above",
		"  3 places  index-size             lookups may fail  rebuild the index",
		"    (a-0, a-1, a-2)",
	}
	table := newProblemTable(problems, 80, Options{})
	if diff := cmp.Diff(want, table.lines(len(table.rows))); diff != "" {
		t.Error(diff)
	}
	if rest := table.lines(2); rest[len(rest)-1] != "  and 4 more (b-1, a-0, a-1, a-2)" {
		t.Errorf("got %q", rest)
	}
	if rows := newProblemTable(problems, 80, Options{All: true}).rows; len(rows) != 6 {
		t.Errorf("--all has %d rows", len(rows))
	}
}

func TestTheTableBeginsWithTheNamedProblemAndThenTheLosses(t *testing.T) {
	problems := []status.ProblemObject{badIndexIn("a-0"), badIndexIn("a-1"), lossIn("b-0", 7), lossIn("b-1", 5)}
	for i, named := range problems {
		withName := slices.Clone(problems)
		withName[i].IsNamed = true
		rows := newProblemTable(withName, 80, Options{}).rows
		if rows[0].names[0] != *named.Partition || rows[1].records == 0 {
			t.Errorf("with %s named, got %+v", named.Path, rows)
		}
	}
}

func TestLossesAreSummedUpHoweverFewAreNamed(t *testing.T) {
	hole := survey.Loss{Partition: "a-0", RecordCount: facts.RecordCount{Records: 3}, Offsets: offsets.Spans{{First: 4, Last: 6}}}
	end := func(partition string) survey.Loss {
		return survey.Loss{Partition: partition, RecordCount: facts.RecordCount{Records: 10, Bounds: facts.Bounds{MayBeMore: true}}, AtEnd: true}
	}
	for _, c := range []struct {
		losses status.Losses
		named  int
		want   string
	}{
		{status.Losses{hole}, 1, "3 records of a-0 (offsets 4-6)"},
		{status.Losses{end("b-0"), hole}, 2, "at least 13 records of b-0 and a-0"},
		{status.Losses{end("b-0"), end("b-1"), end("b-2")}, 1, "at least 30 records at the ends of b-0 and 2 more partitions"},
		{status.Losses{end("b-0"), end("b-1")}, 0, "at least 20 records at the ends of 2 partitions"},
		{status.Losses{hole, {Partition: "c-0", RecordCount: facts.RecordCount{Bounds: facts.Bounds{MayBeMore: true}}}}, 2, "3 records of a-0 (offsets 4-6), and records of c-0"},
		{status.Losses{{Partition: "c-0", RecordCount: facts.RecordCount{Bounds: facts.Bounds{MayBeMore: true}}}}, 1, "an unknown number of records of c-0"},
	} {
		if got := LossText(c.losses, c.named); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestWithAllOffsetsAgreesWithTheText(t *testing.T) {
	hole := func(partition string) survey.Loss {
		return survey.Loss{Partition: partition, RecordCount: facts.RecordCount{Records: 3}, Offsets: offsets.Spans{{First: 40, Last: 42}}}
	}
	end := func(partition string) survey.Loss {
		return survey.Loss{Partition: partition, RecordCount: facts.RecordCount{Bounds: facts.Bounds{MayBeMore: true}}, UnknownFrom: new(int64(77))}
	}
	both := hole("a-0")
	both.UnknownFrom = new(int64(77))
	for _, losses := range []status.Losses{
		{hole("a-0")}, {end("a-0")}, {both}, {hole("a-0"), end("b-0")}, {hole("a-0"), hole("b-0")}, {end("a-0"), end("b-0")},
	} {
		for mostNamed := range 3 {
			said := LossText(losses, mostNamed)
			for _, l := range losses {
				want := (l.Offsets == nil || strings.Contains(said, "40-42")) && (l.UnknownFrom == nil || strings.Contains(said, "77"))
				if got := WithAllOffsets(losses, mostNamed)[l.Partition]; got != want {
					t.Errorf("%q has all offsets of %s: got %t", said, l.Partition, got)
				}
			}
		}
	}
}

func TestOnlyHolesInInternalTopicsGetAWarning(t *testing.T) {
	for _, c := range []struct {
		loss survey.Loss
		want string
	}{
		{survey.Loss{Partition: "__consumer_offsets-7"}, "kafsck groups"},
		{survey.Loss{Partition: "__transaction_state-0"}, "kafsck transactions"},
		{survey.Loss{Partition: "__consumer_offsets-7", AtEnd: true}, ""},
		{survey.Loss{Partition: "__consumer_offsets-copy-0"}, ""},
	} {
		got := strings.Join(InternalLossTexts(status.Losses{c.loss}), "\n")
		if !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c.loss, got)
		}
	}
}
