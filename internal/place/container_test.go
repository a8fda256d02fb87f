//go:build unix

package place

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/logdir"
)

func TestContainerDiscardsWhatIsOnNoMount(t *testing.T) {
	root := nearestExisting(t.TempDir())
	at := func(name string) string { return filepath.Join(root, name) }
	for _, dir := range []string{"volume/data/orders-0", "work", "layer/data"} {
		if err := os.MkdirAll(at(dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(
		os.WriteFile(at("volume/data/meta.properties"), nil, 0o644),
		os.Symlink(at("work"), at("layer/to-work")),
		os.Symlink(at("layer"), at("work/to-layer")),
	); err != nil {
		t.Fatal(err)
	}
	isMountPoint := func(dir string) bool { return slices.Contains([]string{at("volume"), at("work")}, dir) }
	onVolume := newContainer(logdir.Disk, []string{at("layer/data"), at("volume/data")}, isMountPoint)
	inLayer := newContainer(logdir.Disk, []string{at("layer/data")}, isMountPoint)
	var host Container
	for path, want := range map[string]struct{ discards, needsMount bool }{
		"OUT":                  {true, true},
		"layer/new/OUT":        {true, true},
		"work/to-layer/OUT":    {true, true},
		"work":                 {false, false},
		"work/new/OUT":         {false, false},
		"layer/to-work/OUT":    {false, false},
		"volume":               {false, false},
		"volume/data":          {false, true},
		"volume/data/orders-0": {false, true},
	} {
		if discards, needsMount := onVolume.Discards(at(path)), onVolume.NeedsMountFor(at(path)); discards != want.discards || needsMount != want.needsMount {
			t.Errorf("%s: discards %t, needs a mount %t, want %+v", path, discards, needsMount, want)
		}
		if inLayer.NeedsMountFor(at(path)) || host.NeedsMountFor(at(path)) {
			t.Errorf("%s: a warning without a source on a volume", path)
		}
	}
}

func TestScratchNamesTheVariableForItsDirectory(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "none"))
	if _, err := NewScratch(); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "TMPDIR") {
		t.Error(err)
	}
}

func TestSharedMemoryDoesNotOutliveAContainer(t *testing.T) {
	if !IsMountPoint("/dev/shm") || !isInMemory("/dev/shm") {
		t.Skip("this system has no /dev/shm in memory")
	}
	if isLastingMount("/dev/shm") {
		t.Error("it counts as a lasting mount")
	}
}
