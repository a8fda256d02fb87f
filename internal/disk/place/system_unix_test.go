//go:build unix

package place

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

// The directories have the layout of block devices in Linux's sysfs.
func TestWhichDevicesAreBuiltOnADisk(t *testing.T) {
	root := rootWith(t, "sda/sda1", "sdb/sdb1", "dm-0/slaves", "dm-1/slaves", "cycle/slaves")
	require(t, errors.Join(
		root.Symlink("../../sda/sda1", "dm-0/slaves/sda1"),
		root.Symlink("../../dm-0", "dm-1/slaves/dm-0"),
		root.Symlink("..", "cycle/slaves/cycle"),
	))
	for device, want := range map[string]bool{"sda": true, "sda/sda1": true, "dm-1": true, "sdb/sdb1": false, "cycle": false, "absent": false} {
		if got := builtOn(filepath.Join(root.Name(), device), filepath.Join(root.Name(), "sda"), 8); got != want {
			t.Errorf("%s: got %t", device, got)
		}
	}
}

func TestOnlyTheBlockDeviceOfAFileSystemIsItsDisk(t *testing.T) {
	for _, c := range []struct {
		name   string
		source fileStat
		want   bool
	}{
		{"its block device", fileStat{Mode: syscall.S_IFBLK, Rdev: 7}, true},
		{"another block device", fileStat{Mode: syscall.S_IFBLK, Rdev: 8}, false},
		{"a character device with the same number", fileStat{Mode: syscall.S_IFCHR, Rdev: 7}, false},
	} {
		if got := onDisk(fileStat{Dev: 7}, c.source); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

// The root of every ext4 file system has inode 2.
func TestRootsOfTwoDisksAreDifferentDirectories(t *testing.T) {
	if sameFile(fileStat{Dev: 1, Ino: 2}, fileStat{Dev: 2, Ino: 2}) {
		t.Error("they count as the same")
	}
}

// On Linux, a pipe answers like a file system that can't sync directories.
func TestUnsupportedSyncIsNoError(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems return other errors for a pipe")
	}
	r, w, err := os.Pipe()
	require(t, err)
	require(t, errors.Join(syncDir(r), r.Close(), w.Close()))
}
