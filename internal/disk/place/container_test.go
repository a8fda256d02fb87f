//go:build unix

package place

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/mounttable"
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
	mounts := mounttable.Table{{Point: at("volume")}, {Point: at("work")}}
	onVolume := newContainer(logdir.Disk, []string{at("layer/data"), at("volume/data")}, mounts)
	inLayer := newContainer(logdir.Disk, []string{at("layer/data")}, mounts)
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

func TestOnlySomeMountsOutliveAContainer(t *testing.T) {
	mounts := mounttable.Parse(`1 0 0:50 / / rw - overlay overlay rw
2 1 7:1 / /data rw shared:1 - ext4 /dev/sdb rw
3 1 0:51 / /var/tmp rw - tmpfs tmpfs rw
4 2 0:52 / /data/in\040memory rw - tmpfs tmpfs rw
5 1 8:1 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/work /work rw - ext4 /dev/sda rw
6 5 7:2 / /work/claim rw - xfs /dev/sdc rw
7 1 0:30 /results /host rw - tmpfs tmpfs rw
8 1 7:3 / /covered rw - ext4 /dev/sdd rw
9 8 0:53 / /covered rw - tmpfs tmpfs rw
cut off
`)
	for path, want := range map[string]struct{ lasts, isVolume bool }{
		"/OUT":                {false, false},
		"/database":           {false, false},
		"/var/tmp/OUT":        {false, false},
		"/data/OUT":           {true, true},
		"/data/in memory/OUT": {false, true},
		"/work":               {false, true},
		"/work/claim/OUT":     {true, true},
		"/host/OUT":           {true, true},
		"/covered/OUT":        {false, true},
	} {
		if m := mounts.At(path); m.Lasts() != want.lasts || m.IsVolume() != want.isVolume {
			t.Errorf("%s is on %+v, want %+v", path, m, want)
		}
	}
}

func TestResultsBesideTheirSourcesLastAsLong(t *testing.T) {
	workspace := nearestExisting(t.TempDir())
	claim := nearestExisting(t.TempDir())
	mounts := mounttable.Table{{Point: workspace, Root: "/", Kind: "tmpfs"}, {Point: claim}}
	if newContainer(logdir.Disk, []string{workspace}, mounts).Discards(workspace) {
		t.Error("a warning although the source is deleted too")
	}
	if !newContainer(logdir.Disk, []string{workspace, claim}, mounts).Discards(workspace) {
		t.Error("no warning although one source stays")
	}
}
