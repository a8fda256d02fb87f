package finding

import "strings"

// EffectOf returns the consequence of a finding. Only the check of a whole partition works out what damaged bytes in a
// log cost, so without that, the result says what they usually do.
func EffectOf(f *Finding) string {
	isDamagedLog := f.Code.Class() == BrokenBytes && strings.HasSuffix(f.File, ".log")
	switch {
	case f.Broker != "" || !isDamagedLog:
	case f.Severity == Warning && f.Code.IsTail(): // as a crash leaves it
		return "recovery truncates the log here"
	case f.Severity == Error:
		return "consumers can get stuck here, and a broker's recovery can truncate the log here"
	}
	return f.Broker
}

// OnlySlowsFetches reports whether a finding is a warning about an .index that gives right answers, but only after a long
// scan of the log.
func OnlySlowsFetches(f *Finding) bool {
	return f.Severity == Warning && (f.Code == IndexEntriesMissing || f.Code == IndexPreallocated)
}

// SuggestsLongerLog reports whether a finding is about index entries outside their log. The log may then have lost
// records, and rebuilding the index would be the wrong advice.
func SuggestsLongerLog(f Finding) bool {
	return f.Code == IndexBeyondLog || f.Code == IndexOffsetOutOfRange || f.Code == TimeIndexOffsetOutOfRange
}
