package aged

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// The lives, each of which is one recorded run of a real cluster. testdata/lives/README.md
// describes them.
const (
	BusyKRaft     = "busy-kraft"
	BusyZooKeeper = "busy-zookeeper"
	Quiet1        = "quiet-1"
	Quiet2        = "quiet-2"
	Elections     = "elections"
)

// Copy is all log dirs of a cluster at one moment of its life.
type Copy struct{ Life, Name string }

func (c Copy) String() string { return c.Life + "/" + c.Name }

// ZooKeeper reports whether the cluster has no metadata log.
func (c Copy) ZooKeeper() bool { return c.Life == BusyZooKeeper || strings.HasPrefix(c.Name, "zk-") }

// Backup returns the earliest copy of a cluster of the Elections.
func (c Copy) Backup() Copy {
	if c.ZooKeeper() {
		return Copy{Elections, "zk-early"}
	}
	return Copy{Elections, "early"}
}

// Settled reports whether all replicas were in sync when the brokers stopped.
func (c Copy) Settled() bool {
	return strings.HasSuffix(c.Name, "-stopped") || strings.HasSuffix(c.Name, "-read")
}

// Release returns the version of its brokers.
func (c Copy) Release() string {
	if c.ZooKeeper() {
		return "3.9.1"
	}
	return "4.4.0"
}

// Copies returns the copies of some lives.
func Copies(tb testing.TB, lives ...string) (copies []Copy) {
	for _, life := range lives {
		for _, f := range archive(tb, life) {
			if f.isDir && !strings.Contains(f.name, "/") {
				copies = append(copies, Copy{life, f.name})
			}
		}
	}
	return copies
}

// UnharmedCopies returns the copies on which the rules for undamaged clusters are tested: every
// copy of the two quiet lives, and one of each other situation. With KAFSCK_SEEDS it returns all
// copies.
func UnharmedCopies(tb testing.TB) []Copy {
	if fixture.SeedsAreSet() {
		return Copies(tb, Quiet1, Quiet2, Elections, BusyZooKeeper, BusyKRaft)
	}
	return append(Copies(tb, Quiet1, Quiet2),
		Copy{Elections, "diverged"}, Copy{Elections, "zk-diverged"},
		Copy{BusyZooKeeper, "07-stopped-under-load"},
		Copy{BusyKRaft, "07-long-away"}, Copy{BusyKRaft, "20-stopped-under-load"})
}

// file is an entry of an archive. Its content lacks the zeros at its end.
type file struct {
	name    string
	isDir   bool
	content []byte
	size    int64
	modTime time.Time
}

var archives sync.Map // by life: func() ([]file, error)

// archive returns the files of a life, directories first. It unpacks each life once.
func archive(tb testing.TB, life string) []file {
	tb.Helper()
	once, _ := archives.LoadOrStore(life, sync.OnceValues(func() ([]file, error) { return unpack(life) }))
	files, err := once.(func() ([]file, error))()
	if err != nil {
		tb.Fatal(err)
	}
	return files
}

func unpack(life string) (files []file, err error) {
	var content bytes.Buffer
	err = fixture.Walk(filepath.Join(fixture.Root(), "lives", life+".tar.zst"), func(h *tar.Header, entry io.Reader) error {
		content.Reset()
		_, err := content.ReadFrom(entry)
		files = append(files, file{path.Clean(h.Name), h.FileInfo().IsDir(), bytes.Clone(withoutZeroTail(content.Bytes())), h.Size, h.ModTime})
		return err
	})
	return files, err
}

// withoutZeroTail cuts off whole pages of zeros, which become a hole again.
func withoutZeroTail(data []byte) []byte {
	var page [4096]byte
	for len(data) >= len(page) && bytes.Equal(data[len(data)-len(page):], page[:]) {
		data = data[:len(data)-len(page)]
	}
	return data
}

// filesBelow returns what a life has below a directory, with names that are relative to it.
func filesBelow(tb testing.TB, life, dir string) (files []file) {
	tb.Helper()
	prefix := dir + "/"
	for _, f := range archive(tb, life) {
		if name, isBelow := strings.CutPrefix(f.name, prefix); isBelow {
			f.name = name
			files = append(files, f)
		}
	}
	return files
}

// lay writes files into a directory.
func lay(tb testing.TB, files []file, dir string) {
	tb.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		tb.Fatal(err)
	}
	for _, f := range files {
		if err := f.write(filepath.Join(dir, filepath.FromSlash(f.name))); err != nil {
			tb.Fatal(err)
		}
	}
}

func (f *file) write(to string) error {
	if f.isDir {
		return os.Mkdir(to, 0o755)
	}
	err := os.WriteFile(to, f.content, 0o644)
	if err == nil && f.size > int64(len(f.content)) {
		err = os.Truncate(to, f.size)
	}
	// The files that a test writes, such as the list of leaders, must be newer even if the system's date is earlier.
	modTime := f.modTime
	if now := time.Now(); modTime.After(now) {
		modTime = now.AddDate(0, 0, -1)
	}
	return errors.Join(err, os.Chtimes(to, modTime, modTime))
}
