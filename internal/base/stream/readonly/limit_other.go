//go:build !unix

package readonly

// MostOpen returns how many files the process may have open.
func MostOpen() int64 { return 1024 }
