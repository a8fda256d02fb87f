package lookup

import (
	"bytes"
	"context"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// at looks up a target at a path, after between has changed what was listed.
func at(t testing.TB, path string, target Target, between func()) (*Partition, *Result, error) {
	t.Helper()
	s, err := store.Open(t.Context(), []string{path}, store.Options{})
	if err != nil || len(s.Targets()) != 1 {
		t.Fatal(path, err)
	}
	between()
	return At(t.Context(), s, Sources(s)[0], target, Options{NoIndex: true})
}

func open(t testing.TB, path string) (*Partition, error) {
	t.Helper()
	p, _, err := at(t, path, Target{}, func() {})
	return p, err
}

// memory is a partition whose files are readers, by path.
type memory struct {
	*Partition
	files map[string]*io.SectionReader
	wrap  func(path string, r io.ReaderAt) io.ReaderAt // may be nil
}

type unclosed struct{ io.ReaderAt }

func (unclosed) Close() error { return nil }

func newMemory() *memory {
	return &memory{Partition: &Partition{Path: filepath.Join("none", "memory-0")}, files: map[string]*io.SectionReader{}}
}

// add adds a segment; a nil index is a missing one.
func (m *memory) add(base int64, log io.ReaderAt, size int64, index, times []byte) {
	entry := func(suffix string, r io.ReaderAt, size int64) *logdir.Entry {
		name := batchtest.FileName(base, suffix)
		e := &logdir.Entry{Name: name, Path: filepath.Join(m.Path, name), ParsedName: logdir.ParseName(name), ModTime: time.UnixMilli(1_700_000_000_000)}
		m.files[e.Path] = io.NewSectionReader(r, 0, size)
		return e
	}
	s := logdir.Segment{BaseOffset: base, Log: entry(".log", log, size)}
	if index != nil {
		s.Index = entry(".index", bytes.NewReader(index), int64(len(index)))
	}
	if times != nil {
		s.TimeIndex = entry(".timeindex", bytes.NewReader(times), int64(len(times)))
	}
	fsys := logdir.NewFS(context.Background(), logdir.FSOptions{Open: m.open})
	m.listing = fsys.Adopt(&logdir.Target{Partition: &logdir.Partition{Path: m.Path, Segments: append(m.Segments, s)}}).Partition
	m.store = store.Of(context.Background(), []*logdir.Target{{Partition: m.listing}}, store.Options{})
	m.Segments, m.LogStart = m.listing.Segments, m.listing.FirstBase()
}

func (m *memory) open(path string) (logdir.Opened, int64, error) {
	f := m.files[path]
	if m.wrap == nil {
		return unclosed{f}, f.Size(), nil
	}
	return unclosed{m.wrap(path, f)}, f.Size(), nil
}

// wrapLogs makes the logs be read through wrap.
func (m *memory) wrapLogs(wrap func(io.ReaderAt) io.ReaderAt) {
	m.wrap = func(path string, r io.ReaderAt) io.ReaderAt {
		if filepath.Ext(path) != ".log" {
			return r
		}
		return wrap(r)
	}
}

func inMemory(base int64, log, index, times []byte) *memory {
	m := newMemory()
	m.add(base, bytes.NewReader(log), int64(len(log)), index, times)
	return m
}
