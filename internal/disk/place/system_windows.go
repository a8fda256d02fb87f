package place

import (
	"io/fs"
	"os"
	"path/filepath"
)

// syncDir does nothing: directories have no handle to flush, and NTFS journals its
// names.
func syncDir(*os.File) error { return nil }

// owner returns −1 for both, because files on Windows have no numeric owner and group.
func owner(fs.FileInfo) (uid, gid int) { return -1, -1 }

// grant does nothing: a new file inherits its owner and permissions from the
// directory.
func (a Access) grant(*os.File) error { return nil }

// lockOutOtherRuns would keep other runs of kafsck out of a directory. It does nothing:
// Windows can't lock directories, but files that another run has open can't be removed there.
func lockOutOtherRuns(*os.File) (busy bool, err error) { return false, nil }

func letOtherRunsIn(*os.File) {}

// fileStat describes what a name refers to.
type fileStat = fs.FileInfo

// lstatAt looks up a path, starting at a directory, which can't be renamed while it
// is open.
func lstatAt(dir *os.File, path string) (fileStat, error) {
	return os.Lstat(filepath.Join(dir.Name(), path))
}

func statPath(path string) (fileStat, error) { return os.Stat(path) }

func sameFile(a, b fileStat) bool { return os.SameFile(a, b) }

// onDisk reports whether a file is stored on a block device. It is always false, because kafsck can't read
// devices on Windows.
func onDisk(_, _ fileStat) bool { return false }

// fileSystem identifies the file system of a file.
func fileSystem(path string, _ fs.FileInfo) string { return filepath.VolumeName(path) }
