//go:build unix

package logdir

import (
	"io/fs"
	"syscall"
)

// StatOnDisk returns the disk space of a file.
func StatOnDisk(info fs.FileInfo) OnDisk {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return OnDisk{Bytes: info.Size()}
	}
	d := OnDisk{Bytes: stat.Blocks * 512, Known: true, inode: inode{uint64(stat.Dev), stat.Ino}} //nolint:unconvert // the type depends on the system
	if stat.Nlink > 1 && !info.IsDir() {
		d.Shared = d.inode // lets callers count a file with several hard links once
	}
	return d
}
