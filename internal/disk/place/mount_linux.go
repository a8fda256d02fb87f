package place

import "golang.org/x/sys/unix"

// isMountRoot reports whether dir is a mount point. Unlike a comparison of device numbers, it also detects a bind
// mount within one file system. known is false if statx fails or can't tell, as before Linux 5.8.
func isMountRoot(dir string) (mounted, known bool) {
	var stat unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, dir, unix.AT_SYMLINK_NOFOLLOW, 0, &stat); err != nil {
		return false, false
	}
	return stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0, stat.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT != 0
}

// isOverlay reports whether a path is on an overlay file system.
func isOverlay(path string) bool {
	var disk unix.Statfs_t
	return unix.Statfs(path, &disk) == nil && disk.Type == unix.OVERLAYFS_SUPER_MAGIC
}
