package place

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

// countingFile drops what is written to it, and records the calls.
type countingFile struct {
	Handle
	writes  int
	flushed [][2]int64
	synced  bool
}

func (f *countingFile) Write(p []byte) (int, error) {
	f.writes++
	return len(p), nil
}

func (f *countingFile) Sync() error {
	f.synced = true
	return nil
}

func (f *countingFile) Flush(from, size int64) { f.flushed = append(f.flushed, [2]int64{from, size}) }
func (f *countingFile) Close() error           { return nil }

// countingDir is an empty directory that creates countingFiles.
type countingDir struct {
	System
	last    *countingFile
	flushed bool
}

func (d *countingDir) Create(string, Access) (Handle, error) {
	d.last = new(countingFile)
	return d.last, nil
}

func (d *countingDir) Lstat(string) (fs.FileInfo, error) { return nil, fs.ErrNotExist }
func (d *countingDir) Remove(string) error               { return nil }
func (d *countingDir) Flush()                            { d.flushed = true }

// filledSet returns a set with closed files of one size, after their background syncs.
func filledSet(t *testing.T, files, size int) (*Set, *countingDir) {
	const anyNumber = 1 << 20
	return filledSetWithin(t, anyNumber, files, size)
}

// filledSetWithin is filledSet for a process in which only so many more files may wait for their sync.
func filledSetWithin(t *testing.T, mostWaiting int64, files, size int) (*Set, *countingDir) {
	defer func(usual int64) { maxAwaitingSync = usual }(maxAwaitingSync)
	maxAwaitingSync = awaitingSync.Load() + mostWaiting
	dir := new(countingDir)
	s := (&Dir{fs: dir}).begin(Access{})
	for i := range files {
		if err := s.WriteFile(strconv.Itoa(i), make([]byte, size)); err != nil {
			t.Fatal(err)
		}
	}
	s.syncing.Wait()
	return s, dir
}

func TestManyFilesAreSyncedBeforeTheCommit(t *testing.T) {
	for files, want := range map[int]bool{maxUnsyncedFiles - 1: false, maxUnsyncedFiles: true} {
		if _, dir := filledSet(t, files, 0); dir.last.synced != want {
			t.Errorf("%d files: synced: %t", files, dir.last.synced)
		}
	}
}

func TestTheLimitOfOpenFilesMakesASetSyncEarlier(t *testing.T) {
	before := awaitingSync.Load()
	s, _ := filledSetWithin(t, 4, 10, 0)
	if waiting := awaitingSync.Load() - before; waiting != 2 {
		t.Errorf("%d files are still open, want the 2 after two groups of 4", waiting)
	}
	if err := s.Discard(); err != nil || awaitingSync.Load() != before {
		t.Errorf("%d discarded files still count as open: %v", awaitingSync.Load()-before, err)
	}
}

func TestLargeFileIsSyncedBeforeTheCommit(t *testing.T) {
	if _, dir := filledSet(t, 1, maxUnsyncedBytes); !dir.last.synced {
		t.Error("it wasn't synced")
	}
}

func TestFileSystemIsFlushedOnlyForManyFiles(t *testing.T) {
	for files, want := range map[int]bool{manyFiles - 1: false, manyFiles: true} {
		s, dir := filledSet(t, files, 0)
		if err := s.sync(); err != nil || dir.flushed != want {
			t.Errorf("%d files: flushed: %t, error: %v", files, dir.flushed, err)
		}
	}
}

func TestLargeFileIsWrittenInChunksAndFlushedOnTheWay(t *testing.T) {
	const size = flushBytes + chunkBytes
	_, dir := filledSet(t, 1, size)
	if f := dir.last; f.writes != size/chunkBytes || !slices.Equal(f.flushed, [][2]int64{{0, flushBytes}}) {
		t.Errorf("%d writes, and these ranges were flushed: %v", f.writes, f.flushed)
	}
}

func TestNamesOfDirectoriesAreNotFileNames(t *testing.T) {
	s, _ := filledSet(t, 0, 0)
	for _, name := range []string{"", ".", ".."} {
		if _, err := s.Create(name); err == nil {
			t.Errorf("created %q", name)
		}
	}
}

func TestSingleFileClosesItsDirectory(t *testing.T) {
	s, _, err := NewFile(filepath.Join(t.TempDir(), "page.html"), FileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Commit(nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.dir.Has("page.html"); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("the directory is still open: %v", err)
	}
}
