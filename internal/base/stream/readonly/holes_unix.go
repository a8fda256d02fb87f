//go:build linux || darwin || freebsd

package readonly

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// isSparse reports whether less space is allocated than the size. That is also true
// on file systems with compression, which then report no holes.
func isSparse(info fs.FileInfo) bool { return Stored(info) < info.Size() }

// Stored returns how many bytes of a file are on the disk.
func Stored(info fs.FileInfo) int64 {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return info.Size()
	}
	return min(info.Size(), stat.Blocks*512) // always in units of 512 bytes, whatever the block size
}

// seekData looks for the next data from position on. ended reports that there is
// none up to the end of the file. known is false if the file system can't tell.
func seekData(f *os.File, position int64) (next int64, ended, known bool) {
	next, err := f.Seek(position, unix.SEEK_DATA) // other reads use explicit positions, so seeking is safe
	if errors.Is(err, unix.ENXIO) {
		return 0, true, true
	}
	return next, false, err == nil
}

// nextHole returns the first position, after a position in data, at which a hole
// begins, or the size of the file.
func (f *File) nextHole(position int64) int64 {
	if !f.sparse {
		return f.size
	}
	next, err := f.file.Seek(position, unix.SEEK_HOLE)
	if err != nil || next <= position {
		return f.size
	}
	return next
}
