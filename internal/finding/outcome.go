package finding

import "github.com/kafsck/kafsck/internal/outcome"

// OutcomeOf returns what a finding means for the exit code. A warning only counts if it may cost records.
func OutcomeOf(f *Finding) outcome.Outcome {
	isWarning := f.Severity == Warning
	switch {
	case f.Code.Unchecked():
		return outcome.Failed
	case f.Severity == Error, isWarning && f.Detail.RecordsAtRisk:
		return outcome.Damage
	case isWarning && (f.Code == RecordsUncertain || f.Code == OffsetGap): // with a harmless cause in sight, they are notes
		return outcome.Incomplete
	}
	return outcome.Fine
}
