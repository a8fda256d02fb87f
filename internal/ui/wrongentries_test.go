package ui

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestTheFaultsOfAnIndexAreCombinedFromTheirFields(t *testing.T) {
	entry := func(slot, lastOffset int64, broker, atStartup string) finding.Finding {
		f := finding.At(finding.IndexOffsetMismatch, "0.index")
		f.Slot = slot
		f.Offset = 0
		f.LastOffset = lastOffset
		f.Message = "wrong"
		f.Broker = broker
		f.Detail.EntryOffset = new(slot)
		f.Detail.AtStartup = atStartup
		return f
	}
	widest := entry(1, 99, "many fail", "")
	widest.Message = "wrong; 1 more entry has this fault"
	widest.Detail.FirstMessage = "wrong"
	widest.Detail.Count = 2
	widest.Detail.LastSlot = 2
	zeros := entry(9, 0, "zeros are read", "")
	zeros.Detail.EntryOffset = nil
	for _, c := range []struct {
		last finding.Finding
		want string
	}{
		{entry(9, 5, "few fail", ""), "many fail"},
		{entry(9, 5, "few fail; the end is lost", "the end is lost"), "many fail; the end is lost"},
		{zeros, "many fail; zeros are read"},
	} {
		got := Problems([]finding.Finding{widest, c.last})[0]
		if got.Broker != c.want || got.Message != "3 entries are wrong, such as entry 1: wrong" {
			t.Errorf("got %q → %q, want the consequence %q", got.Message, got.Broker, c.want)
		}
	}
}
