//go:build unix && !linux

package logdir

import (
	"bytes"

	"golang.org/x/sys/unix"
)

// blockOf returns the size in bytes of the blocks that statfs counts.
func blockOf(disk *unix.Statfs_t) int64 { return int64(disk.Bsize) }

func isFUSE(disk *unix.Statfs_t) bool { return bytes.Contains(disk.Fstypename[:], []byte("fuse")) }
