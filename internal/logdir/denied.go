package logdir

import (
	"fmt"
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
	if user := accessOf(info).readerOtherThan(os.Geteuid()); user != "" {
		return fmt.Errorf("%w (run kafsck as %s)", denied, user)
	}
	return denied
}

// readerOtherThan names the users who can read a file that the user with this id can't. It returns "" for the owner
// and for root, whom another user wouldn't help.
func (a Access) readerOtherThan(uid int) string {
	const ownerMayRead = 0o400
	switch {
	case !a.Known || uid == 0 || int(a.UID) == uid:
		return ""
	case a.UID == 0 || a.Mode&ownerMayRead == 0:
		return "root"
	}
	return fmt.Sprintf("user %d, who owns it, or as root", a.UID)
}
