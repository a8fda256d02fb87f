package place

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// Set is a group of new files that are committed together, so that nobody sees a half-written one.
// They are written under temporary names, or into a new directory with a temporary name. Commit
// syncs and renames them. Each step records how to undo it, so that a failure can be rolled back.
type Set struct {
	dir      *Dir     // the output directory
	access   Access   // the owner, mode and extended attributes of the new files
	sources  []string // the paths from which access is derived
	files    []*File
	folders  []*folder // the folder of dir comes first
	steps    []step
	written  []*File // closed but not durable yet
	unsynced int64   // their bytes
	syncing  sync.WaitGroup
	ownsDir  bool // whether dir is closed with the set
	done     bool // whether the set has been committed or discarded
}

// folder is an open directory: the set's output directory, or a new subdirectory of it.
type folder struct {
	fs     System
	name   string // "" for the output directory
	placed bool   // whether the subdirectory has been renamed to its final name
}

// step is an operation for one file or for all, with a function to undo it.
type step struct {
	file *File
	undo func() error
}

// Begin begins a set of files that are made from the files at the paths in sources. The new files have no wider
// permissions than those sources, and get the owner of the first source. Unless they are for a broker, they stay with the
// current user if that owner can't read all sources.
func (d *Dir) Begin(sources ...string) (*Set, error) {
	access, err := accessOf(sources)
	switch isInPlace := len(d.parentLogDirs) > 0; {
	case d.forBroker:
		access = access.withWritingGroupOf(sources)
	case !isInPlace:
		access = access.ownedByReaderOf(sources)
	}
	// A directory that Open has created protects its files as the log dir does, so they can keep the modes of the originals.
	if g := gatesOf(sources, d.path); !g.areReplacedBy(d.path, access.dir.UID) {
		keep := nobodyExempt
		if d.forBroker {
			keep = xattr.MayWrite
		}
		access = g.narrow(access, keep)
	}
	s := d.begin(access)
	s.sources = sources
	return s, err
}

func (d *Dir) begin(access Access) *Set {
	return &Set{dir: d, access: access, folders: []*folder{{fs: d.fs}}}
}

// topFolder returns the output directory itself.
func (s *Set) topFolder() *folder { return s.folders[0] }

func (s *Set) newSubdirs() []*folder { return s.folders[1:] }

// Create begins a new file: NAME, or DIRECTORY/NAME for a file in a new directory
// of the set.
func (s *Set) Create(name string) (*File, error) {
	dir, base, nested := strings.Cut(name, "/")
	if !nested {
		return s.create(&File{in: s.topFolder(), name: name}, s.access)
	}
	i := slices.IndexFunc(s.folders, func(f *folder) bool { return f.name == dir })
	if i < 1 { // the subdirectory doesn't exist yet; folder 0 is the output directory
		if err := s.mkdir(dir); err != nil {
			return nil, err
		}
		i = len(s.folders) - 1
	}
	return s.create(&File{in: s.folders[i], name: base}, s.access)
}

// Add creates a file, copies the content into it, and closes it.
func (s *Set) Add(name string, content io.Reader) (*File, error) {
	f, err := s.Create(name)
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(f, content)
	return f, cmp.Or(err, f.Close())
}

// WriteFile is Add for a small file.
func (s *Set) WriteFile(name string, content []byte) error {
	_, err := s.Add(name, bytes.NewReader(content))
	return err
}

// mkdir creates a subdirectory, whose name ends in partialSuffix until the commit.
func (s *Set) mkdir(name string) error {
	if err := errors.Join(checkName(name), s.dir.checkAbsent(name)); err != nil {
		return err
	}
	dirFS := s.dir.fs
	if err := dirFS.Mkdir(name + partialSuffix); err != nil {
		return err
	}
	s.onRollback(nil, func() error { return dirFS.Remove(name + partialSuffix) })
	inner, err := dirFS.Enter(name + partialSuffix)
	if err == nil {
		s.folders = append(s.folders, &folder{fs: inner, name: name})
	}
	return err
}

// create creates a file under its temporary name. In a new directory it has its
// final name from the beginning.
func (s *Set) create(f *File, access Access) (*File, error) {
	if s.done {
		return nil, fs.ErrClosed
	}
	if err := checkName(f.name); err != nil {
		return nil, err
	}
	f.set, f.temp = s, f.name
	if f.in.name == "" { // the file is directly in the output directory
		f.temp = logdir.TempName(f.name, rand.Uint32())
		if f.old == nil { // it isn't meant to replace an existing file
			if err := s.dir.checkAbsent(f.name); err != nil {
				return nil, err
			}
		}
	}
	file, err := f.in.fs.Create(f.temp, access)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Path(f.name), err)
	}
	f.stream = newStream(file)
	s.files = append(s.files, f)
	s.onRollback(f, f.remove)
	return f, nil
}

// onRollback records how to undo a step. f is nil for a step that belongs to no single file.
func (s *Set) onRollback(f *File, undo func() error) { s.steps = append(s.steps, step{f, undo}) }

// undo undoes all steps for a file or, if f is nil, all steps.
func (s *Set) undo(f *File) (err error) {
	for _, step := range slices.Backward(s.steps) {
		if f == nil || f == step.file {
			err = errors.Join(err, step.undo())
		}
	}
	return err
}

// forget drops the steps of a file, so that it stays as it is.
func (s *Set) forget(f *File) {
	isSame := func(g *File) bool { return f == g }
	s.files, s.written = slices.DeleteFunc(s.files, isSame), slices.DeleteFunc(s.written, isSame)
	s.steps = slices.DeleteFunc(s.steps, func(step step) bool { return f == step.file })
}

// Path returns the final path of a file of the set, starting with the path that the
// user gave.
func (s *Set) Path(name string) string { return s.dir.Path(name) }

const (
	// maxUnsyncedFiles and maxUnsyncedBytes limit what is written before it is synced.
	maxUnsyncedFiles = 400
	maxUnsyncedBytes = 32 << 20
	// With at least manyFiles files, the whole file system is flushed before each file is synced. That
	// takes one commit of its journal, instead of one for each file. It also writes what other
	// programs wrote in the last half minute; the kernel has already written anything older.
	manyFiles = 32
)

// A file stays open until it is synced. awaitingSync counts such files of all sets, because a command may write many
// partitions at a time. They may take a quarter of the process's limit, of which the readers in logdir take up to half.
var (
	awaitingSync    atomic.Int64
	maxAwaitingSync = readonly.MostOpen() / 4
)

// queueForSync registers a file that is completely written. Files are synced together, and
// while further files are written.
func (s *Set) queueForSync(f *File) {
	s.written = append(s.written, f)
	s.unsynced += f.size
	switch awaiting := awaitingSync.Add(1); {
	case awaiting >= maxAwaitingSync:
		s.syncWritten()
		s.syncing.Wait()
	case len(s.written) >= maxUnsyncedFiles, s.unsynced >= maxUnsyncedBytes:
		s.syncWritten()
	}
}

// syncWritten waits for the previous group of files, and starts to sync the queued ones in the background. Each file
// keeps its own error, which fails the commit.
func (s *Set) syncWritten() {
	s.syncing.Wait()
	files := s.written
	s.written = nil
	s.unsynced = 0
	s.syncing.Go(func() {
		if len(files) >= manyFiles {
			s.dir.fs.Flush()
		}
		var each sync.WaitGroup
		for _, f := range files {
			each.Go(f.sync)
		}
		each.Wait()
	})
}

// sync makes all files durable.
func (s *Set) sync() (err error) {
	for _, f := range s.files {
		_ = f.Close() // f.err keeps its error
	}
	s.syncWritten()
	s.syncing.Wait()
	for _, f := range s.files {
		err = errors.Join(err, f.err)
	}
	return err
}

// Commit makes all files durable and gives them their names. finalCheck, if not nil, is
// called when everything is written, before any name changes; its error cancels the
// commit. After an error everything is as it was before the set, unless restoring
// it failed too.
func (s *Set) Commit(finalCheck func() error) error {
	if s.done {
		return fs.ErrClosed
	}
	if err := s.commit(finalCheck); err != nil {
		return errors.Join(err, s.Discard())
	}
	return s.close()
}

func (s *Set) commit(finalCheck func() error) error {
	if err := s.sync(); err != nil {
		return err
	}
	for _, d := range s.newSubdirs() {
		if err := errors.Join(d.fs.SetAccess(s.access), d.fs.Sync()); err != nil {
			return fmt.Errorf("%s: %w", s.Path(d.name), err)
		}
	}
	if finalCheck != nil {
		if err := finalCheck(); err != nil {
			return err
		}
	}
	// If the output is inside a log dir, hold Kafka's .lock file, so that no broker runs during the renames.
	if err := s.dir.lockOutBrokers(dirHandle.takeLock); err != nil {
		return err
	}
	// A file that is to be replaced must not have changed meanwhile. If the caller wants to keep it, it gets a hard
	// link or a copy as a backup. All backups must be durable before the first file is replaced.
	hasBackups := false
	for _, f := range s.files {
		if err := f.backUpOld(); err != nil {
			return fmt.Errorf("%s: keep the old file: %w", s.Path(f.name), err)
		}
		hasBackups = hasBackups || f.backup != ""
	}
	if hasBackups {
		if err := s.dir.fs.Sync(); err != nil {
			return err
		}
	}
	for _, f := range s.files {
		if err := f.moveToFinalName(); err != nil {
			return fmt.Errorf("%s: %w", s.Path(f.name), err)
		}
	}
	for _, d := range s.newSubdirs() {
		if err := s.moveToFinalName(d); err != nil {
			return fmt.Errorf("%s: %w", s.Path(d.name), err)
		}
	}
	return s.dir.fs.Sync()
}

// moveToFinalName gives a new directory its final name, after checking that its temporary
// name still refers to it.
func (s *Set) moveToFinalName(d *folder) error {
	dirFS := s.dir.fs
	opened, err := d.fs.Stat()
	if err != nil {
		return err
	}
	if named, err := dirFS.Lstat(d.name + partialSuffix); err != nil || !dirFS.SameFile(opened, named) {
		return errors.Join(err, errSwapped)
	}
	if err := s.dir.checkAbsent(d.name); err != nil {
		return err
	}
	if err := dirFS.Rename(d.name+partialSuffix, d.name); err != nil {
		return err
	}
	d.placed = true
	s.onRollback(nil, func() error {
		err := dirFS.Rename(d.name, d.name+partialSuffix)
		d.placed = err != nil
		return err
	})
	return nil
}

// Discard removes the files of the set, unless it is committed.
func (s *Set) Discard() error {
	if s.done {
		return nil
	}
	s.syncing.Wait()
	return errors.Join(s.undo(nil), s.close())
}

func (s *Set) close() (err error) {
	s.done = true
	for _, d := range s.newSubdirs() {
		err = errors.Join(err, d.fs.Close())
	}
	if s.ownsDir {
		err = errors.Join(err, s.dir.Close())
	}
	return err
}
