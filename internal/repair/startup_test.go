package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/decision"
)

func TestStartupOnlyCutsAnEndThatNoOtherReplicaShows(t *testing.T) {
	log := segmentFile(0, 0, ".log")
	for name, c := range map[string]struct {
		scene *scene
		want  []bool
	}{
		"an intact log":   {kraft(t, "ab"), nil},
		"the only copy":   {kraft(t, "ab").tear(log), []bool{true}},
		"another replica": {kraft(t, "ab", "ab").tear(log), []bool{false}},
		"only an index":   {kraft(t, "ab").badIndex(0, 0), []bool{false}},
	} {
		var got []bool
		for _, r := range c.scene.plan().StartupRepairs() {
			got = append(got, r.CutsEnd)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestOneChoiceCoversTheStepsIfOnlyALossIsOpen(t *testing.T) {
	// The segment in the middle is gone.
	gap := func(s *scene) *scene { return s.remove("0/t-0/*2.*").cleanShutdown(0) }
	withStep := func(s *scene) *scene { return s.write("0/lost+found/file", "") }
	const picture = "ab|cd|e"
	for name, c := range map[string]struct {
		scene *scene
		want  bool
	}{
		"a step and a loss":      {withStep(gap(kraft(t, picture))), true},
		"only the loss":          {gap(kraft(t, picture)), false},
		"only the step":          {withStep(kraft(t, picture)), false},
		"others may have a copy": {withStep(gap(zooKeeper(t, picture))), false},
	} {
		step := c.scene.plan().RestoreOrAccept()
		offersBoth := len(step.Safer) > 0 && step.Repairs()
		if offersBoth != c.want || step.IsZero() == c.want {
			t.Errorf("%s: got %+v", name, step)
		}
	}
}

func TestARefusedPlanNeedsTheWholeLogs(t *testing.T) {
	for _, kind := range []decision.Kind{decision.CheckFailed, decision.Conflict} {
		p := kraft(t, "ab").plan().partitions[0]
		if !restsOnWhatWasRead(p) {
			t.Fatal("an intact partition is read again")
		}
		p.Pending = &decision.Decision{Kind: kind}
		if restsOnWhatWasRead(p) {
			t.Errorf("%s: it isn't read again", kind)
		}
	}
}
