package place

import (
	"os"

	"golang.org/x/sys/unix"
)

// flushAll writes everything in the file system to disk.
func flushAll(dir *os.File) { _ = unix.Syncfs(int(dir.Fd())) }

// flush starts writing a range of a file to disk.
func flush(f *os.File, from, size int64) {
	_ = unix.SyncFileRange(int(f.Fd()), from, size, unix.SYNC_FILE_RANGE_WRITE)
}
