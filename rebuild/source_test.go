package rebuild

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// An index is only right for the log that it was built from. Each row changes one property of
// the log and keeps the others, so that each check is needed.
func TestEachChangeOfALogIsNoticed(t *testing.T) {
	const content = "the bytes of a log"
	written := time.Unix(1_700_000_000, 0)
	rewrite := func(path, text string, at time.Time) error {
		return errors.Join(os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, at, at))
	}
	for _, c := range []struct {
		name   string
		change func(path string) error
		want   error
	}{
		{"nothing", func(string) error { return nil }, nil},
		{"its size", func(path string) error { return rewrite(path, content+" and more", written) }, ErrChanged},
		{"its time", func(path string) error { return rewrite(path, content, written.Add(time.Minute)) }, ErrChanged},
		{"its last bytes", func(path string) error { return rewrite(path, "the bytes of a LOG", written) }, ErrChanged},
		{"the file that has its name", func(path string) error {
			return errors.Join(rewrite(path+".new", content, written), os.Rename(path+".new", path))
		}, ErrChanged},
		{"its existence", os.Remove, fs.ErrNotExist},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, logdir.FileName(0, logdir.KindLog))
			if err := rewrite(path, content, written); err != nil {
				t.Fatal(err)
			}
			p, err := logdir.Disk.Partition(dir)
			if err != nil {
				t.Fatal(err)
			}
			s, err := openSource(t.Context(), p.Segments[0].Log, &Options{InPlace: true})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if err := c.change(path); err != nil && runtime.GOOS == "windows" {
				t.Skip("Windows doesn't allow this while the log is open: ", err)
			} else if err != nil {
				t.Fatal(err)
			}
			if err := s.unchanged(); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

func TestReadBack(t *testing.T) {
	content := bytes.Repeat([]byte{1}, 300<<10) // more than one buffer
	if err := readBack(bytes.NewReader(content), content); err != nil {
		t.Error("the same bytes:", err)
	}
	if err := readBack(bytes.NewReader(content[1:]), content); !errors.Is(err, io.EOF) {
		t.Error("a shorter file:", err)
	}
	flipped := slices.Clone(content)
	flipped[len(flipped)-1] = 0
	if readBack(bytes.NewReader(flipped), content) == nil {
		t.Error("a wrong last byte went unnoticed")
	}
}

// A worker opens the next log while the check of an earlier segment may have a view of the partition.
func TestALogStaysOpenWhenAViewOfItsPartitionEnds(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, logdir.FileName(0, logdir.KindLog)), []byte("the bytes of a log"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	var s *source
	err = p.View(t.Context(), func(*logdir.View) (err error) {
		s, err = openSource(t.Context(), p.Segments[0].Log, &Options{})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.ReadAt(make([]byte, 1), 0); err != nil {
		t.Error(err)
	}
}
