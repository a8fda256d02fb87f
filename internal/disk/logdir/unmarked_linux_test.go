package logdir

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// Each change takes away the path that was listed, just before kafsck tries to open it.
func TestWhatABrokerDoesAfterTheListingIsNoDeletion(t *testing.T) {
	for name, change := range map[string]func(f *os.File) error{
		"it renames the log":       func(f *os.File) error { return os.Rename(f.Name(), f.Name()+".deleted") },
		"it renames the directory": func(f *os.File) error { return os.Rename(filepath.Dir(f.Name()), filepath.Dir(f.Name())+"-delete") },
		"it closes and deletes it": func(f *os.File) error {
			_ = f.Close()
			return os.Remove(f.Name())
		},
	} {
		dir := filepath.Join(t.TempDir(), "t-0")
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		f, err := os.Create(filepath.Join(dir, FileName(0, KindLog)))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		listed, err := brokerlock.Self.OpenFile(strconv.Itoa(int(f.Fd())))
		if err != nil || !mayBeUnmarked(listed) {
			t.Fatal(listed, err)
		}
		if err := change(f); err != nil {
			t.Fatal(err)
		}
		if markIfUnreachable(&listed); listed.IsDeleted {
			t.Errorf("%s, and the log counts as deleted", name)
		}
	}
}
