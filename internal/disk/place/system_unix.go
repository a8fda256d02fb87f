//go:build unix

package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// syncDir makes names durable. If a file system can't sync directories, it returns EINVAL or
// ENOTSUP. That is ignored, because nothing more can be done on such a file system.
func syncDir(dir *os.File) error {
	err := dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOTSUP) {
		return nil
	}
	return err
}

func owner(info fs.FileInfo) (uid, gid int) {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(stat.Uid), int(stat.Gid)
	}
	return -1, -1
}

// lockOutOtherRuns locks a directory against other runs of this program until dir is closed, which also happens
// when the process ends.
func lockOutOtherRuns(dir *os.File) (busy bool, err error) {
	err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	// Other errors mean that the file system has no locks, and the run continues without one.
	return errors.Is(err, syscall.EWOULDBLOCK), nil
}

// letOtherRunsIn releases that lock at once. Closing dir doesn't, for as long as a child that the program is just starting has
// a copy of its descriptor.
func letOtherRunsIn(dir *os.File) {
	_ = syscall.Flock(int(dir.Fd()), syscall.LOCK_UN) // dir is closed next
}

// fileStat describes what a name refers to.
type fileStat = unix.Stat_t

// lstatAt looks up a path, starting at an open directory. If the last element is a
// symbolic link, the result is the link itself.
func lstatAt(dir *os.File, path string) (e fileStat, err error) {
	if err := unix.Fstatat(int(dir.Fd()), path, &e, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return e, &fs.PathError{Op: "stat", Path: dir.Name() + "/" + path, Err: err}
	}
	return e, nil
}

func statPath(path string) (fileStat, error) {
	var e fileStat
	err := unix.Stat(path, &e)
	return e, err
}

func sameFile(a, b fileStat) bool { return a.Dev == b.Dev && a.Ino == b.Ino }

// onDisk reports whether the file system of e is on the block device disk. On Linux, that includes
// the device's partitions, and volumes that are built on them, for example with LVM. kafsck refuses to write
// to a disk that it is salvaging, because new files could overwrite the data to recover.
func onDisk(e, disk fileStat) bool {
	if disk.Mode&unix.S_IFMT != unix.S_IFBLK {
		return false
	}
	sysfsPath := func(device uint64) string {
		return fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(device), unix.Minor(device))
	}
	device, target := uint64(e.Dev), uint64(disk.Rdev) //nolint:unconvert // their type differs between systems
	wholeDisk, err := filepath.EvalSymlinks(sysfsPath(target))
	return device == target || err == nil && builtOn(sysfsPath(device), wholeDisk, 8)
}

// builtOn reports whether a block device is wholeDisk, is one of its partitions, or is a volume that uses one of
// these. Both are paths in /sys, where a partition is a subdirectory of its disk. depth limits how many layers of
// volumes are followed.
func builtOn(device, wholeDisk string, depth int) bool {
	path, err := filepath.EvalSymlinks(device)
	if err != nil || depth == 0 {
		return false
	}
	parts, _ := filepath.Glob(path + "/slaves/*")
	return path == wholeDisk || filepath.Dir(path) == wholeDisk ||
		slices.ContainsFunc(parts, func(part string) bool { return builtOn(part, wholeDisk, depth-1) })
}

// fileSystem identifies the file system of a file.
func fileSystem(_ string, info fs.FileInfo) string {
	return fmt.Sprint(info.Sys().(*syscall.Stat_t).Dev)
}
