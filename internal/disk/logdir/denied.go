package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// withUserToRunAs adds to a permission error which user can read the path. That is often all that is wrong: Kafka lets
// only its own user read a KRaft snapshot, and a container runs kafsck as another one.
func withUserToRunAs(path string, denied error) error {
	// If the path can't even be examined, the obstacle is the nearest directory above it that can.
	info, err := os.Stat(path)
	for err != nil && path != filepath.Dir(path) {
		path = filepath.Dir(path)
		info, err = os.Stat(path)
	}
	if err != nil {
		return denied
	}
	if user := accessOf(info).userOtherThan(os.Geteuid(), ownerMayRead); user != "" {
		return fmt.Errorf("%w (run kafsck as %s)", denied, user)
	}
	return denied
}

// WithUserToWriteAs replaces a permission error from writing in a directory by one that says which user can do that. It
// returns any other error as it is.
func (fsys *FS) WithUserToWriteAs(dir string, err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if user := fsys.Access(dir).userOtherThan(os.Geteuid(), ownerMayWrite); user != "" {
		return fmt.Errorf("can't write to %s: %w (run kafsck as %s)", dir, fs.ErrPermission, user)
	}
	return err
}

const (
	ownerMayRead  fs.FileMode = 0o400
	ownerMayWrite fs.FileMode = 0o200
)

// userOtherThan names the users who have a permission that the user with this id lacks. It returns "" for the owner,
// whom another user wouldn't help.
func (a Access) userOtherThan(uid int, ownerPermission fs.FileMode) string {
	switch {
	case !a.Known || int(a.UID) == uid:
		return ""
	case uid == 0 && a.Mode&ownerPermission == 0:
		return ""
	case uid == 0: // NFS usually gives root the permissions of nobody
		return fmt.Sprintf("user %d, who owns it, because root may have no privileges on a share", a.UID)
	case a.UID == 0 || a.Mode&ownerPermission == 0:
		return "root"
	}
	return fmt.Sprintf("user %d, who owns it, or as root", a.UID)
}
