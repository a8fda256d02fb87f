package survey

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/statefile/described"
)

var saved = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func TestIsSamePartition(t *testing.T) {
	unknown, a, b := statefile.ZeroUUID, statefile.UUID{1}, statefile.UUID{2}
	for name, c := range map[string]struct {
		own, described statefile.UUID
		nodes          []int32
		want           bool
	}{
		"reassigned, with the same id":     {a, a, nodes(9), true},
		"created again on the same broker": {a, b, nodes(1), false},
		"the output has no id":             {a, unknown, nodes(9, 1), true},
		"the replica has lost its id":      {unknown, a, nodes(1), true},
		"no ids, and other brokers":        {unknown, unknown, nodes(0), false},
		"no ids, and an unknown broker":    {unknown, unknown, nodes(-1), true},
	} {
		if got := isSamePartition(c.own, c.described, c.nodes, nodes(1, 2)); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestHasStoppedInSync(t *testing.T) {
	for name, c := range map[string]struct {
		leader int32
		isr    []int32
		want   bool
	}{
		"saved before the cluster noticed": {2, nodes(2, 1), true},
		"saved afterwards":                 {2, nodes(2), false},
		"the last member stays in the ISR": {described.NoLeader, nodes(1), false},
	} {
		line := &described.Partition{Leader: c.leader, Lists: &described.Lists{ISR: c.isr}}
		if got := hasStoppedInSync(line, oneOf(1)); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestIsLongAfter(t *testing.T) {
	for name, c := range map[string]struct {
		written, saved time.Time
		want           bool
	}{
		"the clocks may differ by ten minutes": {saved.Add(10 * time.Minute), saved, false},
		"but not by more":                      {saved.Add(10*time.Minute + time.Second), saved, true},
		"a pipe has no time":                   {saved, time.Time{}, false},
	} {
		if got := isLongAfter(c.written, c.saved); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
