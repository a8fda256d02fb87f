package logdir

import (
	"math"
	"testing"

	"golang.org/x/sys/unix"
)

func TestUnknownSpaceIsNotFull(t *testing.T) {
	const minusOne = math.MaxUint64
	for name, c := range map[string]struct {
		disk                    unix.Statfs_t
		lacksBytes, lacksInodes bool
	}{
		"ext4 with room":        {disk: unix.Statfs_t{Blocks: 9, Bfree: 5, Bavail: 4, Files: 9, Ffree: 1}},
		"ext4 without blocks":   {disk: unix.Statfs_t{Blocks: 9, Bfree: 1, Files: 9, Ffree: 1}, lacksBytes: true},
		"ext4 without inodes":   {disk: unix.Statfs_t{Blocks: 9, Bfree: 5, Bavail: 4, Files: 9}, lacksInodes: true},
		"btrfs":                 {disk: unix.Statfs_t{Blocks: 9, Bfree: 5, Bavail: 4}},
		"CephFS":                {disk: unix.Statfs_t{Blocks: 9, Bfree: 5, Bavail: 5, Files: 5321, Ffree: minusOne}},
		"CephFS without blocks": {disk: unix.Statfs_t{Blocks: 9, Files: 5321, Ffree: minusOne}, lacksBytes: true},
		"rclone":                {disk: unix.Statfs_t{Type: unix.FUSE_SUPER_MAGIC, Blocks: 9, Bfree: 5, Bavail: 5, Files: 1e9}},
		"FUSE without statfs":   {disk: unix.Statfs_t{Type: unix.FUSE_SUPER_MAGIC}},
		"unknown free blocks":   {disk: unix.Statfs_t{Blocks: 9, Bfree: minusOne, Bavail: minusOne}},
	} {
		c.disk.Frsize = 4096
		space := spaceOf(&c.disk)
		lacksInodes := space.Inodes != 0 && space.FreeInodes < 1
		if space.Lacks(1) != c.lacksBytes || lacksInodes != c.lacksInodes {
			t.Errorf("%s: %+v", name, space)
		}
	}
}
