package status

import (
	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

// Effect is the worst that the faults of a row do until they are repaired, apart from the records that its Figures count. The
// zero value means that they do nothing else.
type Effect struct {
	Kind effect.Kind
	// Harm says how an index misleads. It is "" if that is unknown, and for the other kinds.
	Harm finding.Harm
}

// effectsOfCodes say what some faults do that cost no records.
var effectsOfCodes = map[finding.Code]effect.Kind{
	finding.SnapshotMissing:      effect.RetriesMayDuplicate,
	finding.LogStartLost:         effect.DeletionsUndone,
	finding.UploadBlocked:        effect.UploadsStop,
	finding.CoordinatorFails:     effect.GroupsMayStop,
	finding.TransactionAbandoned: effect.ConsumersStop,
}

// Effect returns what happens if the broker starts with the files as they are.
func (row *DamageRow) Effect() Effect {
	switch i := row.IfStarted; {
	case i.Outcome == impact.StartupFails:
		return Effect{Kind: effect.StartupFails}
	case row.losesMetadata():
		return Effect{Kind: effect.MetadataAtRisk}
	case row.effectOnCoordinator() != effect.None:
		return Effect{Kind: row.effectOnCoordinator()}
	case row.onlyLacksState():
		return Effect{}
	case i.BlocksConsumers:
		return Effect{Kind: row.Readers().AtDamage}
	case row.HidesRecords && i.CostsRecords():
		return Effect{Kind: effect.RecordsHidden}
	case row.cutsMoreThanItsDamage():
		return Effect{Kind: effect.LaterRecordsCut}
	case i.Outcome == impact.Discards:
		return Effect{Kind: effect.FilesDiscarded}
	case i.Outcome == impact.Misleads, i.Harm != "":
		return Effect{Kind: effect.IndexMisleads, Harm: i.Harm}
	case i.Outcome == impact.Stays && effectsOfCodes[row.Code] != effect.None:
		return Effect{Kind: effectsOfCodes[row.Code]}
	case i.Outcome == impact.Stays:
		return Effect{Kind: effect.FaultStays}
	case i.Outcome == impact.Fetches:
		return Effect{Kind: effect.RecordsFetched}
	case i.Outcome == impact.Fixed:
		return Effect{Kind: effect.FixedAtStartup}
	}
	return Effect{}
}

// Readers returns those who read the log that the row is about. A missing directory has no Partition, but its Path names it.
func (row *DamageRow) Readers() effect.Readers { return effect.ReadersOf(dirname.Of(row.Place())) }

// losesMetadata reports whether the metadata log lacks more than the unfinished end that a crash leaves.
func (row *DamageRow) losesMetadata() bool {
	isMetadata := row.Readers().AtDamage == effect.MetadataAtRisk
	return isMetadata && row.IfStarted.CostsRecords() && !row.LeftToStartup
}

// cutsMoreThanItsDamage reports whether startup truncates intact records for a fault that doesn't seem to concern any. For
// example, recovery deletes all segments that follow a torn one.
func (row *DamageRow) cutsMoreThanItsDamage() bool {
	seemsSmall := row.Code.IsTail() || row.Code.Area() == finding.AreaIndex
	losesMore := row.IfStarted.CostsRecords() && !row.AfterRepair.IsOpen() && row.IfStarted.Records > row.AfterRepair.Records
	return seemsSmall && losesMore && row.Cut != nil
}
