package aged_test

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// In this copy, brokers 1 and 2 were away until some markers and tombstones had expired.
var longAway = aged.Copy{Life: aged.BusyKRaft, Name: "22-stopped"}

// Broker 2 is intact, but the two others agree that it keeps deleted keys.
func TestAnOutvotedCopyIsNotRecommended(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	o.Replica(1, "odd.table-0").Zero("2428.log", 512, 512)
	o.Replica(3, "odd.table-0").Zero("0.log", 512, 512)
	decisions := o.on(o.Dirs(), "repair", "--topic", "odd.table", "--partition", "0").of("repair-decision")
	if len(decisions) == 0 || decisions[0].Kind != "compaction" {
		t.Fatalf("decisions: %v", decisions)
	}
	intact, d := o.Replica(2, "odd.table-0").Path, decisions[0]
	if !strings.Contains(d.Choices[0].Command, "--prefer "+intact) || strings.Contains(d.Recommended, "--prefer "+intact) {
		t.Errorf("first: %s; recommended: %s", o.short(d.Choices[0].Command), o.short(d.Recommended))
	}
}
