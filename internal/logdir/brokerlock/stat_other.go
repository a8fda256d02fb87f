//go:build !linux

package brokerlock

// Only Linux lists its locks, so other systems have nothing to compare these numbers with.

func blockDeviceOf(string) device { return device{} }

func inodeOf(string) uint64 { return 0 }
