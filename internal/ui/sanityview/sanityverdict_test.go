package sanityview

import (
	"testing"

	"github.com/kafsck/kafsck/sanity"
)

func TestCountsSayWhatNotesWouldList(t *testing.T) {
	for want, shown := range map[string]shownFindings{
		"0 errors":            {},
		"1 error, 2 warnings": {checked: sanity.Summary{Errors: 1, Warnings: 2}},
		"0 errors, 1 note (--notes lists it)": {
			checked: sanity.Summary{Infos: 1}, separate: sanity.Summary{Infos: 1}, offeredFlag: "--notes",
		},
		"1 error, 1 note (--notes lists all 4 findings)": {
			checked: sanity.Summary{Errors: 1, Infos: 1}, separate: sanity.Summary{Errors: 3, Infos: 1}, offeredFlag: "--notes",
		},
	} {
		if got := shown.counts(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
