package recordbatch

import "testing"

func TestGarbageIsDescribedOnce(t *testing.T) {
	err := regionError(0, 189, ErrGarbage, "%d bytes are not a batch", 189)
	if want := "position 0: 189 bytes are not a batch"; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
}
