package status

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/store/storetest"
)

// Kafka 4.4.0 deletes a segment by the last entry that its .timeindex has left.
func TestACutTimeIndexFailsOnceItsSegmentLooksTooOld(t *testing.T) {
	dir := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "many-0")
	if err := os.Truncate(filepath.Join(dir, "00000000000000000000.timeindex"), 12); err != nil {
		t.Fatal(err)
	}
	for year, want := range map[int]When{2020: Later, 2040: No} {
		r, err := Read(t.Context(), storetest.Open(t, dir), Options{Now: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)})
		if err != nil {
			t.Fatal(err)
		}
		if r.Start != want || r.Failing() != (want == No) {
			t.Errorf("in %d: %s: %s", year, r.Start, r.Reason)
		}
	}
}
