package indexcheck

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestAnEntryForTheFirstBatch(t *testing.T) {
	const isNote = "info index-zero-hole at slots 0-0|the entry is true|!error"
	copied := End{Newest: true, Growing: true, Copied: true}
	runOffsetRows(t, []indexRow{
		{"first offsets", validLog(3), pairs{{0, 0}, {10, 100}, {20, 200}}, rolled, "ok ok ok", isNote},
		{"last offsets", validLog(2), pairs{{9, 0}, {19, 100}}, rolled, "ok ok", "info index-position-out-of-range|!error"},
		{"no entry for it, as Kafka writes", validLog(2), pairs{{19, 100}}, rolled, "ok", "!info"},
		{"zeros before last offsets", validLog(3), pairs{{0, 0}, {29, 200}}, rolled, "zero-hole ok", "error index-zero-hole"},
		{"two zeros", validLog(3), pairs{{0, 0}, {0, 0}, {20, 200}}, rolled, "zero-hole zero-hole ok", "error|!info"},
		{"another batch's offset", validLog(2), pairs{{19, 0}, {19, 100}}, rolled, "position-out-of-range ok", "error"},
		{"the log begins later", fakeLog{onlyLastOffset, valid}, pairs{{0, 0}, {10, 100}}, rolled, "zero-hole ok", "error"},
		{"the first batch is damaged", fakeLog{damaged, valid}, pairs{{0, 0}, {10, 100}}, rolled, "? ok", "!zero-hole"},
		{"damage before last offsets", fakeLog{damaged, valid}, pairs{{0, 0}, {19, 100}}, rolled, "zero-hole ok", ""},
		{"damage excuses no other offset", fakeLog{damaged, valid}, pairs{{5, 0}, {10, 100}}, rolled, "position-out-of-range ok", ""},
		{"no log", missingLog, pairs{{0, 0}, {10, 100}}, rolled, "? ?", "!zero-hole"},
		{"an empty log", validLog(0), pairs{{0, 0}, {10, 100}}, rolled, "zero-hole beyond-log", ""},
		{"the only batch", validLog(1), pairs{{0, 0}}, rolled, "ok", isNote + "|!preallocated"},
		{"the only batch of a copy", validLog(1), pairs{{0, 0}}, copied, "ok", isNote},
		{"the only batch after a clean shutdown", validLog(1), pairs{{0, 0}}, closed, "ok", isNote},
		{"the only batch that a running broker has rolled", validLog(1), pairs{{0, 0}}, End{Growing: true}, "ok", isNote},
		{"a wrong offset for the only batch", validLog(1), pairs{{5, 0}}, rolled, "position-out-of-range", "error"},
		{"preallocated space", validLog(1), pairs{{0, 0}}, active, "", "preallocated|!zero-hole"},
		{"more zeros than one entry", validLog(1), pairs{{0, 0}, {0, 0}}, rolled, "", "preallocated|!zero-hole"},
		{"the only entry of a longer log", validLog(2), pairs{{0, 0}}, rolled, "", "preallocated|!zero-hole"},
		{"one batch and damage", fakeLog{valid, damaged}, pairs{{0, 0}}, rolled, "", "preallocated|!zero-hole"},
		{"one batch that begins later", fakeLog{onlyLastOffset}, pairs{{0, 0}}, rolled, "", "preallocated|!zero-hole"},
	})
}

func TestZerosAreTheLastOffsetOfASingleRecord(t *testing.T) {
	x := offsetsOf(t, pairs{{0, 0}, {19, 100}}.offsets())
	x.Batch(&Batch{End: 100, Magic: 2})
	x.Batch(&Batch{Position: 100, End: 200, FirstOffset: 1, LastOffset: 19, Magic: 2})
	if found := x.End(&End{Size: 200, LastOffset: 19}); len(found) != 1 || found[0].Severity != finding.Info {
		t.Errorf("got %+v", found)
	}
}

func TestAnEntryForTheFirstBatchShowsNoInterval(t *testing.T) {
	s := stretches{index: []indexed{{0, 0}, {10, 100}}}
	if got := s.possibleIntervals(); got != (Spacing{Low: 50, High: 99}) {
		t.Errorf("got %+v", got)
	}
}
