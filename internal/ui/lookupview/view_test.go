package lookupview

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/segments/lookup"
)

func TestNotesAboutTheLogStart(t *testing.T) {
	in := &lookup.Partition{LogStart: 5}
	for want, r := range map[string]*lookup.Result{
		"":                                     {Found: &lookup.Found{HasRecord: true, Offset: 5}},
		"this record is deleted":               {Found: &lookup.Found{HasRecord: true, Offset: 4}},
		"before offset 9 are probably deleted": {LikelyLogStart: 9},
		"log start offset 900 was ignored":     {StartPastEnd: 900},
	} {
		got := strings.Join(append(caveats(in, r), missingFromTable(in, r)...), "\n")
		if !strings.Contains(got, want) || (got == "") != (want == "") || strings.Contains(got, "\n") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
