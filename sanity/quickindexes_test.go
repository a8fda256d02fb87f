package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// The files of real brokers give no finding, and hardly any log has to be read
// for that.
func TestRealIndexesPassTheScreen(t *testing.T) {
	var failed []string
	segments := 0
	for captured := range fixture.Partitions(t) {
		opened := storetest.Open(t, captured.Dir(t))
		p := opened.Targets()[0].Partition
		check := newIndexCheck(t.Context(), opened, p, situation.Of(p), Options{})
		if check.quickIndexes(); len(check.report.findings) > 0 {
			t.Errorf("%s: %v", captured, check.report.findings)
		}
		segments += len(p.Segments)
		for _, s := range In(opened).Suspects(t.Context(), p, p.Segments) {
			failed = append(failed, s.Log.Path)
		}
	}
	if segments < 300 || len(failed) > segments/100 {
		t.Errorf("%d of %d segments fail: %v", len(failed), segments, failed)
	}
}
