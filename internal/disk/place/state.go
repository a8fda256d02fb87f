package place

import (
	"errors"
	"io/fs"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// OpenState opens or creates a directory in which a command keeps data between its
// runs. It fails if another run has it open, or if it overlaps the sources, the paths
// that the command reads.
func OpenState(path string, sources ...string) (*Dir, error) {
	// Resume keeps the files of earlier runs. Own lets the command replace any file that isn't named like a broker's.
	return Open(path, Options{Sources: sources, Resume: true, Own: func(name string) bool {
		return logdir.ParseName(name).Kind == logdir.KindUnknown
	}})
}

// WriteFile writes or replaces a small file atomically: after a crash there is the
// old one or the complete new one.
func (d *Dir) WriteFile(name string, content []byte, mode fs.FileMode) error {
	if err := checkName(name); err != nil {
		return err
	}
	old, err := d.fs.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case !old.Mode().IsRegular():
		return refuse(d.Path(name), "it is not a regular file; move it away first")
	}
	// A set writes its files under temporary names, and Commit renames them.
	s := d.begin(currentUserAccess(mode))
	f, err := s.create(&File{in: s.topFolder(), name: name, old: old}, s.access)
	if err == nil {
		_, err = f.Write(content)
	}
	if err != nil {
		return errors.Join(err, s.Discard())
	}
	var noFinalCheck func() error
	return s.Commit(noFinalCheck)
}

// Append appends to a file, and creates it if it doesn't exist. After a crash the
// end of the last addition may be missing.
func (d *Dir) Append(name string, content []byte, mode fs.FileMode) error {
	if err := checkName(name); err != nil {
		return err
	}
	f, err := d.fs.Append(name, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Close())
}
