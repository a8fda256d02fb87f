package logdir

import (
	"path/filepath"

	"golang.org/x/sys/windows"
)

// spaceAt returns the size and the free space of the volume that has path.
func spaceAt(path string) (Space, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Space{}, err
	}
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return Space{}, err
	}
	const (
		blockSize = 4096    // assumed; it is the default cluster size of NTFS
		most      = 1 << 62 // keeps the sizes within an int64
	)
	var free, size uint64
	err = windows.GetDiskFreeSpaceEx(name, &free, &size, nil)
	return Space{Size: int64(min(size, most)), Free: int64(min(free, most)), Block: blockSize, ID: filepath.VolumeName(path)}, err
}
