//go:build unix

package logdir

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// mountedReadOnly is ST_RDONLY on Linux, and MNT_RDONLY elsewhere.
const mountedReadOnly = 1

func spaceAt(path string) (Space, error) {
	var disk unix.Statfs_t
	var file unix.Stat_t
	if err := unix.Statfs(path, &disk); err != nil {
		return Space{}, err
	}
	if err := unix.Stat(path, &file); err != nil {
		return Space{}, err
	}
	space := spaceOf(&disk)
	space.ID = fmt.Sprint(file.Dev)
	return space, nil
}

// spaceOf converts the answer of statfs. A file system that doesn't know a figure makes one up, which must not look
// like a full disk. For example, CephFS has −1 free inodes, and FUSE leaves at 0 whatever its driver doesn't fill in.
//
//nolint:unconvert,nolintlint // the types differ between systems
func spaceOf(disk *unix.Statfs_t) Space {
	space := Space{Block: blockOf(disk), ReadOnly: disk.Flags&mountedReadOnly != 0}

	size := int64(disk.Blocks) * space.Block
	free := int64(disk.Bavail) * space.Block
	// On BSD, free is negative once root has used a part of its reserve, but freeForRoot never is.
	freeForRoot := int64(disk.Bfree) * space.Block
	if size > 0 && freeForRoot >= 0 {
		space.Size = size
		space.Free = free
		space.Reserved = freeForRoot - free
	} else {
		space.Unmeasured = true
	}

	inodes := int64(disk.Files)
	freeInodes := int64(disk.Ffree)
	isPossible := 0 <= freeInodes && freeInodes <= inodes
	mayBeUnset := freeInodes == 0 && isFUSE(disk)
	if isPossible && !mayBeUnset {
		space.Inodes = inodes
		space.FreeInodes = freeInodes
	}
	return space
}
