//go:build unix

package place_test

import (
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/place"
)

func newScratch(t *testing.T) *place.Scratch {
	s, err := place.NewScratch()
	must(t, err)
	t.Cleanup(func() {
		if err := s.Close(); err != nil || exists(s.Path("")) {
			t.Error("the scratch directory is left:", err)
		}
	})
	return s
}

func putScratch(t *testing.T, s *place.Scratch, name, content string, written time.Time) {
	f, err := s.Create(name)
	must(t, err)
	_, err = f.Append([]byte(content))
	must(t, errors.Join(err, f.Close(written)))
}

// However the content arrives in pieces, the file reads back the same, and only its blocks with data are stored.
func TestScratchFileLeavesZerosAsHoles(t *testing.T) {
	const block = 4096
	s := newScratch(t)
	for seed := range fixture.Seeds(t, 50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var content []byte
		var withData int64
		for range random.IntN(12) {
			value := byte(random.IntN(2))
			content = append(content, slices.Repeat([]byte{value}, block)...)
			withData += int64(value) * block
		}
		f, err := s.Create("file")
		must(t, err)
		var stored int64
		for piece := range slices.Chunk(content, 1+random.IntN(5*block)) {
			n, err := f.Append(piece)
			must(t, err)
			stored += n
		}
		must(t, f.Close(time.Time{}))
		if contentOf(t, s.Path("file")) != string(content) || stored != withData {
			t.Errorf("seed %d: the content differs, or %d bytes were stored for %d with data", seed, stored, withData)
		}
	}
}

// An archive may name a file before its directory, and may have a name twice.
func TestScratchTakesFilesInAnyOrder(t *testing.T) {
	s := newScratch(t)
	written := time.Unix(1_700_000_000, 0)
	putScratch(t, s, "a/b/file", "first", time.Time{})
	putScratch(t, s, "a/b/file", "second", written)
	must(t, errors.Join(s.Link("a/b/file", "c/hard"), s.Symlink("a/b/file", "d/soft")))
	for _, name := range []string{"a/b/file", "c/hard", "d/soft"} {
		if got := contentOf(t, s.Path(name)); got != "second" {
			t.Errorf("%s has %q", name, got)
		}
	}
	if got := nodeAt(t, s.Path("a/b/file")).Modified; got != written.UnixNano() {
		t.Errorf("the file was written at %d", got)
	}
}

func TestScratchNamesStayInside(t *testing.T) {
	s := newScratch(t)
	putScratch(t, s, "file", "", time.Time{})
	_, createErr := s.Create("../outside")
	for i, err := range []error{createErr, s.Mkdir("../outside"), s.Link("file", "../outside"), s.Symlink("..", "link"), s.Symlink("absent", "link")} {
		if err == nil {
			t.Errorf("call %d succeeded", i)
		}
	}
}

func TestDraftNeverWritesThroughItsLinks(t *testing.T) {
	original := filepath.Join(t.TempDir(), "0.log")
	write(t, original, "old")
	d, err := place.NewDraft(filepath.Join(t.TempDir(), "draft", "t-0"))
	must(t, err)
	must(t, d.Link(original))
	if got := contentOf(t, d.Path("0.log")); got != "old" {
		t.Errorf("the link shows %q", got)
	}
	if err := d.Link(original); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second link of that name: %v", err)
	}
	must(t, d.WriteFile("0.log", []byte("new")))
	if contentOf(t, d.Path("0.log")) != "new" || contentOf(t, original) != "old" {
		t.Error("the write went to the wrong file")
	}
	must(t, errors.Join(d.Remove("0.log"), d.Remove("0.log")))
	if exists(d.Path("0.log")) || !exists(original) {
		t.Error("Remove removed the wrong file")
	}
}

func TestDraftReportsFailures(t *testing.T) {
	d, err := place.NewDraft(t.TempDir())
	must(t, err)
	if err := d.Write("file", func(io.Writer) error { return io.ErrUnexpectedEOF }); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("Write returned %v", err)
	}
	write(t, d.Path("dir/file"), "")
	if d.Remove("dir") == nil {
		t.Error("a directory with files was removed")
	}
}

func TestSpillFileIsRemovedWhenClosed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "spill")
	f, err := place.NewSpillFile(path)
	must(t, err)
	must(t, f.Close())
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the file is left: %v", err)
	}
}
