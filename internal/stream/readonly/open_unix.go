//go:build unix

package readonly

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// OpenUnpolled is os.Open without the attempt to register the file with Go's poller. That takes five system calls, and
// always fails for a regular file or a disk. Like os.Open, it blocks at a named pipe.
func OpenUnpolled(path string) (*os.File, error) {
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
