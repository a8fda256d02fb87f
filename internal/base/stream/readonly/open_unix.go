//go:build unix

package readonly

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// OpenFault may refuse to open a path, as a share does. It is nil unless a test has set it before it began.
var OpenFault func(path string) error

// OpenUnpolled is os.Open without the attempt to register the file with Go's poller. That takes five system calls, and
// always fails for a regular file or a disk. Like os.Open, it blocks at a named pipe.
func OpenUnpolled(path string) (*os.File, error) {
	if OpenFault != nil {
		if err := OpenFault(path); err != nil {
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
	}
	for {
		fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
		switch {
		case err == nil:
			return os.NewFile(uintptr(fd), path), nil
		case !errors.Is(err, syscall.EINTR):
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
	}
}
