package sanityview

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/sanity"
)

func TestOtherTotalsAreOnlyNamedIfTheyDiffer(t *testing.T) {
	combined := sanity.Summary{Errors: 1, Warnings: 1, Infos: 1}
	for want, separate := range map[string]sanity.Summary{
		"":                        combined,
		"3 errors.":               {Errors: 3, Warnings: 1, Infos: 1},
		"2 warnings and 4 notes.": {Errors: 1, Warnings: 2, Infos: 4},
	} {
		shown := shownFindings{checked: combined, separate: separate}
		if _, got, _ := strings.Cut(shown.otherTotals(), " count "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
