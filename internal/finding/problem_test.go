package finding

import "testing"

func TestWhichFindingsAreProblems(t *testing.T) {
	const never = Error + 1
	for code, from := range map[Code]Severity{
		IndexMissing:     Info,
		PartitionStray:   Warning,
		TimeIndexMissing: Warning,
		TransactionGhost: Warning,
		BatchCRCMismatch: Error,
		Unsupported:      never,
	} {
		for _, severity := range []Severity{Info, Warning, Error} {
			if got := IsProblem(&Finding{Code: code, Severity: severity}); got != (severity >= from) {
				t.Errorf("%s as %s: got %t", code, severity, got)
			}
		}
	}
}
