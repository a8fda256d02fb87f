package damageview

// This file has the words in the cells.

import (
	"cmp"
	"strings"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/impact"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
)

// unknownEnd marks a figure that may leave out later records.
const unknownEnd = "*"

var damageNames = map[finding.Code]string{
	finding.LogTornTail:                "torn end",
	finding.LogZeroTail:                "zeroed end",
	finding.LogZeroHole:                "zeroed block",
	finding.BatchBadSize:               "wrong length",
	finding.BatchCRCMismatch:           "wrong checksum",
	finding.RecordsMissing:             "missing data",
	finding.IndexMissing:               "no .index",
	finding.TimeIndexMissing:           "no .timeindex",
	finding.SnapshotMissing:            "no .snapshot",
	finding.CheckpointMalformed:        "bad checkpoint",
	finding.PartitionDelete:            "marked as deleted",
	finding.PartitionStray:             "not in the metadata",
	finding.PartitionDuplicate:         "two directories",
	finding.ReplicaIncomplete:          "missing data",
	finding.OwnerMismatch:              "wrong owner",
	finding.PartitionMetadataMalformed: "bad topic id",
	finding.QuorumStateMalformed:       "bad quorum-state",
	finding.MetaPropertiesMalformed:    "bad meta.properties",
	finding.FileName:                   "bad file name",
	finding.TxnIndexEntryMissing:       "wrong .txnindex",
}

// damageName names the worst fault of a row in a few words.
func damageName(row *status.DamageRow) string {
	code := string(row.Code)
	switch name := damageNames[row.Code]; {
	case row.AfterRepair.Outcome == impact.AwaitsRelease:
		return "format too new"
	case row.LostEnd && row.Code == finding.RecordsMissing:
		return "missing end"
	case name != "":
		return name
	case row.Code.Area() == finding.AreaIndex: // such a code begins with the kind of its file
		kind, _, _ := strings.Cut(code, "-")
		return "wrong ." + kind
	case row.Code.Class() == finding.BrokenBytes && row.Code.Area() == finding.AreaLog:
		return "damaged bytes"
	case row.Code.Class() == finding.Misplaced:
		return "wrong offset"
	}
	return strings.ReplaceAll(code, "-", " ")
}

// hasFurtherFaults doesn't count what only an old release takes for faults.
func hasFurtherFaults(row *status.DamageRow) bool {
	return row.FurtherFaults > 0 && row.AfterRepair.Outcome != impact.AwaitsRelease
}

func damageCell(row *status.DamageRow) string {
	if hasFurtherFaults(row) {
		return damageName(row) + " +" + text.Number(row.FurtherFaults)
	}
	return damageName(row)
}

var outcomeTexts = map[impact.Outcome]string{
	impact.StartupFails:   "startup fails",
	impact.Stays:          "the fault stays",
	impact.AwaitsOthers:   "not known yet",
	impact.AwaitsShutdown: "unknown until shutdown",
	impact.AwaitsDecision: "needs your decision",
	impact.AwaitsOperator: "needs a fix by hand",
	impact.AwaitsRelease:  "needs a newer Kafka",
	impact.MisleadsNobody: "no harm found",
	impact.Fetches:        "fetched from the leader",
	impact.KeepsAll:       "nothing is lost",
	impact.Fixed:          "fixed",
}

// lastingEffects say what some faults do that lose no records.
var lastingEffects = map[finding.Code]string{
	finding.SnapshotMissing:  "retries may duplicate",
	finding.CoordinatorFails: "groups may stop",
}

func ifStartedCell(row *status.DamageRow) string {
	i := row.IfStarted
	switch {
	case i.Outcome == impact.Fixed:
		return "startup fixes it"
	case i.Outcome == impact.Stays && lastingEffects[row.Code] != "":
		return lastingEffects[row.Code]
	case i.BlocksConsumers && i.Outcome == impact.Loses:
		return impactText(i) + ", blocks consumers"
	}
	return impactText(i)
}

func afterRepairCell(row *status.DamageRow) string {
	now, after := row.IfStarted, row.AfterRepair
	switch {
	case row.IsHarmless():
		return "no repair needed"
	case after.CostsRecords() && !now.BlocksConsumers && impactText(now) == impactText(after):
		return "the same"
	}
	return impactText(after)
}

func impactText(i impact.Impact) string {
	switch i.Outcome {
	case impact.Loses:
		return "loses " + amount(i)
	case impact.MayLose, impact.CutsEnd:
		return "may lose " + amount(i)
	case impact.Discards:
		return "discards " + amount(i)
	case impact.Misleads:
		return cmp.Or(i.Harm.Label(), "lookups may fail")
	case impact.Unreadable:
		return unreadableText(i)
	}
	return cmp.Or(outcomeTexts[i.Outcome], string(i.Outcome))
}

func unreadableText(i impact.Impact) string {
	switch {
	case i.BlocksConsumers && i.FirstOffset != nil:
		return "consumers stop at " + text.Int(*i.FirstOffset)
	case i.BlocksConsumers:
		return "blocks consumers"
	}
	return "consumers miss " + amount(i)
}

// amount words the extent of an impact.
func amount(i impact.Impact) string {
	switch {
	case i.Records == 0 && i.FirstOffset != nil:
		return "offsets " + text.Int(*i.FirstOffset) + "+"
	case hasNoBound(i.Count()) && i.LastOffset != nil && *i.FirstOffset == *i.LastOffset:
		return "offset " + text.Int(*i.FirstOffset) + unknownEnd
	case hasNoBound(i.Count()) && i.LastOffset != nil:
		return "offsets " + text.Int(*i.FirstOffset) + "-" + text.Int(*i.LastOffset) + unknownEnd
	}
	return countText(i.Count())
}

// hasNoBound reports whether the true number may be lower, because of markers or compaction, and also higher.
func hasNoBound(c facts.RecordCount) bool { return c.Records > 0 && c.MayBeFewer && c.MayBeMore }

func countText(c facts.RecordCount) string {
	switch {
	case c.Records == 0:
		return "records"
	case hasNoBound(c):
		return "~" + text.Count(c.Records, "record") + unknownEnd
	case c.MayBeMore:
		return text.Count(c.Records, "record") + unknownEnd
	}
	return c.Text()
}

// totalCell adds up the losses of a column. isOpen means that some of its rows have no answer yet.
func totalCell(total status.Total, isOpen bool) string {
	t := struct{ Lost, AtRisk facts.RecordCount }{total.Certain.RecordCount, total.Possible.RecordCount}
	var none facts.RecordCount
	switch {
	case t.Lost == none && t.AtRisk == none && isOpen:
		return outcomeTexts[impact.AwaitsOthers]
	case t.Lost == none && t.AtRisk == none:
		return outcomeTexts[impact.KeepsAll]
	case t.Lost.Records == 0 && t.AtRisk.Records == 0:
		return "an unknown number"
	case t.Lost.Records == 0:
		t.AtRisk.MayBeMore = t.AtRisk.MayBeMore || t.Lost != none
		return countText(t.AtRisk) + " at risk"
	case t.AtRisk.Records > 0:
		return countText(t.Lost) + ", and " + countText(t.AtRisk) + " at risk"
	}
	t.Lost.MayBeMore = t.Lost.MayBeMore || t.AtRisk != none || isOpen
	return countText(t.Lost)
}
