package statusview

import (
	"testing"

	"github.com/kafsck/kafsck/internal/status"
)

func TestAnUpperBoundSaysWhatItLeavesOut(t *testing.T) {
	for want, loss := range map[string]status.Loss{
		"up to 40 records":    {Records: 40, StartUnknown: true},
		"at least 40 records": {Records: 40, MayBeMore: true},
		"up to 40 records (not counting any past the last known offset)": {Records: 40, StartUnknown: true, MayBeMore: true},
	} {
		if got := lossAmount(status.Losses{loss}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
