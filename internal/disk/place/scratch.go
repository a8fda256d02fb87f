package place

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	// minFreeBytes is how much space a scratch directory leaves free.
	minFreeBytes = 1 << 30
	// block is the size of the blocks that become holes if they are zero.
	block = 4096
)

// Scratch is a private directory below the system's directory for temporary files, into which kafsck unpacks an
// archive that it was given as input. Close removes it.
type Scratch struct {
	root           dirHandle
	path           string
	uncheckedBytes int64 // bytes written since the free space was checked
}

// scratches are the Scratch directories of the process that still exist.
var scratches = struct {
	sync.Mutex
	open map[*Scratch]bool
}{open: map[*Scratch]bool{}}

// RemoveScratches removes all Scratch directories, also those that are in use. The process must exit afterwards, because
// NewScratch and Close then block forever.
func RemoveScratches() {
	scratches.Lock()
	for s := range scratches.open {
		// A file that was being created at that moment can make the first attempt fail.
		if s.remove() != nil {
			_ = s.remove()
		}
	}
}

// NewScratch creates a directory that no other user can read.
func NewScratch() (*Scratch, error) {
	scratches.Lock()
	defer scratches.Unlock()
	path, err := os.MkdirTemp("", "kafsck-")
	if err != nil {
		return nil, fmt.Errorf("kafsck needs a writable temporary directory for archives and piped input; set TMPDIR to one: %w", err)
	}
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	s := &Scratch{root: dirHandle{root}, path: path}
	scratches.open[s] = true
	return s, nil
}

// Path returns the path of a file in the directory, or of the directory itself for "".
func (s *Scratch) Path(name string) string { return filepath.Join(s.path, filepath.FromSlash(name)) }

// Close removes the directory with all its files.
func (s *Scratch) Close() error {
	err := s.remove()
	scratches.Lock()
	defer scratches.Unlock()
	delete(scratches.open, s)
	return err
}

func (s *Scratch) remove() error { return errors.Join(s.root.Close(), os.RemoveAll(s.path)) }

// Mkdir creates a directory and its parents. The name is slash-separated, and can't
// lead out of the scratch directory.
func (s *Scratch) Mkdir(name string) error { return s.root.MkdirAll(filepath.FromSlash(name), 0o700) }

// createOrReplace calls create for a name, and once more after it has made the missing parents or
// removed an earlier file of that name.
func (s *Scratch) createOrReplace(name string, create func(name string) error) error {
	name = filepath.FromSlash(name)
	err := create(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = s.root.MkdirAll(filepath.Dir(name), 0o700)
	case errors.Is(err, fs.ErrExist):
		err = s.root.Root.Remove(name)
	default:
		return err
	}
	if err != nil {
		return err
	}
	return create(name)
}

// Create creates a file, in place of an earlier one. Names are as for Mkdir.
func (s *Scratch) Create(name string) (*ScratchFile, error) {
	f := &ScratchFile{s: s, name: name}
	return f, s.createOrReplace(name, func(name string) (err error) {
		f.f, err = s.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		return err
	})
}

// Link gives a file a second name.
func (s *Scratch) Link(first, name string) error {
	return s.createOrReplace(name, func(name string) error { return s.root.Root.Link(filepath.FromSlash(first), name) })
}

// Symlink creates a link to a file or directory that exists in the scratch directory.
func (s *Scratch) Symlink(target, name string) error {
	if _, err := s.root.Root.Stat(filepath.FromSlash(target)); err != nil {
		return err
	}
	target, err := filepath.Abs(s.Path(target))
	if err != nil {
		return err
	}
	return s.createOrReplace(name, func(name string) error { return s.root.Root.Symlink(target, name) })
}

// ScratchFile is a new file of a Scratch. It is sparse, so that zeros, for example in a preallocated index, take
// no disk space.
type ScratchFile struct {
	s    *Scratch
	name string
	f    *os.File
	size int64
}

// Append appends p, and returns how many of its bytes were stored, not left as holes.
func (f *ScratchFile) Append(p []byte) (stored int64, err error) {
	for len(p) > 0 {
		n := min(len(p), block-int(f.size%block))
		if !IsZero(p[:n]) {
			// Write consecutive blocks that aren't zero with one call.
			for n < len(p) && !IsZero(p[n:min(len(p), n+block)]) {
				n = min(len(p), n+block)
			}
			if _, err := f.f.WriteAt(p[:n], f.size); err != nil {
				return stored, err
			}
			stored += int64(n)
		}
		p = p[n:]
		f.size += int64(n)
	}
	return stored, f.s.checkSpaceAfter(stored)
}

// Close closes the file and sets its modification time, unless written is the zero time.
func (f *ScratchFile) Close(written time.Time) error {
	err := errors.Join(f.f.Truncate(f.size), f.f.Close())
	if err == nil {
		err = f.s.root.Chtimes(filepath.FromSlash(f.name), written, written)
	}
	return err
}

var zeros [block]byte

// IsZero reports whether p, which has at most 4096 bytes, contains only zeros.
func IsZero(p []byte) bool { return bytes.Equal(p, zeros[:len(p)]) }

// checkSpaceAfter counts n written bytes. After every 64 MiB, it returns an error if less than minFreeBytes are free.
func (s *Scratch) checkSpaceAfter(n int64) error {
	const checkInterval = 64 << 20
	if s.uncheckedBytes += n; s.uncheckedBytes < checkInterval {
		return nil
	}
	s.uncheckedBytes = 0
	return s.root.withFile(func(dir *os.File) error { return checkFreeSpace(dir, s.path, minFreeBytes) })
}
