//go:build unix

package brokerlock

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// probe returns the holder of the lock of a file, which must not be this process.
func probe(path string, info fs.FileInfo) (Holder, error) {
	if info.Mode()&fs.ModeNamedPipe != 0 {
		return Holder{}, nil // brokers never lock a pipe, and opening it would wait for a writer
	}
	f, err := readonly.OpenUnpolled(path)
	if err != nil {
		return Holder{}, err
	}
	defer func() { _ = f.Close() }()
	return queryHolder(f)
}

// wholeFile returns the lock that Java's FileLock takes: a POSIX record lock for
// writing.
func wholeFile() *syscall.Flock_t {
	return &syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
}

// queryHolder returns the holder of the lock. It takes no lock, so the file may be open
// read-only, or on a read-only mount.
func queryHolder(f *os.File) (Holder, error) {
	lock := wholeFile()
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, lock); err != nil {
		return Holder{}, &fs.PathError{Op: "fcntl", Path: f.Name(), Err: err}
	}
	if lock.Type == syscall.F_UNLCK {
		return Holder{}, nil
	}
	if int(lock.Pid) == os.Getpid() { // SMB doesn't know who holds a lock on another machine, and names the one who asks
		return Holder{Held: true}, nil
	}
	return Holder{Held: true, PID: max(0, int(lock.Pid))}, nil
}

// take takes the lock for as long as the file stays open. taken is false if
// permission or support is missing.
func take(f *os.File) (taken bool, err error) {
	err = syscall.FcntlFlock(f.Fd(), setLock, wholeFile())
	if errors.Is(err, syscall.EINVAL) { // on Linux, setLock is F_OFD_SETLK, which old kernels lack
		err = syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, wholeFile())
	}
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return false, ErrHeld
	}
	return err == nil, nil
}

// unlock releases the lock at once. Closing the file doesn't, for as long as a child that the program is just starting has
// a copy of its descriptor.
func unlock(f *os.File) {
	lock := wholeFile()
	lock.Type = syscall.F_UNLCK
	_ = syscall.FcntlFlock(f.Fd(), setLock, lock) // the file is closed next
}
