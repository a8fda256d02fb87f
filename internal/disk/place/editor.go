package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// EditorOptions describe what an [Editor] may change.
type EditorOptions struct {
	// Own reports whether a name in the editor's own directory is one that the caller writes, such as its journal.
	Own func(name string) bool
	// FS is that of the run, which finds a broker whose lock the mount hides.
	FS *logdir.FS
	// Fault, if not nil, is called before each write and instead of each sync. If it returns an
	// error, the operation fails with that error. It is for tests.
	Fault func(operation, path string) error
}

// Editor performs the file operations of a repair. It only changes the log directories that it has
// locked against brokers, and its own directory outside of them, where the repair keeps its journal
// and backups. All paths are absolute. Each change is durable when it returns.
type Editor struct {
	ownDir  *Dir
	logDirs []string
	fsys    *logdir.FS
	fault   func(operation, path string) error
	// createdLocks has an entry for each log directory that had no .lock file. The value is the lock on the file that
	// the editor created, or nil if it couldn't create one, for example because no inode was free.
	createdLocks map[string]Locks
}

// OpenEditor locks the log directories, and opens or creates the editor's own
// directory. If errors.Is(err, ErrRefused) is true, nothing was changed.
func OpenEditor(dir string, logDirs []string, o EditorOptions) (*Editor, error) {
	e := &Editor{logDirs: logDirs, fsys: o.FS, fault: o.Fault, createdLocks: make(map[string]Locks)}
	var withLockFile []string
	for _, logDir := range logDirs {
		if _, err := os.Stat(filepath.Join(logDir, brokerlock.Name)); errors.Is(err, fs.ErrNotExist) {
			e.createdLocks[logDir] = nil
		} else {
			withLockFile = append(withLockFile, logDir)
		}
	}
	locks, err := LockLogDirs(e.fsys, withLockFile...)
	if err != nil {
		return nil, err
	}
	if err = e.LockRest(); err == nil {
		// Open refuses a directory inside a log directory. Resume allows it to have the files of an earlier
		// run, and private makes a new one accessible to this user alone.
		e.ownDir, err = Open(dir, Options{Sources: logDirs, Own: o.Own, Resume: true, access: new(privateAccess())})
	}
	if err != nil {
		return nil, errors.Join(err, e.releaseCreatedLocks(), locks.Release())
	}
	e.ownDir.brokerLocks = locks // closing ownDir releases them
	return e, nil
}

// Close releases all locks, and removes the .lock files that the editor has created.
func (e *Editor) Close() error { return errors.Join(e.ownDir.Close(), e.releaseCreatedLocks()) }

// LockRest creates and locks each missing .lock. It is no error if a disk is too full for the file, so a repair calls
// LockRest again after it has freed space.
func (e *Editor) LockRest() (err error) {
	for logDir, locks := range e.createdLocks {
		if locks == nil && err == nil {
			e.createdLocks[logDir], err = LockLogDirs(e.fsys, logDir)
		}
	}
	return err
}

// MadeLock reports whether the .lock of a log directory is the editor's own file.
func (e *Editor) MadeLock(logDir string) bool { return e.createdLocks[logDir] != nil }

// Unlock releases and removes a .lock that the editor created, so that the last step of an undo can use its inode on
// a disk without free ones. LockRest creates it again.
func (e *Editor) Unlock(logDir string) error {
	locks := e.createdLocks[logDir]
	e.createdLocks[logDir] = nil
	return locks.Release()
}

func (e *Editor) releaseCreatedLocks() (err error) {
	for logDir := range e.createdLocks {
		err = errors.Join(err, e.Unlock(logDir))
	}
	return err
}

// Below returns the path relative to dir, if it is dir itself or below it.
func Below(dir, path string) (relative string, ok bool) {
	relative, err := filepath.Rel(dir, path)
	return relative, err == nil && filepath.IsLocal(relative)
}

// changeDir opens a directory that the editor may change, and syncs it after the change.
func (e *Editor) changeDir(dir string, change func(dirHandle) error) error {
	contains := func(top string) bool { _, ok := Below(top, dir); return ok }
	if !contains(e.ownDir.path) && !slices.ContainsFunc(e.logDirs, contains) {
		return refuse(dir, "it is in none of the locked log directories")
	}
	return withDir(dir, func(r dirHandle) error {
		err := change(r)
		if errors.Is(err, syscall.EACCES) && !errors.Is(err, ErrRefused) {
			return e.fsys.WithUserToWriteAs(dir, err)
		}
		if err != nil {
			return err
		}
		return e.sync(dir, r.Sync)
	})
}

// do calls write, unless a test injects a fault, and adds the operation and the full path to an error.
func (e *Editor) do(operation, path string, write func() error) (err error) {
	if e.fault != nil {
		err = e.fault(operation, path)
	}
	if err == nil {
		err = write()
	}
	if inner, ok := errors.AsType[*fs.PathError](err); ok {
		err = inner.Err // its path is relative to the open directory
	}
	if err != nil {
		return &fs.PathError{Op: operation, Path: path, Err: err}
	}
	return nil
}

// sync calls the given function. A test that injects faults only observes the step, and skips the real sync.
func (e *Editor) sync(path string, sync func() error) error {
	if e.fault != nil {
		sync = func() error { return nil }
	}
	return e.do("sync", path, sync)
}

// MkdirAll creates a private directory and its parents.
func (e *Editor) MkdirAll(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := e.MkdirAll(filepath.Dir(path)); err != nil {
		return err
	}
	return e.changeDir(filepath.Dir(path), func(r dirHandle) error {
		return e.do("mkdir", path, func() error { return r.Mkdir(filepath.Base(path)) })
	})
}

// Rename renames an entry of a directory. It replaces a file of the new name.
func (e *Editor) Rename(dir, from, to string) error {
	return e.changeDir(dir, func(r dirHandle) error {
		return e.do("rename", filepath.Join(dir, to), func() error { return r.Rename(from, to) })
	})
}

// RemoveAll removes a path with everything below it, if it exists.
func (e *Editor) RemoveAll(path string) error {
	tree, err := Scan(path)
	if len(tree) == 0 {
		return err
	}
	name := filepath.Base(path)
	return e.changeDir(filepath.Dir(path), func(r dirHandle) error {
		return e.do("remove", path, func() error {
			for _, n := range tree {
				if n.Mode.IsDir() && n.Mode&0o200 == 0 { // a read-only directory can't be emptied
					_ = r.Chmod(n.In(name), 0o700) // if this fails, RemoveAll fails too
				}
			}
			return r.RemoveAll(name)
		})
	})
}

// Record writes content at a position in a file of the editor's own directory, such as the journal. It first truncates
// the file there, which removes anything that an interrupted earlier call has left.
func (e *Editor) Record(name string, position int64, content []byte) error {
	path := e.ownDir.Path(name)
	return e.changeDir(e.ownDir.path, func(r dirHandle) error {
		f, err := r.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		err = e.do("write", path, func() error {
			if err := f.Truncate(position); err != nil {
				return err
			}
			_, err := f.WriteAt(content, position)
			return err
		})
		if err == nil {
			err = e.sync(path, f.Sync)
		}
		return errors.Join(err, f.Close())
	})
}

// SetAccess gives files and directories in dir the owners and modes that nodes lists for them, in this order.
// Each node names its file by a path relative to dir. Files that don't exist are skipped.
func (e *Editor) SetAccess(dir string, nodes []Node) error {
	return e.changeDir(dir, func(r dirHandle) error {
		for _, n := range nodes {
			if err := e.applyOwnerAndMode(r, n.In("."), n); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return nil
	})
}

// applyOwnerAndMode gives an entry the owner and mode of a node. It only sets what
// differs, because only the owner may set anything.
func (e *Editor) applyOwnerAndMode(r dirHandle, name string, want Node) error {
	return e.do("set owner and mode of", filepath.Join(r.Name(), name), func() error {
		info, err := r.Lstat(name)
		if err != nil {
			return err
		}
		current := NodeOf(info)
		if current.UID != want.UID || current.GID != want.GID {
			if err := r.Lchown(name, want.UID, want.GID); err != nil {
				return fmt.Errorf("%w; run kafsck as root or as user %d in the group %d", errors.Unwrap(err), want.UID, want.GID)
			}
		}
		if current.Mode != want.Mode && current.Mode.Type() != fs.ModeSymlink {
			err = r.Chmod(name, want.Mode)
		}
		return err
	})
}
