//go:build !linux

package place

// isMountRoot would ask the kernel whether a directory is a mount point. That needs Linux's statx, so here the answer
// is never known.
func isMountRoot(string) (mounted, known bool) { return false, false }
