//go:build unix

package usage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// proposedLogs returns the logs that Free would delete.
func proposedLogs(t *testing.T, r *Report) (logs []string) {
	t.Helper()
	list, _, err := r.Free(1 << 40)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range list {
		logs = append(logs, p.Files...)
	}
	return slices.DeleteFunc(logs, func(path string) bool { return filepath.Ext(path) != ".log" })
}

// linkSegment gives each file of a segment a second name in dir, as cp -al does.
func linkSegment(t *testing.T, log, dir string) {
	t.Helper()
	files, _ := filepath.Glob(strings.TrimSuffix(log, "log") + "*")
	for _, file := range files {
		if err := os.Link(file, filepath.Join(dir, filepath.Base(file))); err != nil {
			t.Fatal(err)
		}
	}
}

// Whichever segments a backup shares, the proposal reaches from the oldest segment to the last one that frees space.
func TestHardLinksLeaveNoGap(t *testing.T) {
	report := scanDir(t, filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1/due-0"), Options{})
	expired := proposedLogs(t, report)
	if len(expired) < 2 {
		t.Fatal("too few expired segments:", expired)
	}
	for linked := range 1 << len(expired) { // one bit for each segment
		backup := t.TempDir()
		var want []string
		for i, log := range expired {
			if linked&(1<<i) == 0 {
				want = expired[:i+1]
			} else {
				linkSegment(t, log, backup)
			}
		}
		if got := proposedLogs(t, report); !slices.Equal(got, want) {
			t.Errorf("linked %b: got %d logs, want the first %d", linked, len(got), len(want))
		}
		if err := os.RemoveAll(backup); err != nil {
			t.Fatal(err)
		}
	}
}
