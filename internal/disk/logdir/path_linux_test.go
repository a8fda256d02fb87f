package logdir

import (
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// A pod's volume is mounted twice on its node.
func TestABindMountIsTheSameLogDir(t *testing.T) {
	dir, again := fixture.Copy(t, "kafka-4.4.0/closed"), t.TempDir()
	if err := syscall.Mount(dir, again, "", syscall.MS_BIND, ""); err != nil {
		t.Skip("this user can't mount: ", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(again, syscall.MNT_DETACH) })
	fsys, partition := NewFS(t.Context(), FSOptions{}), filepath.Join(again, "many-0")
	if got := fsys.Distinct([]string{partition, dir, again}); !slices.Equal(got, []string{dir}) {
		t.Errorf("distinct: %v", got)
	}
	want := fsys.ListLogDir(dir)
	if p, err := fsys.Partition(partition); err != nil || p.LogDir() != want {
		t.Errorf("the partition is in another log dir: %v", err)
	}
}
