package logdir

import (
	"errors"
	"io/fs"
)

// Space is the size and the free space of a file system.
type Space struct {
	// Size and Free are in bytes. Free is what any user may write, and Reserved what root
	// may write beyond that.
	Size, Free, Reserved int64
	// Unmeasured means that the file system doesn't report its size, so that those three are 0.
	Unmeasured bool
	// Block is the smallest amount of space that a non-empty file takes.
	Block int64
	// Inodes is 0 if the file system has no fixed number of them, or doesn't report how many are free.
	Inodes, FreeInodes int64
	ReadOnly           bool
	// ID is the same for all paths on the file system.
	ID string
}

// Lacks reports whether the file system is known to have fewer free bytes than are needed.
func (s Space) Lacks(bytes int64) bool { return !s.Unmeasured && s.Free < bytes }

// ReadOnly reports whether nobody may write in a directory, or beside a file: it is on a
// read-only mount, or the directory's mode has no write bit, as after chmod a-w on a copy. kafsck then
// doesn't suggest commands that would change it.
func (fsys *FS) ReadOnly(path string) bool {
	space, _ := fsys.Space(path)
	access := fsys.Access(path)
	if access.Known && !access.Mode.IsDir() {
		access = fsys.Access(Parent(path))
	}
	protected := access.Known && access.Mode&0o222 == 0
	return space.ReadOnly || protected
}

// Space measures the file system that holds path. It fails for a path in an archive.
func (fsys *FS) Space(path string) (Space, error) {
	space, err := Space{}, errors.ErrUnsupported
	switch {
	case fsys.InArchive(path): // in an archive: keep ErrUnsupported
	case fsys != nil && fsys.options.Space != nil: // the caller has replaced the system call
		space, err = fsys.options.Space(path)
	default:
		space, err = spaceAt(path)
	}
	if err != nil {
		return space, &fs.PathError{Op: "measure the free space of", Path: path, Err: err}
	}
	return space, nil
}
