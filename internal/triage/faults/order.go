package faults

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/order"
)

// stake is what a finding puts at risk. The worst comes first.
type stake uint8

const (
	records      stake = iota // they are lost or unreadable, or a broker would delete them
	startup                   // the partition doesn't load
	otherFiles                // such as a checkpoint, or something that could not be checked
	answers                   // a damaged index or snapshot misleads clients, or may do so
	nothingInUse              // nobody reads the damaged part
)

func stakeOf(f *finding.Finding) stake {
	class := f.Code.Class()
	switch {
	case f.Internal.MisleadsNobody, f.Detail.BeforeLogStart && RecoveryDeletes(f) == 0:
		return nothingInUse
	case class.HarmsLog(), class == finding.BadContent, f.Detail.RecordsAtRisk:
		return records
	case f.Does(finding.StartupFails):
		return startup
	case class == finding.Derived:
		return answers
	}
	return otherFiles
}

// IsAboutOtherFile reports whether a finding is about neither records nor a file that is rebuilt from them, but for example
// about a checkpoint. No field then says how bad its effect is.
func IsAboutOtherFile(f *finding.Finding) bool {
	return stakeOf(f) == otherFiles && !f.Code.Unchecked()
}

// RecoveryDeletes returns the number of intact records that a broker's recovery would delete because of a finding, as far
// as the check has counted them.
func RecoveryDeletes(f *finding.Finding) int64 {
	if f.Detail.LostRecords == nil {
		return 0
	}
	return *f.Detail.LostRecords
}

// MostHarmfulFirst orders findings so that a list can be cut from its end. A warning that a broker would delete intact
// records counts as an error.
func MostHarmfulFirst(a, b *finding.Finding) int {
	isUrgent := func(f *finding.Finding) bool { return f.Severity == finding.Error || f.Detail.RecordsAtRisk }
	byStake := cmp.Or(
		order.TrueFirst(a.Severity > finding.Info, b.Severity > finding.Info),
		order.TrueFirst(isUrgent(a), isUrgent(b)),
		cmp.Compare(stakeOf(a), stakeOf(b)),
	)
	if byStake == 0 && stakeOf(a) == answers {
		byStake = finding.MostHarmfulFirst(a, b)
	}
	return cmp.Or(byStake, cmp.Compare(b.Severity, a.Severity), cmp.Compare(b.Records(), a.Records()))
}
