package damageview

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/impact"
	"github.com/kafsck/kafsck/internal/status"
)

var (
	upTo    = facts.Bounds{MayBeFewer: true}
	atLeast = facts.Bounds{MayBeMore: true}
	about   = facts.Bounds{MayBeFewer: true, MayBeMore: true}
)

func records(outcome impact.Outcome, count int64, bounds facts.Bounds, at ...offsets.Span) impact.Impact {
	return impact.Of(outcome, facts.RecordCount{Records: count, Bounds: bounds}, at)
}

func only(outcome impact.Outcome) impact.Impact { return impact.Impact{Outcome: outcome} }

func rowOf(partition string, code finding.Code, ifStarted, afterRepair impact.Impact) *status.DamageRow {
	return &status.DamageRow{Partition: &partition, Code: code, IfStarted: ifStarted, AfterRepair: afterRepair}
}

func TestEachFigureShowsItsBounds(t *testing.T) {
	hole, end := offsets.Span{First: 4, Last: 6}, offsets.Span{First: 9, Last: -1}
	blocking := records(impact.Unreadable, 3, facts.Bounds{}, hole)
	blocking.BlocksConsumers = true
	for want, i := range map[string]impact.Impact{
		"loses 3 records":         records(impact.Loses, 3, facts.Bounds{}, hole),
		"loses up to 3 records":   records(impact.Loses, 3, upTo, hole),
		"loses 3 records*":        records(impact.Loses, 3, atLeast, hole),
		"loses offsets 4-6*":      records(impact.Loses, 3, about, hole),
		"loses offset 4*":         records(impact.Loses, 1, about, offsets.Span{First: 4, Last: 4}),
		"may lose ~3 records*":    records(impact.MayLose, 3, about, hole, end),
		"may lose offsets 9+":     records(impact.CutsEnd, 0, atLeast, end),
		"loses records":           records(impact.Loses, 0, atLeast),
		"discards 3 records":      records(impact.Discards, 3, facts.Bounds{}),
		"consumers miss 1 record": records(impact.Unreadable, 1, facts.Bounds{}),
		"consumers stop at 4":     blocking,
		"lookups may fail":        only(impact.Misleads),
		"of-a-later-release":      only("of-a-later-release"),
	} {
		if got := impactText(i); got != want {
			t.Errorf("got %q, want %q", got, want)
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

func TestATotalSeparatesCertainLossesFromPossibleOnes(t *testing.T) {
	three, unknown := status.Figure{RecordCount: facts.RecordCount{Records: 3}}, status.Figure{RecordCount: facts.RecordCount{Bounds: atLeast}}
	for _, c := range []struct {
		total  status.Total
		isOpen bool
		want   string
	}{
		{status.Total{}, false, "nothing is lost"},
		{status.Total{}, true, "not known yet"},
		{status.Total{Certain: three}, false, "3 records"},
		{status.Total{Certain: three}, true, "3 records*"},
		{status.Total{Certain: three, Possible: unknown}, false, "3 records*"},
		{status.Total{Possible: three}, false, "3 records at risk"},
		{status.Total{Certain: unknown, Possible: three}, false, "3 records* at risk"},
		{status.Total{Certain: three, Possible: three}, false, "3 records, and 3 records at risk"},
		{status.Total{Possible: unknown}, false, "an unknown number"},
	} {
		if got := totalCell(c.total, c.isOpen); got != c.want {
			t.Errorf("%+v, open: %t: got %q, want %q", c.total, c.isOpen, got, c.want)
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
	want := `  partition  damage             if you start now     after the repair
  a-0        wrong checksum +1  loses 182 records    nothing is lost
  b-0        torn end           loses 4 records      the same
  c-0        torn end           loses 4 records      the same
  d-0        wrong .index       data may be skipped  fixed
  total                         190 records          8 records
  (+N: further faults)
  The broker deals with e-0 by itself, without a loss.
  The repair prevents the reuse of lost offsets in b-0, but not in c-0.`
	if diff := cmp.Diff(want, strings.Join(append(table.Lines(table.Len()), table.ReuseNote()...), "\n")); diff != "" {
		t.Error(diff)
	}
	want = `  partition  damage             if you start now   after the repair
  a-0        wrong checksum +1  loses 182 records  nothing is lost
  b-0        torn end           loses 4 records    the same
  and 3 more, 1 of them with a loss: c-0
  total                         190 records        8 records
  (+N: further faults)`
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
