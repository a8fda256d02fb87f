package sanity

import (
	"bytes"
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
)

// memory is a partition directory whose files are in memory, so that it can
// be checked many thousand times.
type memory struct {
	t       testing.TB
	listing *logdir.Partition
	files   map[string][]byte // by path
}

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

// newMemory lists the files once; later only their contents may change.
func newMemory(t testing.TB, name string, files map[string][]byte) *memory {
	t.Helper()
	dir := filepath.Join(t.TempDir(), name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	m := &memory{t: t, files: map[string][]byte{}}
	for name, data := range files {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}
		m.files[path] = data
	}
	var err error
	if m.listing, err = logdir.Disk.Partition(dir); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *memory) path(name string) string { return filepath.Join(m.listing.Path, name) }

// check checks the partition with the content of some files replaced.
func (m *memory) check(o Options, changed map[string][]byte) ([]*finding.Finding, Summary) {
	return m.checkIn(false, o, changed)
}

func (m *memory) checkIn(live bool, o Options, changed map[string][]byte) ([]*finding.Finding, Summary) {
	files := m.files
	if len(changed) > 0 {
		files = maps.Clone(files)
		for name, data := range changed {
			files[m.path(name)] = data
		}
	}
	open := func(path string) (logdir.Opened, int64, error) {
		data, ok := files[path]
		if !ok {
			return nil, 0, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
		}
		return memoryFile{bytes.NewReader(data)}, int64(len(data)), nil
	}
	return m.checkWith(live, o, open)
}

// checkWith checks the files that open gives. With live, the broker's lock is held.
func (m *memory) checkWith(live bool, o Options, open func(path string) (logdir.Opened, int64, error)) ([]*finding.Finding, Summary) {
	if live {
		_, release := locktest.Hold(m.t, filepath.Dir(m.listing.Path))
		defer release()
	}
	s := store.Of(context.Background(), []*logdir.Target{{Path: m.listing.Path, Partition: m.listing}}, throughDisk(o, logdir.FSOptions{Open: open}))
	c := newChecker(s, o)
	c.parallelFrom = 0
	r := c.partition(tight(), s.Targets()[0].Partition, asTarget)
	c.release.addConsequences(r)
	return r.report.finish(), r.report.summary
}

// through returns the findings about the files that open gives.
func (m *memory) through(live bool, open func(path string) (logdir.Opened, int64, error)) []*finding.Finding {
	findings, _ := m.checkWith(live, Options{}, open)
	return findings
}
