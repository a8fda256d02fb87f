package brokerlock

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// probe returns the holder of the lock of a file.
func probe(path string, _ fs.FileInfo) (Holder, error) {
	f, err := os.Open(path)
	if err != nil {
		return Holder{}, err
	}
	defer func() { _ = f.Close() }()
	return queryHolder(f)
}

// queryHolder takes a shared lock for an instant and releases it. It fails if a broker
// holds its exclusive lock.
func queryHolder(f *os.File) (Holder, error) {
	handle, region := windows.Handle(f.Fd()), new(windows.Overlapped)
	const all = ^uint32(0)
	err := windows.LockFileEx(handle, windows.LOCKFILE_FAIL_IMMEDIATELY, 0, all, all, region)
	switch {
	case errors.Is(err, windows.ERROR_LOCK_VIOLATION), errors.Is(err, windows.ERROR_IO_PENDING):
		return Holder{Held: true}, nil
	case err != nil:
		return Holder{}, &fs.PathError{Op: "lock", Path: f.Name(), Err: err}
	}
	if err := windows.UnlockFileEx(handle, 0, all, all, region); err != nil {
		return Holder{}, &fs.PathError{Op: "unlock", Path: f.Name(), Err: err}
	}
	return Holder{}, nil
}

// take would lock a log dir's .lock file, so that no broker can start while kafsck writes. On Windows it does
// nothing: kafsck only detects a broker that is already running.
func take(*os.File) (taken bool, err error) { return false, nil }

func unlock(*os.File) {}
