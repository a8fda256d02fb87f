//go:build !linux

package readonly

import "os"

// pageCacheGuard keeps a scan from evicting a broker's data from the page cache, and is called around each read. It
// does nothing here, because only Linux reports what is cached.
type pageCacheGuard struct{}

func newPageCacheGuard(*os.File, int64) *pageCacheGuard { return nil }

func (*pageCacheGuard) onlyIf(func() bool)    {}
func (*pageCacheGuard) beforeRead(int64, int) {}
func (*pageCacheGuard) afterRead(int64)       {}
func (*pageCacheGuard) end()                  {}
