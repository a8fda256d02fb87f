package place

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// Draft is a private directory in which a repair prepares a partition without changing the
// original. It holds the new files, and links to the files that stay unchanged. Nothing in it is
// flushed, and no write follows a link.
//
// On a file system without links, such as exFAT, the draft only stores its new files there. It is then listed in a
// temporary directory that has nothing but links, to the new files as well as to the unchanged ones.
type Draft struct {
	path    string
	storage string   // has the new files; usually the same as path
	links   *Scratch // the temporary directory, if this draft has created one
}

// NewDraft creates the directory, and its parents. The caller closes the draft.
func NewDraft(path string) (Draft, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Draft{}, err
	}
	d := Draft{path: path, storage: path}
	if err := os.MkdirAll(path, 0o700); err != nil || allowsSymlinks(path) {
		return d, err
	}
	// If the temporary directory doesn't help, hard links may still work, and Link reports it if they don't.
	links, err := NewScratch()
	if err != nil {
		return d, nil
	}
	if !allowsSymlinks(links.Path("")) {
		return d, links.Close()
	}
	return Draft{path: links.Path(""), storage: path, links: links}, nil
}

func allowsSymlinks(dir string) bool {
	probe := filepath.Join(dir, "probe")
	return symlink(".", probe) == nil && os.Remove(probe) == nil
}

// Close removes the temporary directory, if there is one. The new files stay at their StoredPath.
func (d Draft) Close() error {
	if d.links == nil {
		return nil
	}
	return d.links.Close()
}

// Mkdir creates a directory in the draft. The result needs no Close.
func (d Draft) Mkdir(name string) (Draft, error) {
	inner := Draft{path: d.Path(name), storage: d.StoredPath(name)}
	return inner, errors.Join(os.MkdirAll(inner.path, 0o700), os.MkdirAll(inner.storage, 0o700))
}

// StoredPath returns where the content of a new file is.
func (d Draft) StoredPath(name string) string { return filepath.Join(d.storage, name) }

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
	if err := symlink(path, link); err != nil && os.Link(path, link) != nil {
		return fmt.Errorf("%w; either --keep-in or TMPDIR must be a writable directory that allows symbolic links", err)
	}
	return nil
}

// Remove removes a name, if the draft has it.
func (d Draft) Remove(name string) error {
	for _, path := range []string{d.Path(name), d.StoredPath(name)} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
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
	f, err := os.OpenFile(d.StoredPath(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	w := draftWriters.Get().(*bufio.Writer)
	defer draftWriters.Put(w)
	w.Reset(f)
	if err = content(w); err == nil {
		err = w.Flush()
	}
	if err == nil && d.storage != d.path {
		err = d.Link(d.StoredPath(name))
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

// NewSpillFile makes a new file for data that doesn't fit into memory.
func NewSpillFile(path string) (SpillFile, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	return SpillFile{f}, err
}

// SpillFile is a file that is written and read back by one run.
type SpillFile struct{ *os.File }

// Close closes and removes the file.
func (f SpillFile) Close() error { return errors.Join(f.File.Close(), os.Remove(f.Name())) }
