package ui

import (
	"testing"

	"github.com/kafsck/kafsck/internal/salvage"
)

func TestGapList(t *testing.T) {
	gaps := []*salvage.Gap{{FirstOffset: 3, LastOffset: 3}, {FirstOffset: 7, LastOffset: 9}}
	for _, c := range []struct {
		gaps    []*salvage.Gap
		missing int64
		want    string
	}{
		{gaps: gaps, missing: 4, want: " (3, 7 to 9)"},
		{gaps: gaps, missing: 6, want: " (including 3, 7 to 9)"},
		{missing: 2},
	} {
		if got := gapList(c.gaps, c.missing); got != c.want {
			t.Errorf("%d missing offsets: got %q, want %q", c.missing, got, c.want)
		}
	}
}
