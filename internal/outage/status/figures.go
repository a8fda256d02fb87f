package status

// This file has the numbers in the table. They only need the fields of JSON, so they also work for the rows that a bundle has
// stored.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

// Figure counts records that existed above the log start offset, and that consumers can't get. The zero value means that none
// are missing. Without Records, MayBeMore means that some are, but that no file shows how many.
type Figure struct {
	facts.RecordCount
	// IsPossible means that they needn't be missing: another broker or remote storage may have them, a torn end may never have been
	// acknowledged, or the broker may be meant to discard them.
	IsPossible bool
	// IsUnknown means that there is no count yet. The other fields are then zero.
	IsUnknown bool
}

// IsZero reports whether no record is missing.
func (f Figure) IsZero() bool { return f == Figure{} }

// Figures returns the records that are missing after a startup with the files as they are, and after the repair. The former
// include the latter.
func (row *DamageRow) Figures() (ifStarted, afterRepair Figure) {
	now, after := row.IfStarted, row.AfterRepair
	hasNoConsumers := row.Code == finding.PartitionDelete
	isEmptyStray := row.Code == finding.PartitionStray && now.Outcome == impact.Discards && now.Count() == facts.RecordCount{}
	if hasNoConsumers || isEmptyStray {
		return Figure{}, Figure{}
	}
	ifStarted = figureOf(now)
	if now.Outcome == impact.StartupFails && !ifStarted.IsZero() {
		isOnlyTornEnd := now.Records == 0 && after.Outcome == impact.CutsEnd
		ifStarted.IsPossible = after.IsOpen() || isOnlyTornEnd
	}
	// A running broker or a fix by hand doesn't put further records in question, whereas a choice between copies may.
	choosesRecords := after.Outcome == impact.AwaitsOthers || after.Outcome == impact.AwaitsDecision
	switch {
	case choosesRecords, after.IsOpen() && !ifStarted.IsZero():
		return ifStarted, Figure{IsUnknown: true}
	case after.IsOpen():
		return ifStarted, Figure{}
	}
	return ifStarted, figureOf(after)
}

func figureOf(i impact.Impact) Figure {
	f := Figure{RecordCount: i.Count()}
	switch i.Outcome {
	case impact.Unknown:
		return Figure{IsUnknown: true}
	case impact.MayLose, impact.CutsEnd, impact.Discards:
		f.IsPossible = true
	}
	if f.Records == 0 {
		f.Bounds = facts.Bounds{MayBeMore: f.MayBeMore || f.IsPossible || i.Outcome == impact.Loses}
	}
	return f
}

// Total adds up one column of the table.
type Total struct {
	// Certain are the records that are certainly missing, and Possible the further ones that may be. Neither IsUnknown.
	Certain, Possible Figure
	// IsOpen means that the figure of some row IsUnknown.
	IsOpen bool
}

func (t *Total) add(f Figure) {
	switch {
	case f.IsUnknown:
		t.IsOpen = true
	case f.IsPossible:
		t.Possible = Figure{RecordCount: t.Possible.Plus(f.RecordCount), IsPossible: true}
	default:
		t.Certain.RecordCount = t.Certain.Plus(f.RecordCount)
	}
}

// Sum is one figure for the column. Beside certain losses, possible ones make it an upper bound: 8 and "maybe 83" are "up to 91".
func (t Total) Sum() Figure {
	switch {
	case t.Certain.IsZero() && t.IsOpen:
		return Figure{IsUnknown: true}
	case t.Certain.IsZero():
		return t.Possible
	}
	sum := t.Certain.Plus(t.Possible.RecordCount)
	sum.MayBeFewer = sum.MayBeFewer || t.Possible.Records > 0
	sum.MayBeMore = sum.MayBeMore || t.IsOpen
	return Figure{RecordCount: sum}
}

// Totals adds up the Figures of the rows.
func (d Damage) Totals() (ifStarted, afterRepair Total) {
	for _, row := range d {
		now, after := row.Figures()
		afterRepair.add(after)
		// Another broker may have some of the records, but not those that are lost even after the repair.
		if now.IsPossible && row.AfterRepair.Outcome == impact.Loses {
			ifStarted.add(after)
			now.Records = max(0, now.Records-after.Records)
		}
		ifStarted.add(now)
	}
	return ifStarted, afterRepair
}

// repairAvoidsLoss reports whether the repair keeps records that a startup would certainly delete.
func (d Damage) repairAvoidsLoss() bool {
	return slices.ContainsFunc(d, func(row *DamageRow) bool {
		return row.IfStarted.Outcome == impact.Loses && !row.AfterRepair.IsOpen() && row.avoidable.Records > 0
	})
}

// repairAvoidsRisk reports whether the repair keeps records that a startup may lose.
func (d Damage) repairAvoidsRisk() bool {
	return slices.ContainsFunc(d, func(row *DamageRow) bool {
		return row.IfStarted.Outcome == impact.MayLose && !row.AfterRepair.IsOpen() && row.IfStarted.Records > row.AfterRepair.Records
	})
}

// Faults counts the faults of a row. It leaves out what only an old release takes for faults.
func (row *DamageRow) Faults() int {
	if row.AfterRepair.Outcome == impact.AwaitsRelease {
		return 1
	}
	return 1 + row.FurtherFaults
}
