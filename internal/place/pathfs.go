package place

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// PathFS is the path-based file system interface that the public package rebuild exports as FS.
// Programs that import rebuild can implement it to observe writes or to make them fail. kafsck
// itself uses System, which works on open directories and follows no symbolic link.
type PathFS interface {
	Open(path string) (PathFile, error)
	CreateTemp(dir, pattern string) (PathTempFile, error)
	Lstat(path string) (fs.FileInfo, error)
	Names(dir string) ([]string, error)
	Link(from, to string) error
	Rename(from, to string) error
	Remove(path string) error
	MkdirAll(dir string) error
	SameFile(a, b fs.FileInfo) bool
	SyncDir(dir string) error
}

// PathFile is a file that is open for reading.
type PathFile interface {
	io.ReaderAt
	io.Closer
	Stat() (fs.FileInfo, error)
}

// PathTempFile is a new file.
type PathTempFile interface {
	PathFile
	io.Writer
	Name() string
	// SetLike gives the file the mode and the owner of another.
	SetLike(like fs.FileInfo) error
	Sync() error
}

// Disk is the real PathFS.
var Disk PathFS = pathDisk{}

type pathDisk struct{}

func (pathDisk) Open(path string) (PathFile, error)     { return os.Open(path) }
func (pathDisk) Lstat(path string) (fs.FileInfo, error) { return os.Lstat(path) }
func (pathDisk) Link(from, to string) error             { return os.Link(from, to) }
func (pathDisk) Rename(from, to string) error           { return os.Rename(from, to) }
func (pathDisk) Remove(path string) error               { return os.Remove(path) }
func (pathDisk) MkdirAll(dir string) error              { return os.MkdirAll(dir, 0o750) }
func (pathDisk) SameFile(a, b fs.FileInfo) bool         { return os.SameFile(a, b) }

func (pathDisk) CreateTemp(dir, pattern string) (PathTempFile, error) {
	f, err := os.CreateTemp(dir, pattern)
	return handle{f}, err
}

func (h handle) SetLike(other fs.FileInfo) error { return exactAccess(NodeOf(other)).grant(h.File) }

func (pathDisk) Names(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

func (pathDisk) SyncDir(dir string) error { return withDir(dir, dirHandle.Sync) }

// Through returns a System that creates, lists, renames and removes the files of dir by calling paths. It opens
// files and subdirectories through dir itself. If dir isn't a real directory on disk (a dirHandle), it is returned
// unchanged.
func Through(paths PathFS, dir System) System {
	if root, ok := dir.(dirHandle); ok {
		return through{root, paths}
	}
	return dir
}

type through struct {
	dirHandle
	paths PathFS
}

func (t through) path(name string) string                { return filepath.Join(t.Name(), name) }
func (t through) Lstat(name string) (fs.FileInfo, error) { return t.paths.Lstat(t.path(name)) }
func (t through) Link(from, to string) error             { return t.paths.Link(t.path(from), t.path(to)) }
func (t through) Rename(from, to string) error           { return t.paths.Rename(t.path(from), t.path(to)) }
func (t through) Remove(name string) error               { return t.paths.Remove(t.path(name)) }
func (t through) SameFile(a, b fs.FileInfo) bool         { return t.paths.SameFile(a, b) }
func (t through) Names() ([]string, error)               { return t.paths.Names(t.Name()) }
func (t through) Sync() error                            { return t.paths.SyncDir(t.Name()) }

// Create makes the file under a random name and then links it to name, because PathFS can only create temporary files.
func (t through) Create(name string, access Access) (Handle, error) {
	f, err := t.paths.CreateTemp(t.Name(), name+"*")
	if err != nil {
		return nil, err
	}
	random := filepath.Base(f.Name())
	err = t.grant(random, access)
	if err == nil {
		err = t.dirHandle.Link(random, name)
	}
	if err := errors.Join(err, t.dirHandle.Remove(random)); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return throughHandle{f}, nil
}

// grant gives a file the owner, mode and extended attributes in access, without calling the PathFS.
func (t through) grant(name string, access Access) error {
	f, err := t.open(name, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(access.grant(f.(handle).File), f.Close())
}

type throughHandle struct{ PathTempFile }

// Flush does nothing. It is only a hint to start writing a range to disk, and Sync still makes the file durable.
func (throughHandle) Flush(_, _ int64) {}
