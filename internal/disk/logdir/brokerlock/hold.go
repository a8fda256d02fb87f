package brokerlock

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
)

// While kafsck changes a log directory, it holds the lock on .lock so that no broker can start
// there. Callers within the process share one Lock for each file, and the last one releases it.

// ErrHeld means that a broker is using the log directory.
var ErrHeld = errors.New("a broker holds the .lock of the log directory")

// Lock keeps brokers out of a log directory until Release. If the lock can't be
// taken, for lack of permission or support, a Lock can still check for a broker.
type Lock struct {
	info  fs.FileInfo
	file  *os.File
	taken bool // false if the lock couldn't be taken, and can only be queried
	users int  // calls of Hold that haven't been released yet
	// remove, if not nil, removes the file, which this process created.
	remove func() error
}

// locks are the locks that this process holds.
var locks struct {
	sync.Mutex
	all []*Lock
}

func find(file fs.FileInfo) int {
	return slices.IndexFunc(locks.all, func(l *Lock) bool { return os.SameFile(l.info, file) })
}

// isOwn reports whether this process holds the lock of a file. Such a file must not
// be opened: except on Linux, closing it anywhere in the process drops the lock.
func isOwn(file fs.FileInfo) bool {
	locks.Lock()
	defer locks.Unlock()
	return find(file) >= 0
}

// Hold takes the lock of a .lock file as a broker does. open opens the file, for
// writing if that is allowed. Several callers may hold one lock. The error is
// ErrHeld if a broker holds it.
func Hold(file fs.FileInfo, open func() (*os.File, error)) (*Lock, error) {
	locks.Lock()
	defer locks.Unlock()
	if i := find(file); i >= 0 {
		l := locks.all[i]
		err := l.errIfHeldByBroker()
		if err == nil {
			l.users++
		}
		return l, err
	}
	f, err := open()
	if err != nil {
		return nil, err
	}
	l := &Lock{info: file, file: f, users: 1}
	if err = l.errIfHeldByBroker(); err == nil {
		l.taken, err = take(f)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	locks.all = append(locks.all, l)
	return l, nil
}

// errIfHeldByBroker returns ErrHeld if a broker holds the lock.
func (l *Lock) errIfHeldByBroker() error {
	if l.taken {
		return nil
	}
	holder, err := queryHolder(l.file)
	if err != nil {
		return err
	}
	return holder.Err(l.file.Name())
}

// Err returns ErrHeld, with the path of the .lock and what to do, if the lock is held.
func (h Holder) Err(lock string) error {
	if !h.Held {
		return nil
	}
	var details string
	if h.PID != 0 {
		details = fmt.Sprintf(" (process %d)", h.PID)
	}
	switch {
	case h.IsDisplaced:
		details += ", although that file was deleted or moved"
	case h.SignOfLife != "":
		details += " on another machine, where it has just written " + h.SignOfLife
	case h.HasOtherLock:
		details += " under another path, and has indexes of this directory in use"
	}
	var warning string
	if h.PID == 0 { // nothing shows whether the broker has the last copy of a log
		warning = ". But if somebody may have deleted one of its logs, keep it running, and follow kafsck status"
	}
	return fmt.Errorf("%s: %w%s; stop the broker, and try again%s", lock, ErrHeld, details, warning)
}

// RemoveOnRelease sets the function that removes the file after its last user. It
// runs while the lock is still held, and not if a broker got the lock.
func (l *Lock) RemoveOnRelease(remove func() error) {
	locks.Lock()
	defer locks.Unlock()
	l.remove = remove
}

// Release releases the lock once its last user has called it.
func (l *Lock) Release() error {
	locks.Lock()
	defer locks.Unlock()
	if l.users--; l.users > 0 {
		return nil
	}
	locks.all = slices.Delete(locks.all, find(l.info), find(l.info)+1)
	var err error
	if l.remove != nil && l.errIfHeldByBroker() == nil {
		err = l.remove()
	}
	if l.taken {
		unlock(l.file)
	}
	return errors.Join(err, l.file.Close())
}
