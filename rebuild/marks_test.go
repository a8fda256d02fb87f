package rebuild

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestWhichOldTxnIndexARepairNeeds(t *testing.T) {
	for _, c := range []struct {
		name string
		diff *Diff
		want bool
	}{
		{"it has additional entries", &Diff{Removed: 1}, true},
		{"it has the same entries", &Diff{}, false},
		{"it also lacks one", &Diff{Removed: 1, Added: 1}, false},
		{"it also has a wrong one", &Diff{Removed: 1, Changed: 1}, false},
		{"it doesn't exist", nil, false},
	} {
		x := Index{Kind: indexfile.Txn, Diff: c.diff, Damaged: true}
		keepOnlyEvidence(&Plan{Lost: make([]finding.Finding, 1)}, &x, true)
		if kept := x.PastLog && !x.Damaged; kept != c.want {
			t.Errorf("%s: kept as evidence is %v", c.name, kept)
		}
	}
}

func TestEntriesPastTheLogOnlyDamageATimeIndex(t *testing.T) {
	for kind, want := range map[indexfile.Kind]bool{indexfile.Time: true, indexfile.Txn: false} {
		x := Index{Kind: kind, PastLog: true}
		if keepOnlyEvidence(new(Plan), &x, true); x.Damaged != want {
			t.Errorf("%v: Damaged is %v", kind, x.Damaged)
		}
	}
}

func TestAnIndexIsPastTheLogIfTheCheckSkippedItsEntries(t *testing.T) {
	for _, c := range []struct {
		name        string
		times, txns int // unchecked entries, or −1 if the file wasn't checked
	}{
		{"times", 1, 0},
		{"transactions", 0, 1},
		{"no check", -1, -1},
	} {
		var checked checks.Indexes
		if c.times >= 0 {
			checked.Times, checked.Txns = new(indexcheck.Times), new(indexcheck.Txns)
			checked.Times.Layout.Entries = c.times
			checked.Txns.Layout.Entries = c.txns
		}
		plan := Plan{Files: []Index{{Kind: indexfile.Offset}, {Kind: indexfile.Time}, {Kind: indexfile.Txn}}}
		markPastLog(&plan, &checked)
		for i, want := range []bool{false, c.times > 0, c.txns > 0} {
			if x := plan.Files[i]; x.PastLog != want {
				t.Errorf("%s: PastLog of the %v is %v", c.name, x.Kind, x.PastLog)
			}
		}
	}
}

func TestAPreallocatedTimeIndexIsTrimmedWithItsOffsetIndex(t *testing.T) {
	trimmed, preallocated := &Before{Entries: 1, Bytes: 12}, &Before{Entries: 1, Bytes: 120}
	for _, c := range []struct {
		name         string
		first, other Index
		want         bool
	}{
		{"the .index is replaced", Index{Kind: indexfile.Offset, Damaged: true}, Index{Kind: indexfile.Time, Before: preallocated}, true},
		{"the .index is kept", Index{Kind: indexfile.Offset}, Index{Kind: indexfile.Time, Before: preallocated}, false},
		{"the .txnindex is replaced", Index{Kind: indexfile.Txn, Damaged: true}, Index{Kind: indexfile.Time, Before: preallocated}, false},
		{"it is trimmed already", Index{Kind: indexfile.Offset, Damaged: true}, Index{Kind: indexfile.Time, Before: trimmed}, false},
		{"a .txnindex", Index{Kind: indexfile.Offset, Damaged: true}, Index{Kind: indexfile.Txn, Before: preallocated}, false},
	} {
		plan := Plan{Files: []Index{c.first, c.other}}
		if trimIndexesTogether(&plan); plan.Files[1].Damaged != c.want {
			t.Errorf("%s: Damaged is %v", c.name, plan.Files[1].Damaged)
		}
	}
}

func TestAnOutputDirectoryGetsOnlyDamagedFilesIfAskedTo(t *testing.T) {
	o := Options{OutDir: "out", OnlyDamaged: true}
	if o.mustWrite(&Index{}) || !o.mustWrite(&Index{Damaged: true}) {
		t.Errorf("a valid file is written: %v; a damaged one: %v", o.mustWrite(&Index{}), o.mustWrite(&Index{Damaged: true}))
	}
}

func TestOnlyAFittedIntervalIsMentioned(t *testing.T) {
	closed := fittedNote(Settings{Interval: 4096})
	active := fittedNote(Settings{Interval: 4096, Fitted: 7777})
	if strings.Contains(closed, "4096") || !strings.Contains(active, "7777") {
		t.Errorf("the note is %q for a closed segment, and %q for the active one", closed, active)
	}
}
