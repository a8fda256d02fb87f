//go:build unix

package readonly

import "syscall"

// MostOpen returns how many files the process may have open, or 0 if that is unknown. It caps the
// result, because the limit may be infinite.
func MostOpen() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int64(min(limit.Cur, 1<<20))
}
