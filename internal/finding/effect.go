package finding

import "strings"

// EffectOf returns the consequence of a finding. Only the check of a whole partition works out what damaged bytes in a
// log cost, so without that, the result says what they usually do.
func EffectOf(f *Finding) string {
	isDamagedLog := f.Code.Class() == BrokenBytes && f.Severity == Error && strings.HasSuffix(f.File, ".log")
	if f.Broker == "" && isDamagedLog {
		return "consumers can get stuck here, and a broker's recovery can truncate the log here"
	}
	return f.Broker
}
