//go:build !linux

package readonly

import "os"

// guard does nothing if the system doesn't report what is cached.
type guard struct{}

func newGuard(*os.File, int64) *guard { return nil }

func (*guard) before(int64, int) {}
func (*guard) after(int64)       {}
func (*guard) end()              {}
