package logdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

func TestErrorsOfParseNameTheFile(t *testing.T) {
	read := func(path string) error {
		return Parse(&Entry{Path: path}, statefile.ReadLeaderEpochs).Err
	}
	dir := t.TempDir()
	if err := read(dir); err == nil || !strings.Contains(err.Error(), "is a directory, not a file") {
		t.Errorf("directory: %v", err)
	}
	path := filepath.Join(dir, "leader-epoch-checkpoint")
	if err := read(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing: %v", err)
	}
	if err := os.WriteFile(path, []byte("0\n1\nx 0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err, want := read(path), path+`: line 3 at position 4: malformed: the epoch is not a number`; err == nil || err.Error() != want {
		t.Errorf("got %v\nwant %s", err, want)
	}
}
