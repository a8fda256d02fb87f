package ui

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestTheFaultsOfAnIndexAreCombinedFromTheirFields(t *testing.T) {
	entries := finding.At(finding.IndexOffsetMismatch, "0.index")
	entries.Slot = 1
	entries.Message = "wrong; 1 more entry has this fault"
	entries.Detail.FirstMessage = "wrong"
	entries.Detail.Count = 2
	entries.Detail.LastSlot = 2
	entries.SetEffects(finding.Effect{Harm: finding.SlowFetches, Text: "slow"})
	other := finding.At(finding.IndexZeroHole, "0.index")
	other.Slot = 9
	other.SetConsequence("harmless")

	got := Problems([]finding.Finding{other, entries})[0]
	if got.Broker != "slow" || got.Message != "3 entries are wrong, such as entry 1: wrong (also found: index-zero-hole)" {
		t.Errorf("got %q → %q", got.Message, got.Broker)
	}
}
