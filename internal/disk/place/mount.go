package place

import (
	"os"
	"path/filepath"
)

// IsMountPoint reports whether a file system is mounted on a directory, so that no rename can move it.
func IsMountPoint(dir string) bool {
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() {
		return false
	}
	if mounted, known := isMountRoot(dir); known {
		return mounted
	}
	// The kernel can't tell, so check whether the parent is on another file system.
	return !new(Meter).SameDisk(dir, filepath.Join(dir, ".."))
}
