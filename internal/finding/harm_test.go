package finding

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/effect"
)

func TestEffectsAreToldWorstFirst(t *testing.T) {
	f := At(IndexOffsetMismatch, "0.index")
	f.SetEffects(Effect{WrongTimeLookups, "c"}, Effect{RecordsSkipped, "b"}, Effect{CommittedHidden, ""}, Effect{WrongLogEnd, "a"}, Effect{WrongTimeLookups, "d"})
	want := []Harm{WrongLogEnd, CommittedHidden, RecordsSkipped, WrongTimeLookups}
	if f.Broker != "a; b; c; d" || f.Detail.AtStartup != "a" || !slices.Equal(f.Detail.Harms, want) {
		t.Errorf("got %q with %+v", f.Broker, f.Detail)
	}
	if parsed, err := ParseJSON(f.AppendJSON(nil)); err != nil || !slices.Equal(parsed.Detail.Harms, want) {
		t.Errorf("JSON gives %v, %v", parsed.Detail.Harms, err)
	}
	if f.SetConsequence("none"); f.Broker != "none" || !f.Detail.IsZero() {
		t.Errorf("a new consequence leaves %+v", f.Detail)
	}
}

func TestEachHarmHasALabelOfItsOwn(t *testing.T) {
	labelled := map[string]Harm{}
	for _, h := range Harms {
		label := h.Label(effect.ReadersOf("orders-0"))
		if other, isTaken := labelled[label]; isTaken || label == "" {
			t.Errorf("%s has the label %q, like %q", h, label, other)
		}
		labelled[label] = h
	}
}
