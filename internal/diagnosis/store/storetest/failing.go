package storetest

import (
	"os"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// WithFailingFile is Open on a disk on which every read of one file fails.
func WithFailingFile(t testing.TB, failing string, paths ...string) *store.Store {
	t.Helper()
	open := func(path string) (logdir.Opened, int64, error) {
		f, size, err := readonly.Open(path)
		if err == nil && path == failing {
			return failingFile{f}, size, nil
		}
		return f, size, err
	}
	return With(t, store.Options{Open: open}, paths...)
}

type failingFile struct{ *readonly.File }

func (failingFile) ReadAt([]byte, int64) (int, error) {
	return 0, os.NewSyscallError("read", syscall.EIO)
}
