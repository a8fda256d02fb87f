//go:build !linux

package place

// isMountRoot would ask the kernel whether a directory is a mount point. That needs Linux's statx, so here the answer
// is never known.
func isMountRoot(string) (mounted, known bool) { return false, false }

// isOverlay reports whether a path is on an overlay file system, which only Linux has.
func isOverlay(string) bool { return false }
