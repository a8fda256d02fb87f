package logdir

import (
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

// VersionOf returns the version that a file has now, even if the client of a share has cached an older one. It avoids opening
// the file, because SMB wouldn't let the broker replace it meanwhile.
func VersionOf(path string) FileVersion {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_FORCE_SYNC, unix.STATX_INO|unix.STATX_SIZE|unix.STATX_MTIME, &stat)
	switch {
	case errors.Is(err, unix.ENOENT):
		return FileVersion{}
	case err != nil: // old kernels lack statx, and old container engines forbid it
		return versionByOpening(path)
	}
	modified := time.Unix(stat.Mtime.Sec, int64(stat.Mtime.Nsec))
	return FileVersion{inode: stat.Ino, size: int64(stat.Size), modified: modified.UnixNano()}
}
