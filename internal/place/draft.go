package place

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// Draft is a private directory in which a repair prepares a partition without changing the
// original. It holds the new files, and links to the files that stay unchanged. Nothing in it is
// flushed, and no write follows a link.
type Draft struct{ path string }

// NewDraft creates the directory, and its parents.
func NewDraft(path string) (Draft, error) { return Draft{path}, os.MkdirAll(path, 0o700) }

// Path returns the path of a file in the draft, or of the draft itself for "".
func (d Draft) Path(name string) string { return filepath.Join(d.path, name) }

// Link adds a link to an existing file to the draft, under that file's base name.
func (d Draft) Link(path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	link := d.Path(filepath.Base(path))
	// Windows allows symbolic links only to some users.
	if err := os.Symlink(path, link); err != nil && os.Link(path, link) != nil {
		return err
	}
	return nil
}

// Remove removes a name, if the draft has it.
func (d Draft) Remove(name string) error {
	if err := os.Remove(d.Path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// draftWriters are reused, because most files of a draft are far smaller than the buffer.
var draftWriters = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 256<<10) }}

// Write makes a new file, which replaces whatever has its name.
func (d Draft) Write(name string, content func(io.Writer) error) error {
	if err := d.Remove(name); err != nil {
		return err
	}
	f, err := os.OpenFile(d.Path(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	w := draftWriters.Get().(*bufio.Writer)
	defer draftWriters.Put(w)
	w.Reset(f)
	if err = content(w); err == nil {
		err = w.Flush()
	}
	return errors.Join(err, f.Close())
}

// WriteFile is Write for a small file.
func (d Draft) WriteFile(name string, content []byte) error {
	return d.Write(name, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// SetModTime sets the modification time of a file that was written into the draft.
func (d Draft) SetModTime(name string, modified time.Time) error {
	return os.Chtimes(d.Path(name), time.Time{}, modified)
}

// Spill makes a new file for data that doesn't fit into memory.
func (d Draft) Spill(name string) (SpillFile, error) {
	f, err := os.OpenFile(d.Path(name), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	return SpillFile{f}, err
}

// SpillFile is a file that is written and read back by one run.
type SpillFile struct{ *os.File }

// Close closes and removes the file.
func (f SpillFile) Close() error { return errors.Join(f.File.Close(), os.Remove(f.Name())) }
