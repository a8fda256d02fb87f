package status

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/impact"
)

// Effect is the worst that the faults of a row do until they are repaired, apart from the records that its Figures count. The
// zero value means that they do nothing else.
type Effect struct {
	Kind EffectKind
	// Harm says how an index misleads. It is "" if that is unknown, and for the other kinds.
	Harm finding.Harm
}

// EffectKind is a kind of Effect.
type EffectKind uint8

// The kinds.
const (
	NoEffect        EffectKind = iota
	StartupFails               // the broker, its log dir or the partition doesn't come up
	ConsumersStop              // at damaged bytes that stay in the log, or at a transaction that stays open
	RecordsHidden              // the broker sets the log's end too low, and gives the offsets of intact records to new ones
	LaterRecordsCut            // recovery truncates the log at damage that is in an index, or at the end of an older segment
	FilesDiscarded             // the broker deletes them or sets them aside, which may be intended
	IndexMisleads
	RetriesMayDuplicate // because the broker has forgotten its producers
	DeletionsUndone     // because the log start offset is lost
	UploadsStop         // so that the disk fills up
	GroupsStop          // because their coordinator can't load the log
	GroupsMayStop       // because it may fail to, or waits for an open transaction
	CommitsSkipped      // the group coordinator loads the log, but not the rest of a damaged segment
	ProducersMayFail    // because the transaction coordinator may only load a part of the log
	DamageIsLoaded      // a coordinator takes damaged records for valid
	FaultStays          // and nothing more is known about it
	RecordsFetched      // the broker gets them from the leader by itself
	FixedAtStartup
)

// effectsOfCodes say what some faults do that cost no records.
var effectsOfCodes = map[finding.Code]EffectKind{
	finding.SnapshotMissing:      RetriesMayDuplicate,
	finding.LogStartLost:         DeletionsUndone,
	finding.UploadBlocked:        UploadsStop,
	finding.CoordinatorFails:     GroupsMayStop,
	finding.TransactionAbandoned: ConsumersStop,
}

// Effect returns what happens if the broker starts with the files as they are.
func (row *DamageRow) Effect() Effect {
	switch i := row.IfStarted; {
	case i.Outcome == impact.StartupFails:
		return Effect{Kind: StartupFails}
	case row.effectOnCoordinator() != NoEffect:
		return Effect{Kind: row.effectOnCoordinator()}
	case row.onlyLacksState():
		return Effect{}
	case i.BlocksConsumers:
		return Effect{Kind: ConsumersStop}
	case row.HidesRecords && i.CostsRecords():
		return Effect{Kind: RecordsHidden}
	case row.cutsMoreThanItsDamage():
		return Effect{Kind: LaterRecordsCut}
	case i.Outcome == impact.Discards:
		return Effect{Kind: FilesDiscarded}
	case i.Outcome == impact.Misleads, i.Harm != "":
		return Effect{Kind: IndexMisleads, Harm: i.Harm}
	case i.Outcome == impact.Stays && effectsOfCodes[row.Code] != NoEffect:
		return Effect{Kind: effectsOfCodes[row.Code]}
	case i.Outcome == impact.Stays:
		return Effect{Kind: FaultStays}
	case i.Outcome == impact.Fetches:
		return Effect{Kind: RecordsFetched}
	case i.Outcome == impact.Fixed:
		return Effect{Kind: FixedAtStartup}
	}
	return Effect{}
}

// cutsMoreThanItsDamage reports whether startup truncates intact records for a fault that doesn't seem to concern any. For
// example, recovery deletes all segments that follow a torn one.
func (row *DamageRow) cutsMoreThanItsDamage() bool {
	seemsSmall := row.Code.IsTail() || row.Code.Area() == finding.AreaIndex
	losesMore := row.IfStarted.CostsRecords() && !row.AfterRepair.IsOpen() && row.IfStarted.Records > row.AfterRepair.Records
	return seemsSmall && losesMore && row.Cut != nil
}
