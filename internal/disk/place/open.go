package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// This file opens the directory into which a command writes its output. It checks that writing
// there is safe, locks the directory against other kafsck runs, and removes the temporary files
// that a killed run has left.
//
// Files are written through it, and not by path, so that exchanging a directory for a symbolic link can't redirect a
// write.

// partialSuffix is the suffix of a new directory's name until it is complete.
const partialSuffix = ".partial"

// Options describe the sources and the expected content of the directory.
type Options struct {
	// Sources are the paths that the command reads. The directory must be separate from them. A new directory gets
	// only the permissions that all sources grant, so that a copy isn't readable by more users than the original.
	Sources []string
	// Needs is the minimum number of bytes to be written.
	Needs int64
	// Own reports whether a name is one that this command writes in the directory. Only such files may be replaced or
	// removed. nil means that there are none.
	Own func(name string) bool
	// Resume allows files from an earlier run in the directory: complete files and
	// directories are kept, incomplete ones removed.
	Resume bool
	// AmongOthers allows files in the directory whose names aren't Own. They are never touched.
	AmongOthers bool
	// RemoveIfUnused makes Close remove the directories that Open has created, if they are still empty.
	RemoveIfUnused bool
	// ForBroker means that the files are going to be moved into the first source of their Set. Whoever may write there may be
	// the broker, which in a container needn't pass the directories above it, and so keeps its access.
	ForBroker bool
	// FS is that of the run. OpenPartition needs it to find a broker whose lock the mount hides.
	FS *logdir.FS
	// System, if not nil, wraps each directory that this package opens. It is for
	// tests.
	System func(System) System
	// Now, if not nil, returns the time for the names of backups.
	Now func() time.Time

	// access is what a new directory gets. If it is nil, the directory gets the access of the sources.
	access *Access
}

// Dir is an open directory to write to. It is for one goroutine.
type Dir struct {
	path      string                 // as the user gave it
	fs        System                 // the open directory
	isOwnName func(name string) bool // see Options.Own
	resumed   bool
	now       func() time.Time

	amongOthers bool // see Options.AmongOthers
	forBroker   bool // see Options.ForBroker
	// removable are the paths of the directories that Close removes if they are empty, the outermost first.
	removable []string
	// created are the directories that Open has created for a broker. They stay open for HandOver.
	created []*os.File

	// runLock is the directory itself, opened as a file and locked with flock to keep other kafsck runs out.
	runLock *os.File
	// brokerLocks are locks on the .lock files of log directories, which keep a broker from starting while kafsck
	// changes its files. Open takes none, because it refuses to write in a log directory.
	brokerLocks Locks
	// parentLogDirs are the log directories that contain this directory, if it is a partition that is changed in place.
	// If their .lock is missing and can't be created, nothing keeps a broker from starting. So they stay open, and
	// locking is tried again before the new files get their final names.
	parentLogDirs []dirHandle
}

// Open checks a directory, creates it if it doesn't exist, and opens it. If
// errors.Is(err, ErrRefused) is true, nothing was changed.
func Open(path string, o Options) (*Dir, error) {
	if o.Own == nil {
		o.Own = func(string) bool { return false }
	}
	root, missing, err := openNearestExisting(path)
	if err != nil {
		return nil, err
	}
	// Refuse a directory that is inside a source, a log directory or a partition, or that has too little free space.
	// A log directory is recognised by files such as checkpoints. Those that this command writes itself don't count,
	// or it could never resume in its own output.
	isOwnName := o.Own
	if len(missing) > 0 {
		isOwnName = nil // root is only a parent of the new directory, and the command writes no files there
	}
	err = root.checkSafeToWrite(path, o.Sources, o.Needs, isOwnName)
	var access Access
	if o.access != nil {
		access = *o.access
	} else if err == nil && len(missing) > 0 {
		access, err = accessIn(path, o.Sources)
	}
	existing := root.Name()
	var created []string
	var opened []*os.File
	for _, name := range missing {
		if err == nil {
			outer := root
			created = append(created, filepath.Join(existing, filepath.Join(missing[:len(created)+1]...)))
			root, err = outer.mkdirAndEnter(name, access)
			err = errors.Join(err, outer.Close())
		}
		if err == nil && o.ForBroker {
			var f *os.File
			f, err = root.Root.Open(".")
			opened = append(opened, f)
		}
	}
	if err != nil {
		return nil, errors.Join(err, root.Close(), closeAll(opened))
	}
	d, err := newDir(path, root, o)
	if err != nil {
		return nil, errors.Join(err, closeAll(opened))
	}
	d.created = opened
	if o.RemoveIfUnused {
		d.removable = created
	}
	if err = d.checkExistingFiles(); err == nil {
		err = d.removeUnfinished()
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func closeAll(files []*os.File) (err error) {
	for _, f := range files {
		err = errors.Join(err, f.Close())
	}
	return err
}

// HandOver lets a broker use the directories that Open has created with ForBroker, by giving them the owners of one of
// its partitions. Other users only get in if they can read all sources. It must be called before Begin.
func (d *Dir) HandOver(partition string, sources []string) error {
	sources = append([]string{partition}, sources...)
	access, err := accessOf(sources[:1])
	if err != nil {
		return err
	}
	access = gatesOf(sources, d.path).narrow(access, xattr.MayWrite)
	for _, dir := range d.created {
		err = errors.Join(err, access.grant(dir))
	}
	return err
}

// ErrBusy means that a directory is refused because another run has it open.
var ErrBusy = errors.New("another kafsck is writing there")

// newDir locks an open directory for this run.
func newDir(path string, root dirHandle, o Options) (_ *Dir, err error) {
	d := &Dir{path: path, fs: root, isOwnName: o.Own, resumed: o.Resume, amongOthers: o.AmongOthers, forBroker: o.ForBroker, now: clock.System}
	if o.Now != nil {
		d.now = o.Now
	}
	if o.System != nil {
		d.fs = o.System(d.fs)
	}
	if d.runLock, err = root.Root.Open("."); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	if busy, err := lockOutOtherRuns(d.runLock); err != nil || busy {
		refusal := fmt.Errorf("%s: %w: %w; wait until it ends, or name another directory", path, ErrRefused, ErrBusy)
		return nil, errors.Join(err, refusal, d.Close())
	}
	return d, nil
}

// checkExistingFiles returns an error unless the directory is empty, or holds only files of a run that is
// resumed and other files that the options allow.
func (d *Dir) checkExistingFiles() error {
	names, err := d.fs.Names()
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		switch own := d.isOwnName(finalName(name)); {
		case logdir.IsIncidental(name):
		case d.amongOthers && !own:
		case d.amongOthers && !d.resumed:
			return refuse(d.path, "it already holds %q, which kafsck doesn't overwrite; remove that, or name another directory", name)
		case !own:
			return refuse(d.path, "it is not empty, and holds %q; name a new or empty directory", name)
		case !d.resumed:
			return refuse(d.path, "it is not empty, and holds %q from an earlier run; continue that run with --resume, or name a new directory", name)
		}
	}
	return nil
}

// Unfinished returns the paths of the incomplete directories that a killed run has left for other names than this run's.
func (d *Dir) Unfinished() (paths []string, err error) {
	names, err := d.fs.Names()
	slices.Sort(names)
	for _, name := range names {
		if strings.HasSuffix(name, partialSuffix) {
			paths = append(paths, d.Path(name))
		}
	}
	return paths, err
}

// finalName returns the final name for a temporary one.
func finalName(name string) string {
	name, _ = logdir.CutTemp(name)
	return strings.TrimSuffix(name, partialSuffix)
}

// removeUnfinished removes unfinished files of a killed run. The lock on the directory proves
// that no such run is active.
func (d *Dir) removeUnfinished() error {
	names, err := d.fs.Names()
	if err != nil {
		return err
	}
	foundUnfinished := false
	for _, name := range names {
		if finalName(name) == name || !d.isOwnName(finalName(name)) {
			continue
		}
		info, err := d.fs.Lstat(name)
		switch {
		case err != nil:
		case info.IsDir():
			err = d.removeFolder(name)
		case info.Mode().IsRegular():
			err = d.fs.Remove(name)
		}
		if err != nil {
			return fmt.Errorf("%s: remove the unfinished %s: %w", d.path, name, err)
		}
		foundUnfinished = true
	}
	if !foundUnfinished {
		return nil
	}
	return d.fs.Sync()
}

// removeFolder removes a directory of plain files. If it contains anything else, it doesn't come from this package,
// and nothing is removed.
func (d *Dir) removeFolder(name string) error {
	folder, err := d.fs.Enter(name)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	names, err := folder.Names()
	if err != nil {
		return err
	}
	for _, inner := range names {
		if info, err := folder.Lstat(inner); err != nil || !info.Mode().IsRegular() {
			return errors.Join(err, fmt.Errorf("it contains %s, which is not a regular file", inner))
		}
	}
	for _, inner := range names {
		if err := folder.Remove(inner); err != nil {
			return err
		}
	}
	return d.fs.Remove(name)
}

// Close closes and unlocks the directory. It doesn't call Set.Commit, so the files of an unfinished Set keep their
// temporary names.
func (d *Dir) Close() error {
	err := errors.Join(d.fs.Close(), closeAll(d.created))
	if d.runLock != nil {
		letOtherRunsIn(d.runLock)
		err = errors.Join(err, d.runLock.Close())
	}
	for _, dir := range d.parentLogDirs {
		err = errors.Join(err, dir.Close())
	}
	for _, path := range slices.Backward(d.removable) {
		_ = syscall.Rmdir(path) // unlike os.Remove, it fails for anything but an empty directory
	}
	return errors.Join(err, d.brokerLocks.Release())
}

// Room returns an error if the file system has no space for so many bytes. Use it
// if the size isn't known before Open.
func (d *Dir) Room(needs int64) error { return checkFreeSpace(d.runLock, d.path, needs) }

// Path returns the path of an entry, starting with the path that the user gave.
func (d *Dir) Path(name string) string { return filepath.Join(d.path, filepath.FromSlash(name)) }

// Has reports whether a complete file or directory of this name exists.
func (d *Dir) Has(name string) (bool, error) {
	_, err := d.fs.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Drop removes a file that this run or an earlier one completed, or a directory with
// files, if it exists.
func (d *Dir) Drop(name string) error {
	info, err := d.fs.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case d.isOwnName(name) && info.IsDir():
		return d.removeFolder(name)
	case !d.isOwnName(name) || !info.Mode().IsRegular():
		return refuse(d.Path(name), "it was not written by kafsck; move it away, or name a new directory")
	}
	return d.fs.Remove(name)
}

// checkAbsent returns an error if the name exists.
func (d *Dir) checkAbsent(name string) error {
	exists, err := d.Has(name)
	if exists {
		err = fmt.Errorf("%s: %w", d.Path(name), fs.ErrExist)
	}
	return err
}

// checkName returns an error unless name is a plain file name, without any directory.
func checkName(name string) error {
	if name == "" || name == "." || name == ".." || strings.ContainsAny(name, `/\`+"\x00") {
		return fmt.Errorf("%q can't be the name of a file", name)
	}
	return nil
}
