package status

import (
	"fmt"
	"os"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// factsCopy has the values of a report that a later stage could reach through a pointer or a slice.
type factsCopy struct {
	Compared   facts.Compared
	Problems   []facts.Problem
	Findings   []finding.Finding
	Objections []facts.Objection
	Unread     string
}

func copyFacts(found *facts.Report) factsCopy {
	c := factsCopy{Compared: found.Compared}
	for _, p := range found.Problems {
		c.Problems = append(c.Problems, *p)
		c.Findings = append(c.Findings, *p.Finding)
	}
	c.Findings = append(c.Findings, found.Unverified...)
	c.Objections = append(c.Objections, found.Objections...)
	c.Unread = fmt.Sprint(found.Unread)
	return c
}

func TestRemediesAndTheVerdictLeaveTheFactsAlone(t *testing.T) {
	for name, harm := range map[string]func(*drawn.Cluster){
		"one bad batch":    func(c *drawn.Cluster) { c.Zero(0, 1) },
		"bad in each copy": func(c *drawn.Cluster) { c.Zero(0, 1); c.Zero(1, 1) },
		"a lost segment":   func(c *drawn.Cluster) { c.Remove(0, "*03.*") },
		// The remedy counts fewer records as lost than the fact does.
		"a lost directory": func(c *drawn.Cluster) { c.Must(os.RemoveAll(c.Replica(0))) },
	} {
		t.Run(name, func(t *testing.T) {
			c := drawn.New(t, "abc|de|fg", "abc|de")
			harm(c)
			s := c.Open()
			plan, err := repair.Preview(t.Context(), s, repair.Options{}, facts.Options{})
			c.Must(err)
			before := copyFacts(plan.Facts())
			if r := newReport(plan, s); len(r.Problems) == 0 || r.Start == facts.Yes {
				t.Fatal("the harm wasn't found")
			}
			if !reflect.DeepEqual(before, copyFacts(plan.Facts())) { //nolint:govet // errors in it must be the very same
				t.Error("the facts have changed")
			}
		})
	}
}
