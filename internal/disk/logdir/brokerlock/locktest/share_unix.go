//go:build unix

package locktest

import (
	"io/fs"
	"os"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// refused has an error for each fs.FileInfo of a file that can't be opened.
var refused sync.Map

func init() {
	readonly.OpenFault = func(path string) (fault error) {
		refused.Range(func(file, err any) bool {
			if info, errOfStat := os.Stat(path); errOfStat == nil && os.SameFile(info, file.(fs.FileInfo)) {
				fault = err.(error)
			}
			return fault == nil
		})
		return fault
	}
}

// RefuseToOpen makes a file behave like one that somebody has deleted on SMB while a broker has it open. It is still listed, and
// os.Stat describes it, but kafsck can't open it by any path, not even through /proc. That lasts until the test ends.
func RefuseToOpen(t testing.TB, path string, err error) {
	t.Helper()
	file, errOfOpen := os.Open(path) // it keeps another test's file from getting the same inode
	if errOfOpen != nil {
		t.Fatal(errOfOpen)
	}
	info, errOfStat := file.Stat()
	if errOfStat != nil {
		t.Fatal(errOfStat)
	}
	refused.Store(info, err)
	t.Cleanup(func() {
		refused.Delete(info)
		_ = file.Close()
	})
}
