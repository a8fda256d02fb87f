package impact

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// Outcome is a kind of impact.
type Outcome string

// The outcomes.
const (
	Loses        Outcome = "loses"         // the records are gone or get deleted, and no replica supplies them
	MayLose      Outcome = "may-lose"      // this replica lacks them, but another one or remote storage may supply them
	StartupFails Outcome = "startup-fails" // the broker, its log dir or the partition doesn't come up
	Discards     Outcome = "discards"      // the broker deletes or sets aside files with records, which may be intended
	Unreadable   Outcome = "unreadable"    // consumers can't get records that a repair brings back
	CutsEnd      Outcome = "cuts-end"      // startup cuts off bytes that may have been acknowledged records
	Misleads     Outcome = "misleads"      // the records are intact, but a damaged index does the Harm
	Stays        Outcome = "stays"         // the fault remains

	AwaitsOthers   Outcome = "awaits-other-brokers" // only their replicas or their state show what a repair can do
	AwaitsShutdown Outcome = "awaits-shutdown"      // no repair is planned while the broker runs
	AwaitsDecision Outcome = "awaits-decision"
	AwaitsOperator Outcome = "by-hand"        // no step of a repair fixes it
	AwaitsRelease  Outcome = "awaits-release" // the files are intact, but too new for the broker's release
	Unknown        Outcome = "unknown"

	MisleadsNobody Outcome = "no-harm"   // the fault remains, but has no effect
	Fetches        Outcome = "fetches"   // the broker fetches the records again by itself
	KeepsAll       Outcome = "keeps-all" // the repair saves or restores every record of a damaged log
	Fixed          Outcome = "fixed"     // the fault is removed, and never put records at risk
)

// outcomesOfStake orders the outcomes that put the same at stake.
var outcomesOfStake = [][]Outcome{
	effect.StakeRecords: {Loses, MayLose},
	effect.StakeStartup: {StartupFails},
	effect.StakeUnclear: {Discards, Unreadable, AwaitsOthers, AwaitsDecision, CutsEnd},
	effect.StakeAnswers: {Misleads},
	effect.StakeRepair:  {AwaitsRelease, AwaitsOperator, AwaitsShutdown, Stays, Unknown},
	effect.StakeNothing: {MisleadsNobody, Fetches, KeepsAll, Fixed},
}

var worstFirst = slices.Concat(outcomesOfStake...)

// Impact is an outcome with its extent. It is also the JSON form.
type Impact struct {
	Outcome Outcome `json:"outcome"`
	// Records is 0 if the outcome affects none, or if their number is unknown.
	Records int64 `json:"records,omitempty"`
	facts.Bounds
	// FirstOffset is the first affected offset. LastOffset is only set if all offsets in between are affected too.
	FirstOffset *int64       `json:"firstOffset,omitempty"`
	LastOffset  *int64       `json:"lastOffset,omitempty"`
	Harm        finding.Harm `json:"harm,omitempty"`
	// BlocksConsumers means that damaged bytes stay in the log, and that consumers stop at them.
	BlocksConsumers bool `json:"blocksConsumers,omitempty"`
	// ReusesOffsets means that new records get offsets that lost ones had.
	ReusesOffsets bool `json:"reusesOffsets,omitempty"`
}

// Of returns an outcome for some records. at are their offsets, as far as they are known.
func Of(outcome Outcome, count facts.RecordCount, at offsets.Spans) Impact {
	i := Impact{Outcome: outcome, Records: max(0, count.Records), Bounds: count.Bounds}
	if len(at) > 0 {
		i.FirstOffset = new(at[0].First)
	}
	if len(at) == 1 && at[0].Last >= 0 {
		i.LastOffset = new(at[0].Last)
	}
	return i
}

// Count returns the Records with their bounds.
func (i Impact) Count() facts.RecordCount {
	return facts.RecordCount{Records: i.Records, Bounds: i.Bounds}
}

// WithFailedStartup returns the impact for a broker that doesn't come up. The records are missing all the same.
func (i Impact) WithFailedStartup() Impact {
	i.Outcome = StartupFails
	i.BlocksConsumers = false
	i.ReusesOffsets = false
	return i
}

// IsOpen reports whether no repair is planned yet, so that its result is unknown.
func (i Impact) IsOpen() bool {
	switch i.Outcome {
	case AwaitsOthers, AwaitsShutdown, AwaitsDecision, AwaitsOperator, AwaitsRelease, Unknown:
		return true
	}
	return false
}

// CostsRecords reports whether records are lost, or may be.
func (i Impact) CostsRecords() bool {
	return i.Outcome == Loses || i.Outcome == MayLose || i.Outcome == CutsEnd
}

// IsHarmless reports whether no client notices anything.
func (i Impact) IsHarmless() bool {
	return slices.Contains(outcomesOfStake[effect.StakeNothing], i.Outcome)
}

// rank is −1 for an outcome that only a newer kafsck knows, which therefore counts as the worst.
func (i Impact) rank() int { return slices.Index(worstFirst, i.Outcome) }

// Compare puts the worse impact first.
func Compare(a, b Impact) int {
	return cmp.Or(
		cmp.Compare(a.rank(), b.rank()),
		cmp.Compare(b.Records, a.Records),
		cmp.Compare(slices.Index(finding.Harms, a.Harm), slices.Index(finding.Harms, b.Harm)))
}

// Worse returns the worse of two impacts, or the first if they are equal.
func Worse(a, b Impact) Impact {
	if Compare(b, a) < 0 {
		return b
	}
	return a
}
