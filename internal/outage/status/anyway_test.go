package status_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
)

func TestWhatHappensIfTheBrokerIsStartedAnyway(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*scenes.Scene)
		start  facts.When
		want   status.Outcome
	}{
		"nothing is wrong": {func(*scenes.Scene) {}, facts.Yes, status.UnknownOutcome},
		"a wrong index":    {scenes.Named("garbage index"), facts.Later, status.ProblemsRemain},
		"a damaged log":    {scenes.Named("torn tail after a clean stop"), facts.Later, status.RecordsAtRisk},
		"two volumes":      {scenes.Named("old and new volume"), facts.Later, status.UnknownOutcome},
		"an index, and a fault that stops the broker": {func(s *scenes.Scene) {
			scenes.Named("garbage index")(s)
			s.Write("data/orders-0/partition.metadata", "x")
		}, facts.No, status.UnknownOutcome},
		"an index, and two volumes": {func(s *scenes.Scene) {
			scenes.Named("garbage index")(s)
			scenes.Named("old and new volume")(s)
		}, facts.Later, status.UnknownOutcome},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			c.change(s.Scene)
			if r := s.status(facts.Options{}); r.Start != c.start || r.IfStarted != c.want {
				t.Errorf("got %q for %s: %s", r.IfStarted, r.Start, r.Reason)
			}
		})
	}
}
