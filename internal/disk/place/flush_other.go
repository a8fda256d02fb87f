//go:build !linux

package place

import "os"

// flushAll only writes the whole file system to disk on Linux. That is an optimisation: syncing each file is enough.
func flushAll(*os.File) {}

// flush only starts writing a range of a file early on Linux. Other kernels choose the time themselves.
func flush(*os.File, int64, int64) {}
