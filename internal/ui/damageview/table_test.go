package damageview

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
)

var (
	upTo    = facts.Bounds{MayBeFewer: true}
	atLeast = facts.Bounds{MayBeMore: true}
	about   = facts.Bounds{MayBeFewer: true, MayBeMore: true}
)

func records(outcome impact.Outcome, count int64, bounds facts.Bounds) impact.Impact {
	return impact.Of(outcome, facts.RecordCount{Records: count, Bounds: bounds}, nil)
}

func only(outcome impact.Outcome) impact.Impact { return impact.Impact{Outcome: outcome} }

func rowOf(partition string, code finding.Code, ifStarted, afterRepair impact.Impact) *status.DamageRow {
	return &status.DamageRow{Partition: &partition, Code: code, IfStarted: ifStarted, AfterRepair: afterRepair}
}

func TestEachFigureShowsItsBounds(t *testing.T) {
	for _, c := range []struct {
		ifStarted impact.Impact
		want      string
	}{
		{only(impact.Fixed), "0"},
		{records(impact.Loses, 1412, facts.Bounds{}), "1,412"},
		{records(impact.Unreadable, 412, facts.Bounds{}), "412"},
		{records(impact.Loses, 412, upTo), "up to 412"},
		{records(impact.Loses, 412, atLeast), "412+"},
		{records(impact.Loses, 412, about), "about 412"},
		{records(impact.Loses, 0, atLeast), "some"},
		{records(impact.MayLose, 412, facts.Bounds{}), "maybe 412"},
		{records(impact.MayLose, 412, upTo), "maybe 412"},
		{records(impact.MayLose, 412, about), "maybe 412+"},
		{records(impact.CutsEnd, 0, atLeast), "maybe some"},
		{only(impact.Unknown), "not known yet"},
	} {
		if got := ifStartedCell(rowOf("a-0", finding.LogTornTail, c.ifStarted, only(impact.Fixed))); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.ifStarted, got, c.want)
		}
	}
}

func TestEveryCodeHasAShortName(t *testing.T) {
	for _, e := range finding.Explanations() {
		name := damageName(&status.DamageRow{Code: e.Code})
		namesIndex := name == "wrong .index" || name == "wrong .timeindex" || name == "wrong .txnindex" || strings.HasPrefix(name, "no .")
		if name == "" || strings.HasPrefix(name, "wrong .") && !namesIndex {
			t.Errorf("%s is called %q", e.Code, name)
		}
	}
}

func TestATotalIsOneFigure(t *testing.T) {
	three := status.Figure{Records: 3}
	maybeSome := status.Figure{Bounds: atLeast, IsPossible: true}
	maybeFive := status.Figure{Records: 5, IsPossible: true}
	for _, c := range []struct {
		column status.Total
		want   string
	}{
		{status.Total{}, "0"},
		{status.Total{IsOpen: true}, "not known yet"},
		{status.Total{Possible: maybeFive, IsOpen: true}, "not known yet"},
		{status.Total{Certain: three}, "3"},
		{status.Total{Certain: three, IsOpen: true}, "3+"},
		{status.Total{Possible: maybeFive}, "maybe 5"},
		{status.Total{Certain: three, Possible: maybeFive}, "up to 8"},
		{status.Total{Certain: three, Possible: maybeFive, IsOpen: true}, "about 8"},
		{status.Total{Certain: three, Possible: maybeSome}, "3+"},
		{status.Total{Certain: three, Possible: maybeSome, IsOpen: true}, "3+"},
	} {
		if got := figureText(c.column.Sum()); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.column, got, c.want)
		}
	}
}

func TestCutRowsAreCountedAndStayInTheTotal(t *testing.T) {
	lostEnd := records(impact.Loses, 4, facts.Bounds{})
	reused := lostEnd
	reused.ReusesOffsets = true
	harmless := rowOf("e-0", finding.IndexMissing, only(impact.Fixed), only(impact.Fixed))
	harmless.LeftToStartup = true
	damage := status.Damage{
		rowOf("a-0", finding.BatchCRCMismatch, records(impact.Loses, 182, facts.Bounds{}), only(impact.KeepsAll)),
		rowOf("b-0", finding.LogTornTail, reused, lostEnd),
		rowOf("c-0", finding.LogTornTail, reused, reused),
		rowOf("d-0", finding.IndexSize, impact.Impact{Outcome: impact.Misleads, Harm: finding.RecordsSkipped}, only(impact.Fixed)),
		harmless,
	}
	damage[0].FurtherFaults = 1
	table := New(damage, Options{Width: 80})
	want := `                               records missing      effect
  partition  damage        if started  if repaired  until repaired
  a-0        2 faults             182            0
  b-0        torn end               4            4
  c-0        torn end               4            4
  d-0        wrong .index           0            0  data may be skipped
  total                           190            8
  The broker deals with e-0 by itself, without a loss.
  The repair prevents the reuse of lost offsets in b-0, but not in c-0.`
	if diff := cmp.Diff(want, strings.Join(append(table.Lines(table.Len()), table.ReuseNote()...), "\n")); diff != "" {
		t.Error(diff)
	}
	want = `                           records missing
  partition  damage    if started  if repaired
  a-0        2 faults         182            0
  b-0        torn end           4            4
  and 3 more, 1 of them with a loss: c-0
  total                       190            8`
	lines, shown := table.Fitted(6)
	if diff := cmp.Diff(want, strings.Join(lines, "\n")); diff != "" || shown != 2 {
		t.Errorf("%d rows: %s", shown, diff)
	}
}

func TestCutRowsWithALossAreNamedAsFarAsTheLineAllows(t *testing.T) {
	loses, fixed := records(impact.Loses, 5, facts.Bounds{}), only(impact.Fixed)
	rest := status.Damage{
		rowOf("orders-0", finding.RecordsMissing, loses, loses),
		rowOf("payments-11", finding.RecordsMissing, loses, loses),
		rowOf("harmless-0", finding.RecordsMissing, fixed, fixed),
	}
	const counts = "and 3 more, 2 of them with a loss"
	for width, want := range map[int]string{0: counts, 40: counts, 50: counts + ": orders-0, ...", 80: counts + ": orders-0, payments-11"} {
		if got := New(rest, Options{Width: width}).aboutRest(rest); got != want {
			t.Errorf("at %d columns, got %q, want %q", width, got, want)
		}
	}
}

func TestACutRowWithMissingRecordsIsNotCalledFreeOfLoss(t *testing.T) {
	first := rowOf("a-0", finding.RecordsMissing, records(impact.Loses, 5, facts.Bounds{}), only(impact.KeepsAll))
	for want, cut := range map[string]*status.DamageRow{
		"and 1 more with a loss: b-0": rowOf("b-0", finding.LogZeroTail, records(impact.StartupFails, 4, facts.Bounds{}), only(impact.AwaitsOthers)),
		"and 1 more":                  rowOf("b-0", finding.BatchCRCMismatch, records(impact.Unreadable, 4, facts.Bounds{}), only(impact.KeepsAll)),
		"and 1 more, without a loss":  rowOf("b-0", finding.CheckpointMalformed, only(impact.StartupFails), only(impact.Fixed)),
	} {
		if got := New(status.Damage{first, cut}, Options{Width: 80}).aboutRest(status.Damage{cut}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
