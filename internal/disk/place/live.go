package place

import (
	"cmp"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// This file has the writes of a rescue, which are the only ones that don't take the broker's lock. In exchange, nothing
// here can overwrite, shorten or rename a file. It needs Linux.

// LiveDir is an open directory below which files are only created and appended to. Names are relative paths, which
// can't lead out of it.
type LiveDir struct {
	// Path names the directory for people.
	Path string

	// root and self are the open directory. They are zero while a log dir is absent.
	root dirHandle
	self *os.File
	// output is the directory that the user has named, and sources are the paths that it must stay out of. output is nil for
	// a broker's log dir.
	output  *Dir
	sources []string
	// parent is the directory that has a log dir under the name base. It is nil if it can't be opened.
	parent *os.Root
	base   string
}

// OpenLiveLogDir opens a log dir by the path that a running broker has for it. That changes nothing. If somebody has
// deleted the log dir, it counts as empty until Restore creates it.
func OpenLiveLogDir(broker brokerlock.Process, path string) (*LiveDir, error) {
	// A symbolic link in a container must not lead into this program's file system.
	top, err := os.OpenRoot(broker.Reach("/"))
	if err != nil {
		return nil, err
	}
	defer top.Close()
	d := &LiveDir{Path: path, base: filepath.Base(path)}
	d.parent, _ = top.OpenRoot("." + filepath.Dir(path)) // only Restore needs it
	root, err := top.OpenRoot("." + path)
	if err == nil {
		err = d.use(dirHandle{root})
	}
	if mayRestore := errors.Is(err, fs.ErrNotExist) && d.parent != nil; err != nil && !mayRestore {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// use makes an open directory the log dir.
func (d *LiveDir) use(root dirHandle) error {
	self, err := root.Root.Open(".")
	if err != nil {
		return errors.Join(err, root.Close())
	}
	_ = d.closeItself() // it was deleted
	d.root = root
	d.self = self
	return nil
}

// OpenLiveOutput opens a directory outside of the sources and of every log dir, which may have files already. If it
// doesn't exist, it is created for the owner of the file like, and Close removes it again unless it was used.
func OpenLiveOutput(path string, sources []string, like fs.FileInfo) (*LiveDir, error) {
	o := Options{Sources: sources, Resume: true, AmongOthers: true, RemoveIfUnused: true, access: new(outputAccessLike(like))}
	output, err := Open(path, o)
	if err != nil {
		return nil, err
	}
	return &LiveDir{Path: path, root: output.fs.(dirHandle), self: output.runLock, output: output, sources: sources}, nil
}

// Restore opens the directory anew if somebody has deleted it, and creates it for the owner of the file like if necessary.
func (d *LiveDir) Restore(like fs.FileInfo) error {
	if d.self != nil {
		if now, err := locate(d.self); err != nil || !now.IsDeleted {
			return nil
		}
	}
	if d.output != nil {
		restored, err := OpenLiveOutput(d.Path, d.sources, like)
		if err != nil {
			return err
		}
		d.output.removable = nil // that path is the new directory's now
		_ = d.output.Close()
		*d = *restored
		return nil
	}
	if d.parent == nil {
		return &fs.PathError{Op: "open", Path: d.Path, Err: fs.ErrNotExist}
	}
	root, err := dirHandle{d.parent}.mkdirAndEnter(d.base, d.accessLike(like))
	if err != nil {
		return err
	}
	return d.use(root)
}

func locate(f *os.File) (brokerlock.OpenFile, error) {
	return brokerlock.Self.OpenFile(strconv.Itoa(int(f.Fd())))
}

// accessLike returns the access for the copy of a file, and for a directory that holds it.
func accessLike(original fs.FileInfo) Access {
	file := NodeOf(original)
	file.Mode = file.Mode&0o666 | 0o600
	dir := file
	dir.Mode |= fs.ModeDir | file.Mode&0o444>>2 // whoever may read the file may enter the directory
	return Access{file: file, dir: dir}
}

func (d *LiveDir) accessLike(original fs.FileInfo) Access {
	if d.output != nil {
		return outputAccessLike(original)
	}
	access := accessLike(original)
	access.exact = true
	return access
}

// outputAccessLike is for a copy outside of the log dir. The directories that kept users away from the original may have
// been deleted, so only its owner may enter the new ones.
func outputAccessLike(original fs.FileInfo) Access {
	access := accessLike(original)
	access.dir.Mode &^= 0o077
	return access
}

// Close closes the directory.
func (d *LiveDir) Close() error {
	if d.output != nil {
		return d.output.Close()
	}
	return errors.Join(d.closeItself(), dirHandle{d.parent}.Close())
}

func (d *LiveDir) closeItself() error {
	if d.self == nil {
		return nil
	}
	return errors.Join(d.self.Close(), d.root.Close())
}

// Space measures the directory's file system.
func (d *LiveDir) Space() (space logdir.Space, err error) {
	measure := func(dir *os.File) (err error) {
		space, err = spaceAt(filepath.Join("/proc/self/fd", strconv.Itoa(int(dir.Fd()))))
		return err
	}
	if d.self == nil {
		err = dirHandle{d.parent}.withFile(measure)
	} else {
		err = measure(d.self)
	}
	return space, err
}

// Lstat describes a file, or a symbolic link itself.
func (d *LiveDir) Lstat(name string) (fs.FileInfo, error) {
	if d.self == nil {
		return nil, &fs.PathError{Op: "lstat", Path: filepath.Join(d.Path, name), Err: fs.ErrNotExist}
	}
	return d.root.Lstat(name)
}

// Open opens a regular file for reading.
func (d *LiveDir) Open(name string) (*os.File, error) { return d.openRegular(name, os.O_RDONLY) }

func (d *LiveDir) openRegular(name string, flag int) (*os.File, error) {
	info, err := d.Lstat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() { // opening a pipe would wait forever
		return nil, refuse(filepath.Join(d.Path, name), "it is not a regular file")
	}
	f, err := d.root.open(name, flag, 0)
	if err != nil {
		return nil, err
	}
	return f.(handle).File, nil
}

// Continue opens an existing file, so that it can grow. examined is the file that the caller has found under that name.
func (d *LiveDir) Continue(name string, examined fs.FileInfo) (*GrowingFile, error) {
	f, err := d.openRegular(name, os.O_RDWR)
	if err != nil {
		return nil, err
	}
	if err := d.root.checkSameEntry(name, examined); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &GrowingFile{Dir: d, Name: name, file: f}, nil
}

// Create creates an empty file that must not exist, and any missing directories. They get the owner of the file like.
func (d *LiveDir) Create(name string, like fs.FileInfo) (*GrowingFile, error) {
	access := d.accessLike(like)
	if err := d.Restore(like); err != nil {
		return nil, err
	}
	if err := d.ensureDir(filepath.Dir(name), access); err != nil {
		return nil, err
	}
	f, err := d.root.create(name, access)
	if err != nil {
		return nil, err
	}
	// The file was created without a name, so Locate would call it deleted unless it is opened again.
	created, err := f.Stat()
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	return d.Continue(name, created)
}

func (d *LiveDir) ensureDir(name string, access Access) error {
	if _, err := d.root.Lstat(name); name == "." || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.ensureDir(filepath.Dir(name), access); err != nil {
		return err
	}
	if d.output == nil {
		return d.root.createDir(name, logdir.TempName("directory", rand.Uint32()), access)
	}
	dir, err := d.root.mkdirAndEnter(name, access)
	return errors.Join(err, dir.Close())
}

// CreateWhole creates a small file that must not exist. It only gets its name when it is complete, because a broker
// fails on an empty partition.metadata.
func (d *LiveDir) CreateWhole(name string, content []byte, like fs.FileInfo) error {
	temp := logdir.TempName(name, rand.Uint32())
	f, err := d.root.create(temp, d.accessLike(like))
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = d.root.Link(temp, name)
	}
	return errors.Join(err, d.root.Remove(temp))
}

// BackUp gives a file the second name NAME.bak-TIME, which takes no room, and which a broker ignores.
func (d *LiveDir) BackUp(name string, now time.Time) error {
	return d.root.Link(name, logdir.BackupName(name, now))
}

// RemoveIndex removes an offset index, which a broker rebuilds from its log. It refuses any other file.
func (d *LiveDir) RemoveIndex(name string) error {
	if !strings.HasSuffix(name, logdir.KindOffsetIndex.String()) {
		return refuse(filepath.Join(d.Path, name), "it is not an offset index")
	}
	return d.root.Remove(name)
}

// SyncNames makes the names in a directory below d durable.
func (d *LiveDir) SyncNames(name string) error {
	dir, err := d.root.Root.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(syncDir(dir), dir.Close())
}

// GrowingFile is a file that can be read, and written past its end.
type GrowingFile struct {
	Dir *LiveDir
	// Name is the name under which the file was opened.
	Name string

	file *os.File
}

// Path names the file for people.
func (g *GrowingFile) Path() string { return filepath.Join(g.Dir.Path, g.Name) }

// ReadAt implements io.ReaderAt.
func (g *GrowingFile) ReadAt(p []byte, position int64) (int, error) {
	return g.file.ReadAt(p, position)
}

// Stat describes the file, wherever it is now.
func (g *GrowingFile) Stat() (fs.FileInfo, error) { return g.file.Stat() }

// Locate returns the path that the file has now, or had when it was deleted.
func (g *GrowingFile) Locate() (brokerlock.OpenFile, error) { return locate(g.file) }

// AppendAt writes the part of p that belongs past the end of the file, given that p belongs at a position. A position
// past the end leaves a hole. Unlike with O_APPEND, two programs that add the same bytes don't add them twice.
func (g *GrowingFile) AppendAt(p []byte, position int64) error {
	info, err := g.file.Stat()
	if err != nil {
		return err
	}
	present := min(max(info.Size()-position, 0), int64(len(p)))
	if _, err := g.file.WriteAt(p[present:], position+present); err != nil {
		return &fs.PathError{Op: "write", Path: g.Path(), Err: cmp.Or(errors.Unwrap(err), err)}
	}
	return nil
}

// Sync makes the content durable.
func (g *GrowingFile) Sync() error { return g.file.Sync() }

// Close closes the file.
func (g *GrowingFile) Close() error { return g.file.Close() }
