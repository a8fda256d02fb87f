//go:build !unix

package readonly

import "os"

// OpenUnpolled is os.Open, which only wastes system calls on Unix.
func OpenUnpolled(path string) (*os.File, error) { return os.Open(path) }
