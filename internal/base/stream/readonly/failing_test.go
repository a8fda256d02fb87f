package readonly

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// badDisk fails every read that includes one sector.
type badDisk struct {
	sectorReader
	bad      int64
	failures int
}

func (d *badDisk) ReadAt(p []byte, position int64) (int, error) {
	if position <= d.bad && d.bad < position+int64(len(p)) {
		d.failures++
		return 0, errors.New("medium error")
	}
	return d.sectorReader.ReadAt(p, position)
}

func TestAFailingFileLosesOnlyItsBadSector(t *testing.T) {
	const size, bad = 9*Sector + 100, 4 * Sector
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	path := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	f, _, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	disk := &badDisk{sectorReader: openUncached(f.file), bad: bad}
	if disk.sectorReader == nil {
		t.Skip("this file system has no direct reads")
	}
	f.failing.Store(&failingFile{sectors: disk, cause: syscall.EIO, bad: map[int64]bool{}})

	random := rand.New(rand.NewPCG(1, 1))
	for range 300 {
		from := random.IntN(size)
		p := make([]byte, 1+random.IntN(4*Sector))
		to := from + len(p)
		var want error
		switch {
		case from < bad+Sector && to > bad:
			to = max(from, bad)
			want = syscall.EIO
		case to > size:
			to = size
			want = io.EOF
		}
		if n, err := f.ReadAt(p, int64(from)); !errors.Is(err, want) || !bytes.Equal(p[:n], content[from:to]) {
			t.Fatalf("%d bytes at %d: got %d and %v, want %d and %v", len(p), from, n, err, to-from, want)
		}
	}
	if disk.failures > 2 {
		t.Errorf("the bad sector was tried %d times", disk.failures)
	}
}
