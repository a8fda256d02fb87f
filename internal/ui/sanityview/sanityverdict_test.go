package sanityview

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

func TestEachFaultCountsOnce(t *testing.T) {
	const e, w, n = finding.Error, finding.Warning, finding.Info
	of := func(severities ...finding.Severity) (fault faults.Fault) {
		for _, severity := range severities {
			fault = append(fault, &finding.Finding{Code: finding.IndexSize, Severity: severity})
		}
		return fault
	}
	known := func(fault faults.Fault) faults.Fault {
		fault.Lead().Detail.Baseline = true
		return fault
	}
	for want, list := range map[string][]faults.Fault{
		"0 errors":                    nil,
		"1 error, 2 warnings":         {of(e), of(w), of(w)},
		"1 error, 1 note":             {of(e, e, w), of(n)},
		"0 errors, 2 warnings":        {of(w, w), of(w)},
		"0 new errors, 1 known error": {known(of(e, e))},
		"1 new error, 1 new warning, 1 known error, 1 known warning": {of(e), of(w), known(of(e)), known(of(w))},
	} {
		var shown shownFindings
		for _, fault := range list {
			shown.add(fault)
		}
		if got := shown.counts(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
