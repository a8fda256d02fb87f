//go:build !linux

package readonly

import "os"

// guard keeps a scan from evicting a broker's data from the page cache, and is called around each read. It does
// nothing here, because only Linux reports what is cached.
type guard struct{}

func newGuard(*os.File, int64) *guard { return nil }

func (*guard) before(int64, int) {}
func (*guard) after(int64)       {}
func (*guard) end()              {}
