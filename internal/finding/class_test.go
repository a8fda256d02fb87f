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
		if e.class == Informs && e.Severity == Error {
			t.Errorf("%s: an error needs a class with a remedy", e.Code)
		}
	}
}
