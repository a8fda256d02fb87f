package place

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// createUnnamed creates a file below the directory r, and gives it its name only after its access (owner, mode and
// ACL). So even if kafsck is killed, it leaves no file that the broker can't read, which would take the log dir
// offline. The error is errors.ErrUnsupported where that is impossible, as on NFS or without /proc.
func (r dirHandle) createUnnamed(name string, access Access) (*os.File, error) {
	dir, err := r.Root.Open(filepath.Dir(name))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	fd, err := unix.Openat(int(dir.Fd()), ".", unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, errors.ErrUnsupported
	}
	f := os.NewFile(uintptr(fd), filepath.Join(r.Name(), name))
	if err := access.grant(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	err = unix.Linkat(unix.AT_FDCWD, "/proc/self/fd/"+strconv.Itoa(fd), int(dir.Fd()), filepath.Base(name), unix.AT_SYMLINK_FOLLOW)
	switch {
	case err == nil:
		return f, nil
	case errors.Is(err, fs.ErrExist):
		return nil, errors.Join(&fs.PathError{Op: "create", Path: f.Name(), Err: err}, f.Close())
	}
	return nil, errors.Join(errors.ErrUnsupported, f.Close())
}

// setAttribute sets an extended attribute, unless the file has that value already: a new
// file usually inherits its security label, which few users may set.
func setAttribute(f *os.File, name string, value []byte) error {
	now := make([]byte, len(value)+1)
	if size, err := unix.Fgetxattr(int(f.Fd()), name, now); err == nil && bytes.Equal(now[:size], value) {
		return nil
	}
	return unix.Fsetxattr(int(f.Fd()), name, value, 0)
}

// dropInheritedACLs removes the ACLs that a new file got from its directory, if any, so that it can get
// exactly the original file's ACLs.
func dropInheritedACLs(f *os.File) {
	_ = unix.Fremovexattr(int(f.Fd()), xattr.AccessACL)
	_ = unix.Fremovexattr(int(f.Fd()), xattr.DefaultACL)
}
