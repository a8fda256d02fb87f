//go:build unix

package readonly

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// openFile is os.Open without its attempt to add the file to Go's network poller. For a file or a disk, that attempt
// costs five system calls and achieves nothing.
func openFile(path string) (*os.File, error) {
	for {
		fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
		if err == nil {
			return os.NewFile(uintptr(fd), path), nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
	}
}
