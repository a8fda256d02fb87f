package place

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// System is the set of operations that this package needs on an open directory. Each name refers to
// an entry of that directory and is never a path, and no symbolic link is followed. Tests wrap it
// to fail or stop at every step.
type System interface {
	// Create creates a file that must not exist, for reading and writing. It has the owner, mode and extended
	// attributes in access from the beginning.
	Create(name string, access Access) (Handle, error)
	// Open opens a file for reading.
	Open(name string) (Handle, error)
	// Append opens a file for writing at its end, and creates it if it doesn't
	// exist.
	Append(name string, mode fs.FileMode) (Handle, error)
	Mkdir(name string) error
	// Enter opens a directory.
	Enter(name string) (System, error)
	// Link creates a hard link to the file from. The name to must not exist yet.
	Link(from, to string) error
	Rename(from, to string) error
	Remove(name string) error
	Lstat(name string) (fs.FileInfo, error)
	Readlink(name string) (string, error)
	// Attributes returns the extended attributes that a file's replacement must get.
	Attributes(name string) (xattr.Set, error)
	// SameFile reports whether two results of Lstat describe the same file.
	SameFile(a, b fs.FileInfo) bool
	Names() ([]string, error)
	// Stat describes the directory itself.
	Stat() (fs.FileInfo, error)
	// SetAccess sets the owner and mode of the directory itself.
	SetAccess(Access) error
	// Sync makes the names in the directory durable.
	Sync() error
	// Flush may write all data of the file system to disk, so that syncing many
	// files is fast. It guarantees nothing.
	Flush()
	Close() error
}

// Handle is an open file.
type Handle interface {
	io.Writer
	io.ReaderAt
	io.Closer
	// Sync makes the content durable.
	Sync() error
	// Flush may start writing a range to disk. It guarantees nothing.
	Flush(from, size int64)
}

// dirHandle is the real System. Methods that are not defined below come from os.Root.
type dirHandle struct{ *os.Root }

type handle struct{ *os.File }

func (r dirHandle) Create(name string, access Access) (Handle, error) {
	f, err := r.create(name, access)
	if err != nil {
		return nil, err
	}
	return handle{f}, nil
}

func (r dirHandle) Open(name string) (Handle, error) { return r.open(name, os.O_RDONLY, 0) }

func (r dirHandle) Append(name string, mode fs.FileMode) (Handle, error) {
	return r.open(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, mode)
}

// open opens a file, but never through a symbolic link.
func (r dirHandle) open(name string, flag int, mode fs.FileMode) (Handle, error) {
	f, err := r.Root.OpenFile(name, flag, mode)
	if err != nil {
		return nil, err
	}
	opened, err := f.Stat()
	if err = errors.Join(err, r.checkSameEntry(name, opened)); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return handle{f}, nil
}

var errSwapped = errors.New("is a symbolic link, or was replaced while kafsck used it")

// checkSameEntry checks that the name refers to the opened file itself, not to a link.
func (r dirHandle) checkSameEntry(name string, opened fs.FileInfo) error {
	named, err := r.Root.Lstat(name)
	if err == nil && !os.SameFile(named, opened) {
		err = errSwapped
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(r.Name(), name), err)
	}
	return nil
}

func (r dirHandle) Mkdir(name string) error { return r.Root.Mkdir(name, 0o700) }

// Close also handles directories that could not be opened.
func (r dirHandle) Close() error {
	if r.Root == nil {
		return nil
	}
	return r.Root.Close()
}

func (r dirHandle) Enter(name string) (System, error) { return r.enter(name) }

func (r dirHandle) enter(name string) (inner dirHandle, err error) {
	if inner.Root, err = r.Root.OpenRoot(name); err != nil {
		return inner, err
	}
	opened, err := inner.Stat()
	if err = errors.Join(err, r.checkSameEntry(name, opened)); err != nil {
		return inner, errors.Join(err, inner.Close())
	}
	return inner, nil
}

// mkdirAndEnter creates a directory and opens it. Another run may create the same one at the
// same time.
func (r dirHandle) mkdirAndEnter(name string, access Access) (inner dirHandle, err error) {
	mkdirErr := r.Mkdir(name)
	if mkdirErr != nil && !errors.Is(mkdirErr, fs.ErrExist) {
		return inner, mkdirErr
	}
	if inner, err = r.enter(name); err == nil && mkdirErr == nil {
		err = errors.Join(inner.SetAccess(access), r.Sync())
	}
	return inner, err
}

func (r dirHandle) SameFile(a, b fs.FileInfo) bool { return os.SameFile(a, b) }
func (r dirHandle) Stat() (fs.FileInfo, error)     { return r.Root.Stat(".") }

func (r dirHandle) Names() (names []string, err error) {
	err = r.withFile(func(f *os.File) (err error) {
		names, err = f.Readdirnames(-1)
		return err
	})
	return names, err
}

func (r dirHandle) SetAccess(a Access) error {
	return r.withFile(a.grant)
}

func (r dirHandle) Attributes(name string) (xattr.Set, error) {
	return attributesOf(filepath.Join(r.Name(), name))
}

func (r dirHandle) Sync() error { return r.withFile(syncDir) }

func (r dirHandle) Flush() {
	_ = r.withFile(func(f *os.File) error { flushAll(f); return nil })
}

// withFile opens the directory as an *os.File, for operations that os.Root lacks.
func (r dirHandle) withFile(do func(*os.File) error) error {
	f, err := r.Root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(do(f), f.Close())
}

func (h handle) Flush(from, size int64) { flush(h.File, from, size) }
