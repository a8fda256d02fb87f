package place

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// FileOptions configure NewFile, which writes an output that is a single file, such as a digest or a support bundle.
type FileOptions struct {
	// Sources are the paths that the command reads. The new file gives other users no more access than these do.
	Sources []string
	// Replace allows replacing a plain file of that name, atomically when the new
	// one is complete. Kafka's files are never replaced.
	Replace bool
}

// ErrThere means that the file exists already. The caller adds the remedy, which depends on its flags.
var ErrThere = fmt.Errorf("%w: the output file already exists", ErrRefused)

// NewFile begins a file in an existing directory, under a temporary name. The caller writes to the File, and then calls
// Commit on the Set to sync it and give it its final name, or Discard to remove it. The path is refused if it is in one
// of o.Sources, in a partition, or inside a log directory. Until Commit, no existing file is changed.
func NewFile(path string, o FileOptions) (*Set, *File, error) {
	name, parent := filepath.Base(path), filepath.Dir(path)
	root, missing, err := openNearestExisting(parent)
	if err != nil {
		return nil, nil, err
	}
	if len(missing) > 0 {
		err = &fs.PathError{Op: "open", Path: parent, Err: fs.ErrNotExist}
	}
	if err == nil {
		const neededBytes = 0
		var isOwnName func(string) bool // nil, so any checkpoint there marks a log directory
		err = root.checkSafeToWrite(path, o.Sources, neededBytes, isOwnName)
	}
	access, accessErr := accessIn(parent, o.Sources)
	access.file.UID = noChown // the file belongs to the user who runs kafsck, not to the owner of the sources
	s := (&Dir{path: parent, fs: root}).begin(access)
	s.ownsDir = true // closing the set also closes the directory
	var f *File
	if err = errors.Join(err, accessErr, checkName(name)); err == nil {
		f, err = s.createSingle(name, o.Replace)
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Discard())
	}
	return s, f, nil
}

// createSingle creates the only file of the set. It refuses an existing file of that name, unless replace allows
// replacing it.
func (s *Set) createSingle(name string, replace bool) (*File, error) {
	old, err := s.dir.fs.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s.Create(name)
	case err != nil:
		return nil, err
	case !replace:
		return nil, fmt.Errorf("%s: %w", s.Path(name), ErrThere)
	case !old.Mode().IsRegular() || logdir.ParseName(name).Kind != logdir.KindUnknown:
		return nil, refuse(s.Path(name), "it can't be replaced, because it is one of Kafka's files or not a regular file; choose another name")
	}
	// old is the file that Commit replaces.
	return s.create(&File{in: s.topFolder(), name: name, old: old}, s.access)
}
