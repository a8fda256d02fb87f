//go:build !linux

package readonly

import "os"

// openUncached returns nil, because kafsck only bypasses the page cache on Linux.
func openUncached(*os.File) sectorReader { return nil }
