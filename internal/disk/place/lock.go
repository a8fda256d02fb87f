package place

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// Locks keep brokers from starting on log directories.
type Locks []*brokerlock.Lock

// lockFiles keeps one goroutine from removing a .lock that another is about to lock.
var lockFiles sync.Mutex

// LockLogDirs takes the lock of each log directory as a broker does. If a broker is
// running, the error is [brokerlock.ErrHeld]. A path is skipped if it isn't a log directory, or if its missing
// .lock can't be created. fsys is that of the run, which finds a broker whose lock the mount hides.
func LockLogDirs(fsys *logdir.FS, paths ...string) (Locks, error) {
	lockFiles.Lock()
	err := fsys.AwaitSignsOfLife(paths...) // one wait for all
	lockFiles.Unlock()
	if err != nil {
		return nil, err
	}
	var locks Locks
	for _, path := range paths {
		err := withDir(path, func(dir dirHandle) error {
			l, err := dir.holdLock(fsys)
			if l != nil {
				locks = append(locks, l)
			}
			return err
		})
		if err != nil {
			return nil, errors.Join(err, locks.Release())
		}
	}
	return locks, nil
}

// Release releases the locks, and removes each .lock that was created for them.
func (locks Locks) Release() (err error) {
	lockFiles.Lock()
	defer lockFiles.Unlock()
	for _, l := range locks {
		err = errors.Join(err, l.Release())
	}
	return err
}

// withDir opens a directory for the time of one function.
func withDir(path string, do func(dirHandle) error) error {
	root, err := os.OpenRoot(path)
	if err != nil {
		return err
	}
	return errors.Join(do(dirHandle{root}), root.Close())
}

// holdLock is takeLock after a new search for a broker, because the lock alone doesn't show one whose .lock was deleted,
// or whose lock is hidden.
func (r dirHandle) holdLock(fsys *logdir.FS) (*brokerlock.Lock, error) {
	lockFiles.Lock() // otherwise the lock that another goroutine is just taking would look like a broker's
	holder, err := fsys.HolderForWriter(r.Name())
	lockFiles.Unlock()
	if err == nil {
		err = holder.Err(filepath.Join(r.Name(), brokerlock.Name))
	}
	if err != nil {
		return nil, r.withRescueFirst(err)
	}
	return r.takeLock()
}

// takeLock takes the lock of a log directory. A clean shutdown removes .lock, so takeLock creates
// the file if it is missing. The result is nil if the file can't be created.
func (r dirHandle) takeLock() (*brokerlock.Lock, error) {
	lockFiles.Lock()
	defer lockFiles.Unlock()
	created := false
	l, info, err := r.lockExisting()
	if errors.Is(err, fs.ErrNotExist) {
		created = r.createLock()
		l, info, err = r.lockExisting()
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, r.withRescueFirst(err)
	}
	if created {
		path := filepath.Join(r.Name(), brokerlock.Name)
		l.RemoveOnRelease(func() error {
			if now, err := os.Lstat(path); err == nil && os.SameFile(now, info) {
				return os.Remove(path)
			}
			return nil
		})
	}
	return l, nil
}

// lockExisting takes the lock if there is a .lock. Only opening the file proves that, because the client of a share goes on
// describing it for some time after a broker on another machine has removed it.
func (r dirHandle) lockExisting() (*brokerlock.Lock, fs.FileInfo, error) {
	info, err := r.Root.Stat(brokerlock.Name)
	if err != nil {
		return nil, nil, err
	}
	l, err := brokerlock.Hold(info, func() (*os.File, error) {
		f, err := r.OpenFile(brokerlock.Name, os.O_RDWR, 0)
		if err != nil {
			return r.Root.Open(brokerlock.Name) // checking the lock needs fewer permissions
		}
		return f, nil
	})
	return l, info, err
}

// withRescueFirst replaces an error that tells the user to stop the broker, if that would destroy deleted logs.
func (r dirHandle) withRescueFirst(err error) error {
	if !errors.Is(err, brokerlock.ErrHeld) || len(logdir.OpenLogsNow(r.Name()).Deleted) == 0 {
		return err
	}
	return fmt.Errorf("%s: %w, and has deleted logs open; don't stop the broker before you have saved them with kafsck repair --rescue",
		r.Name(), brokerlock.ErrHeld)
}

// createLock creates .lock in a log directory, and reports whether it did. If kafsck is killed, the file stays, and
// the broker must be able to open it. So the file is created under a temporary name, gets the owner and permissions
// of one of the broker's files (the model), and is only then linked as .lock.
func (r dirHandle) createLock() bool {
	model, ok := r.findBrokerFile()
	if !ok || runtime.GOOS == "windows" { // kafsck takes no lock on Windows
		return false
	}
	model.Mode |= 0o600 // the broker opens .lock for writing, even if the model is read-only
	create := func(name string) error {
		f, err := r.create(name, exactAccess(model))
		if errors.Is(err, ErrRefused) { // this user can't give the file the model's access
			// Everybody may open it, which is harmless for an empty file.
			f, err = r.create(name, currentUserAccess(0o666))
		}
		if err != nil {
			return err
		}
		return f.Close()
	}
	temp := logdir.TempName(brokerlock.Name, rand.Uint32())
	if create(temp) != nil {
		return false
	}
	defer func() { _ = r.Remove(temp) }()
	err := r.Link(temp, brokerlock.Name)
	if mustDoWithoutLink(err) {
		err = create(brokerlock.Name)
	}
	return err == nil
}

// findBrokerFile describes a file that a broker wrote in its log directory, or reports
// false for any other directory. It prefers a checkpoint, which logdir.Kinds lists before meta.properties, because
// the directory and its meta.properties often belong to root.
func (r dirHandle) findBrokerFile() (Node, bool) {
	for _, kind := range logdir.Kinds() {
		// bootstrap.checkpoint is written by the tool that formats the directory, not by the broker.
		if !kind.About().InLogDir || kind == logdir.KindBootstrapCheckpoint {
			continue
		}
		if info, err := r.Lstat(kind.String()); err == nil && info.Mode().IsRegular() {
			n, err := Describe(filepath.Join(r.Name(), kind.String()), info)
			return n, err == nil
		}
	}
	return Node{}, false
}
