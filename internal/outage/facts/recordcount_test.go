package facts

import "testing"

func TestASumKeepsTheBoundsOfItsParts(t *testing.T) {
	exact := RecordCount{Records: 20}
	upTo := RecordCount{20, Bounds{MayBeFewer: true}}
	atLeast := RecordCount{20, Bounds{MayBeMore: true}}
	for want, sum := range map[string]RecordCount{
		"40 records":          exact.Plus(exact),
		"up to 40 records":    exact.Plus(upTo),
		"at least 40 records": atLeast.Plus(exact),
		"about 40 records":    upTo.Plus(atLeast),
	} {
		if got := sum.Text(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
