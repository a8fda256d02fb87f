package finding

import "testing"

// Without these columns, one command says that the broker starts and another that it stops.
func TestEveryRowSaysWhatItsCodeMeans(t *testing.T) {
	for _, e := range Explanations() {
		if e.class == 0 {
			t.Errorf("%s: its row has no class", e.Code)
		}
		if e.ifOutsidePartition == 0 {
			t.Errorf("%s: its row doesn't say whether the broker starts (ifOutsidePartition)", e.Code)
		}
		if e.precondition == "" {
			t.Errorf("%s: its row names no claim", e.Code)
		}
		if e.remoteConsequence != "" && e.remoteConsequence != remoteConsequence(e.Code) {
			t.Errorf("%s: its class decides the consequence in remote storage, so that of its row is never shown", e.Code)
		}
		if e.class == Informs && e.Severity == Error {
			t.Errorf("%s: an error needs a class with a remedy", e.Code)
		}
	}
}

func TestShortName(t *testing.T) {
	for code, want := range map[Code]string{
		LogTornTail:         "torn end",
		TimeIndexMissing:    "no .timeindex",
		TimeIndexMismatch:   "wrong .timeindex",
		LogGarbage:          "damaged bytes",
		OffsetBelowBase:     "wrong offset",
		MetadataGap:         "metadata gap",
		"of-a-newer-kafsck": "of a newer kafsck",
	} {
		if got := code.ShortName(); got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}
