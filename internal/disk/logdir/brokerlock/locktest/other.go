//go:build !unix

package locktest

import "testing"

// Hold skips the test: it needs POSIX locks.
func Hold(t testing.TB, _ string, _ ...string) (pid int, release func()) {
	t.Skip("no process can hold the lock for a test here")
	return 0, nil
}
