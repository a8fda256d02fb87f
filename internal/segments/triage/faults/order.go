package faults

// This file orders findings by what they put at stake, as the table of status orders its rows. But the one fault that gives status
// its answer "no" comes first of all.

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
)

func stakeOf(f *finding.Finding) effect.Stake {
	class := f.Code.Class()
	switch {
	case f.Internal.MisleadsNobody, f.Detail.BeforeLogStart && recoveryDeletes(f) == 0:
		return effect.StakeNothing
	case class.HarmsLog(), class == finding.BadContent, f.Detail.RecordsAtRisk:
		return effect.StakeRecords
	case f.StopsStartup():
		return effect.StakeStartup
	case class == finding.Derived && slices.Equal(f.Detail.Harms, []finding.Harm{finding.RecoveryAtStartup}):
		return effect.StakeNothing
	case class == finding.Derived:
		return effect.StakeAnswers
	}
	return effect.StakeUnclear
}

// recoveryDeletes returns the number of intact records that a broker's recovery would delete because of a finding, as far
// as the check has counted them.
func recoveryDeletes(f *finding.Finding) int64 {
	if f.Detail.LostRecords == nil {
		return 0
	}
	return *f.Detail.LostRecords
}

// missingIfStarted counts the records that a finding costs at the next startup, and not only after a later crash.
func missingIfStarted(f *finding.Finding) int64 {
	if f.Internal.EscapesRecovery {
		return f.OwnRecords()
	}
	return f.Records()
}

// WorstFirst orders findings so that a list can be cut from its end. A warning that a broker would delete intact
// records counts as an error.
func WorstFirst(a, b *finding.Finding) int {
	isUrgent := func(f *finding.Finding) bool { return f.Severity == finding.Error || f.Detail.RecordsAtRisk }
	byStake := cmp.Or(
		order.TrueFirst(a.Severity > finding.Info, b.Severity > finding.Info),
		order.TrueFirst(isUrgent(a), isUrgent(b)),
		cmp.Compare(stakeOf(a), stakeOf(b)),
	)
	if byStake == 0 && stakeOf(a) >= effect.StakeAnswers {
		byStake = finding.CompareHarms(a, b)
	}
	return cmp.Or(byStake, cmp.Compare(b.Severity, a.Severity), cmp.Compare(missingIfStarted(b), missingIfStarted(a)))
}

// putHeadlineFirst moves the first fault at which startup fails to the front of a sorted list. A broker reads meta.properties
// before any other file. Without such a fault, it moves the first at which startup deletes intact records.
func putHeadlineFirst(list []Fault) {
	stopsAtOnce := func(f *finding.Finding) bool { return f.Code == finding.MetaPropertiesMalformed && f.StopsStartup() }
	for _, isHeadline := range []func(*finding.Finding) bool{stopsAtOnce, (*finding.Finding).StopsStartup, startupDeletesRecords} {
		if PutFirst(list, isHeadline) {
			return
		}
	}
}

// startupDeletesRecords also holds if a command hasn't counted the records after damage in the metadata log, because a node
// loads that log as after a crash.
func startupDeletesRecords(f *finding.Finding) bool {
	isInMetadata := f.Readers().AtDamage == effect.MetadataAtRisk
	precedesIntactBatches := f.Code.IsUnreadable() && f.Detail.ContinueOffset != nil && !f.Detail.BeforeLogStart
	cutsMetadataLog := isInMetadata && precedesIntactBatches
	isRecovered := !f.Internal.EscapesRecovery
	return isRecovered && (recoveryDeletes(f) > 0 || cutsMetadataLog)
}

// PutFirst moves the first new fault that has a certain finding to the front of a list, and reports whether there is one.
func PutFirst(list []Fault, is func(*finding.Finding) bool) bool {
	i := slices.IndexFunc(list, func(f Fault) bool { return !f.IsKnown() && slices.ContainsFunc(f, is) })
	if i < 0 {
		return false
	}
	first := list[i]
	copy(list[1:], list[:i])
	list[0] = first
	return true
}
