package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
)

// The files of real brokers give no finding, and hardly any log has to be read
// for that.
func TestRealIndexesPassTheScreen(t *testing.T) {
	var segments, failed []string
	for captured := range fixture.Partitions(t) {
		p, err := logdir.Disk.Partition(captured.Dir(t))
		if err != nil {
			t.Fatal(err)
		}
		if found, err := QuickIndexes(t.Context(), p, Options{}); err != nil || len(found) > 0 {
			t.Errorf("%s: %v, %v", captured, found, err)
		}
		check := newIndexCheck(t.Context(), p, Options{})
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
