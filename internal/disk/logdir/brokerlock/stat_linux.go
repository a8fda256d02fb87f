package brokerlock

import "golang.org/x/sys/unix"

// blockDeviceOf returns the disk that has a file. It is unknown for file systems with made-up device numbers, because
// some of them, such as btrfs, report other numbers for their locks than for their files.
func blockDeviceOf(path string) device {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil {
		return device{}
	}
	number := uint64(stat.Dev) //nolint:unconvert // the type depends on the architecture
	if unix.Major(number) == 0 {
		return device{}
	}
	return device{major: unix.Major(number), minor: unix.Minor(number)}
}

// inodeOf returns the inode number of a file, or 0 if that is unknown.
func inodeOf(path string) uint64 {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil {
		return 0
	}
	return stat.Ino
}

// Owner returns the user and the group with which the process runs.
func (p Process) Owner() (uid, gid uint32, isKnown bool) {
	var stat unix.Stat_t
	err := unix.Stat(p.path(), &stat)
	return stat.Uid, stat.Gid, err == nil
}
