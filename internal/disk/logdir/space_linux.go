package logdir

import "golang.org/x/sys/unix"

// blockOf returns the size in bytes of the blocks that statfs counts. Bsize is only the best size
// for a transfer.
func blockOf(disk *unix.Statfs_t) int64 { return int64(disk.Frsize) } //nolint:unconvert // its type differs between processors

func isFUSE(disk *unix.Statfs_t) bool { return disk.Type == unix.FUSE_SUPER_MAGIC }
