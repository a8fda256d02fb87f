package rebuild_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/rebuild"
)

func TestRefusalOfAFileSaysWhatToNameInstead(t *testing.T) {
	b := draw(t, "aa")
	b.write(b.file(0, ".log.deleted"), read(t, b.file(0, ".log")))
	checkpoint := b.file(0, "-0000000001.checkpoint")
	b.write(checkpoint, read(t, b.file(0, ".log")))
	for _, path := range []string{b.file(0, ".log.deleted"), checkpoint} {
		if _, err := b.rebuild(rebuild.Options{}, path); err == nil || !strings.Contains(err.Error(), "partition directory") {
			t.Errorf("%s: %v", filepath.Base(path), err)
		}
	}
}

func TestFailedPartitionDoesNotStopTheOthers(t *testing.T) {
	b := newBroker(t, true)
	out := t.TempDir()
	b.write(filepath.Join(out, "t-0"), nil)
	if plans, err := b.rebuild(rebuild.Options{OutDir: out}, b.root); err == nil || len(plans) != 3 {
		t.Errorf("%d plans, and the error %v", len(plans), err)
	}
}

func TestLogDirIsLockedOnlyForWritingInPlace(t *testing.T) {
	b := draw(t, "a")
	b.remove("../.lock")
	for range rebuild.Paths(t.Context(), []string{b.root}, rebuild.Options{}) {
		if _, err := os.Stat(filepath.Join(b.root, ".lock")); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a dry run has created .lock: %v", err)
		}
	}
}

// A run that selects its logs doesn't fail because it has left others unread.
func TestWhichRunsSelectTheirLogs(t *testing.T) {
	for _, c := range []struct {
		name    string
		options rebuild.Options
		want    bool
	}{
		{"all indexes", rebuild.Options{}, false},
		{"damaged indexes", rebuild.Options{OnlyDamaged: true}, false},
		{"the quick check", rebuild.Options{OnlyDamaged: true, Quick: true}, true},
		{"snapshots", rebuild.Options{Snapshots: true}, true},
		{"snapshots and indexes", rebuild.Options{Snapshots: true, Kinds: []indexfile.Kind{indexfile.Offset}}, false},
	} {
		if got := c.options.Scope().Selects; got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

func TestLogWithoutABaseOffsetIsRefused(t *testing.T) {
	b := draw(t, "aa")
	path := filepath.Join(b.root, "t-0", "server.log")
	b.write(path, []byte("INFO started"))
	if _, err := b.rebuild(rebuild.Options{}, path); err == nil || !strings.Contains(err.Error(), "partition directory") {
		t.Error(err)
	}
}
