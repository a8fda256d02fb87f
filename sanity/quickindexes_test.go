package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/store/storetest"
)

// The files of real brokers give no finding, and hardly any log has to be read
// for that.
func TestRealIndexesPassTheScreen(t *testing.T) {
	var segments, failed []string
	for captured := range fixture.Partitions(t) {
		opened := storetest.Open(t, captured.Dir(t))
		p := opened.Targets()[0].Partition
		check := newIndexCheck(t.Context(), opened, p, Options{})
		if check.quickIndexes(); len(check.report.findings) > 0 {
			t.Errorf("%s: %v", captured, check.report.findings)
		}
		for _, s := range p.Segments {
			if segments = append(segments, p.Path); !check.screen(&s) {
				failed = append(failed, s.Log.Path)
			}
		}
	}
	if len(segments) < 300 || len(failed) > len(segments)/100 {
		t.Errorf("%d of %d segments fail: %v", len(failed), len(segments), failed)
	}
}
