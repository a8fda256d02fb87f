//go:build !linux

package brokerlock

// Only Linux lists its locks and processes, so other systems have no use for these numbers.

func blockDeviceOf(string) device { return device{} }

func inodeOf(string) uint64 { return 0 }

// Owner returns the user and the group with which the process runs.
func (Process) Owner() (uid, gid uint32, isKnown bool) { return 0, 0, false }
