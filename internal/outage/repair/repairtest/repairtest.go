// Package repairtest has the helpers that the tests of package repair and of its stages share.
package repairtest

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// Rows are the cases of a rule, by the name of the situation.
type Rows[In any, Out comparable] map[string]struct {
	In   In
	Want Out
}

// Check applies the rule to every case.
func (all Rows[In, Out]) Check(t *testing.T, rule func(In) Out) {
	t.Helper()
	for name, row := range all {
		Equal(t, name, rule(row.In), row.Want)
	}
}

// Equal checks one value.
func Equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

// Mentions checks whether a text has a fact that no field carries, such as a name or a number.
func Mentions(t *testing.T, text, fact string, want bool) {
	t.Helper()
	if strings.Contains(text, fact) != want {
		t.Errorf("%q mentions %q: %t", text, fact, !want)
	}
}

// Finding returns a finding with any severity.
func Finding(code finding.Code, severity finding.Severity, file string) *finding.Finding {
	f := finding.At(code, file)
	f.Severity = severity
	return &f
}

// Survey reads a drawn cluster in full, and returns it with its only partition. prefer are the copies for --prefer.
func Survey(c *drawn.Cluster, prefer ...string) (*survey.Cluster, *survey.Partition) {
	c.Helper()
	cluster, err := survey.Read(c.Context(), c.Open(), survey.Sources{Prefer: prefer}, facts.Options{Depth: facts.Full})
	c.Must(err)
	return cluster, cluster.Partitions[0]
}

// Holding returns one copy with the offsets from first up to end, all in epoch 1.
func Holding(first, end int64) []*verdict.Copy {
	run := inventory.Run{First: first, Last: end - 1, Epoch: 1}
	return []*verdict.Copy{{DivergesAt: leaderepoch.NoLimit, Replica: &inventory.Replica{
		Segments: []inventory.Segment{{Base: first, End: end, Runs: []inventory.Run{run}}},
		Epochs:   leaderepoch.History{{Epoch: 1, StartOffset: first}},
	}}}
}
