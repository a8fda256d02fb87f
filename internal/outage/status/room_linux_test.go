package status_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sort"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// smallDisk is a file system in memory, with a log dir.
type smallDisk struct {
	*testing.T
	mount, data string
}

func newSmallDisk(t *testing.T, logDir string) smallDisk {
	mount := t.TempDir()
	if err := unix.Mount("none", mount, "tmpfs", 0, "size=64m,nr_inodes=10000"); err != nil {
		t.Skip("may not mount:", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(mount, unix.MNT_DETACH) })
	d := smallDisk{t, mount, filepath.Join(mount, "data")}
	if out, err := exec.Command("cp", "-R", "--sparse=always", logDir, d.data).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return d
}

// leave resizes the disk, so that so many blocks and inodes are free.
func (d smallDisk) leave(blocks, inodes int64, flags uintptr) {
	d.Helper()
	space, err := logdir.Disk.Space(d.mount)
	if err == nil {
		sizes := fmt.Sprintf("size=%d,nr_inodes=%d", space.Size-space.Free+blocks*space.Block, space.Inodes-space.FreeInodes+inodes)
		err = unix.Mount("", d.mount, "", unix.MS_REMOUNT|flags, sizes)
	}
	if err != nil {
		d.Fatal(err)
	}
}

func (d smallDisk) status() *status.Report {
	d.Helper()
	r, err := status.Read(d.Context(), storetest.Open(d.T, d.data), unasked, facts.Options{})
	if err != nil {
		d.Fatal(err)
	}
	return r
}

// dropIndexes does what people do to make room.
func (d smallDisk) dropIndexes() {
	indexes, _ := filepath.Glob(filepath.Join(d.data, "*", "*index"))
	for _, index := range indexes {
		if err := os.Remove(index); err != nil {
			d.Fatal(err)
		}
	}
}

// least returns the least number of free blocks, or of inodes, with which the broker may start.
func (d smallDisk) least(leave func(n int64)) int64 {
	return int64(sort.Search(plenty, func(n int) bool {
		leave(int64(n))
		return d.status().Start == facts.Yes
	}))
}

const plenty = 2048

func TestRoom(t *testing.T) {
	d := newSmallDisk(t, newScene(t).At("data"))
	for _, c := range []struct {
		blocks, inodes int64
		flags          uintptr
		want           facts.When
	}{
		{plenty, plenty, 0, facts.Yes},
		{0, plenty, 0, facts.No},
		{plenty, 0, 0, facts.No},
		{3, plenty, 0, facts.Later},
		{plenty, 3, 0, facts.Later},
		{plenty, plenty, unix.MS_RDONLY, facts.Yes},
		{0, plenty, unix.MS_RDONLY, facts.Later},
		{plenty, 0, unix.MS_RDONLY, facts.Later},
		{3, plenty, unix.MS_RDONLY, facts.Later},
	} {
		d.leave(c.blocks, c.inodes, c.flags)
		if r := d.status(); r.Start != c.want || c.want != facts.Yes && firstReason(r) != finding.DiskFull {
			t.Errorf("%+v: %s (%s)", c, r.Start, r.Reason)
		}
	}
	inodes := func(n int64) { d.leave(plenty, n, 0) }
	before := d.least(inodes)
	d.dropIndexes()
	if after := d.least(inodes); after <= before || after == plenty {
		t.Errorf("the start needs %d inodes with its indexes, and %d without", before, after)
	}
}
