package repair

import (
	"errors"
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// testCluster is a drawn cluster that can be repaired.
type testCluster struct{ *drawn.Cluster }

func newCluster(t *testing.T, pictures ...string) *testCluster {
	return &testCluster{drawn.New(t, pictures...)}
}

func (c *testCluster) apply(o Options) *Applied {
	c.Helper()
	applied := applyAsPreviewed(c.Context(), c.T, c.Open, o)
	c.Must(errors.Join(applied.Unread...))
	return applied
}

// asks checks that a repair changes nothing, and has exactly this decision.
func (c *testCluster) asks(o Options, kind decision.Kind) {
	c.Helper()
	before := c.Hashes()
	got := c.apply(o)
	if len(got.Decisions) != 1 || got.Decisions[0].Kind != kind || len(got.Decisions[0].Choices) == 0 || !got.LeavesDamage() {
		c.Fatalf("want the decision %s, got %s", kind, describe(got.Plan))
	}
	if changed := fixture.DiffTrees(before, c.Hashes()); len(changed) > 0 {
		c.Fatalf("changed: %v", changed)
	}
}

// gives checks the replicas after a repair, and that nothing is left to do.
func (c *testCluster) gives(o Options, pictures ...string) {
	c.Helper()
	applied := c.apply(o)
	for node, want := range pictures {
		if got := c.Picture(node); got != want {
			c.Fatalf("broker %d has %s, want %s, after %s", node, got, want, describe(applied.Plan))
		}
	}
	again, err := Read(c.Context(), c.Open(), Options{})
	if c.Must(err); len(again.Steps)+len(again.Decisions)+len(applied.Decisions) > 0 {
		c.Fatalf("after %s\nthe next plan has %s", describe(applied.Plan), describe(again))
	}
}

func describe(plan *Plan) string {
	var lines []string
	for _, s := range plan.Steps {
		lines = append(lines, s.Path+": "+s.Text)
	}
	for _, d := range plan.Decisions {
		lines = append(lines, fmt.Sprintf("%s %s: %s", d.Kind, d.Code, d.Situation))
	}
	return fmt.Sprintf("%q", lines)
}
