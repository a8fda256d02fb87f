//go:build !linux && !darwin && !freebsd

package readonly

import (
	"io/fs"
	"os"
)

// On these systems kafsck can't find the holes of a sparse file, so it reads their zeros like any data.

func isSparse(fs.FileInfo) bool { return false }

func (f *File) nextHole(int64) int64 { return f.size }

// Stored returns how many bytes of a file are on the disk.
func Stored(info fs.FileInfo) int64 { return info.Size() }

// seekData would find the next data after a hole. Here the answer is never known.
func seekData(_ *os.File, position int64) (next int64, ended, known bool) {
	return position, false, false
}
