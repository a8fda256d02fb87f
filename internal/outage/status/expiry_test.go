package status_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// cutTimeIndex leaves the first entries of a time index, and returns the moment just after
// which retention deletes the segment because of that.
func cutTimeIndex(t *testing.T, path string, entries int) time.Time {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data = data[:entries*indexfile.TimeEntrySize]
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
	return time.UnixMilli(int64(binary.BigEndian.Uint64(data[len(data)-indexfile.TimeEntrySize:]))).Add(store.DefaultRetention)
}

// Kafka 4.4.0 deletes a segment by the last entry that its .timeindex has left, even if
// only the closing one is gone.
func TestACutTimeIndexForbidsStartupWhileItsSegmentLooksTooOld(t *testing.T) {
	for _, name := range []string{"many-0/00000000000000000000.timeindex", "many-0/00000000000000001800.timeindex", "time-disorder-0/00000000000000000000.timeindex"} {
		path := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), name)
		for entries := len(fixture.ReadFile(t, "kafka-4.4.0/closed/"+name))/indexfile.TimeEntrySize - 1; entries > 0; entries-- {
			due := cutTimeIndex(t, path, entries)
			for after, want := range map[time.Duration]facts.When{0: facts.Later, time.Millisecond: facts.No, 10 * 365 * 24 * time.Hour: facts.Later} {
				for _, depth := range []facts.Depth{facts.Full, facts.Quick} {
					if depth == facts.Quick && strings.HasPrefix(name, "time-disorder") {
						continue // its largest time isn't near the end
					}
					s := storetest.At(t, due.Add(after), store.Options{}, filepath.Dir(path))
					r, err := status.Read(t.Context(), s, unasked, facts.Options{Depth: depth})
					if err != nil {
						t.Fatal(err)
					}
					if r.Start != want || !r.Failing() {
						t.Errorf("%s with %d entries, depth %d, %v after it is due: %s: %s", name, entries, depth, after, r.Start, r.Reason)
					}
				}
			}
		}
	}
}

// A recovery completes the time index before retention reads it.
func TestRetentionSeesTheRecoveredTimeIndex(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	due := cutTimeIndex(t, filepath.Join(dir, "many-0", "00000000000000001800.timeindex"), 1)
	for _, o := range []facts.Options{{}, {Unclean: true}, {Unclean: true, Forecast: true}, {Unclean: true, Depth: facts.Quick}} {
		s := storetest.At(t, due.Add(time.Millisecond), store.Options{}, filepath.Join(dir, "many-0"))
		r, err := facts.Read(t.Context(), s, o)
		if err != nil {
			t.Fatal(err)
		}
		if expiring := r.Dirs[0].Replicas[0].ExpiresEarly; (expiring == nil) != o.Unclean {
			t.Errorf("%+v: %+v expires", o, expiring)
		}
	}
}
