package finding

import "github.com/kafsck/kafsck/internal/base/outcome"

// OutcomeOf returns what a finding means for the exit code. A warning only counts if it may cost records.
func OutcomeOf(f *Finding) outcome.Outcome {
	isWarning := f.Severity == Warning
	switch {
	case f.Code.Unchecked():
		return outcome.Failed
	case f.Severity == Error, isWarning && f.Detail.RecordsAtRisk:
		return outcome.Damage
	case isWarning && (f.Code.IsLack() || f.Detail.MayHideBatches): // with a harmless cause in sight, a gap is a note
		return outcome.Incomplete
	}
	return outcome.Fine
}

// IsLack reports whether the code is for offsets that no batch has, without any damaged bytes in their place.
func (c Code) IsLack() bool { return c.IsProvedLack() || c == RecordsUncertain || c == OffsetGap }

// IsProvedLack reports whether such offsets are known to have had records.
func (c Code) IsProvedLack() bool { return c == RecordsMissing || c == MetadataGap }
