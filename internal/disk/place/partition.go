package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// This file replaces single files, such as rebuilt indexes, in a broker's partition directory.

// OpenPartition opens the directory of a partition for [Set.Replace], for files
// whose names o.Own accepts. No broker can start on its log directory until Close;
// if one is running, the error is [brokerlock.ErrHeld].
func OpenPartition(path string, o Options) (*Dir, error) {
	opened, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	root := dirHandle{opened}
	d, err := newDir(path, root, o)
	if err != nil {
		return nil, err
	}
	if d.parentLogDirs, err = logDirsOf(root, path); err == nil {
		err = d.lockOutBrokers(func(logDir dirHandle) (*brokerlock.Lock, error) { return logDir.holdLock(o.FS) })
	}
	if err == nil {
		err = d.removeUnfinished() // the temporary files of a run that was killed
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// logDirsOf opens the log directory that contains a partition and, if path is a
// symbolic link, also the one that contains the link.
func logDirsOf(partition dirHandle, path string) (dirs []dirHandle, err error) {
	info, err := partition.Stat()
	if err != nil {
		return nil, err
	}
	named, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	real, err := filepath.EvalSymlinks(named)
	if err != nil {
		return nil, err
	}
	for _, entry := range slices.Compact([]string{real, named}) {
		parent, err := os.OpenRoot(filepath.Dir(entry))
		if err != nil {
			return dirs, err
		}
		dirs = append(dirs, dirHandle{parent})
	}
	// Fail if the partition was replaced since it was opened, because these may then be the wrong log directories.
	return dirs, dirs[0].checkSameEntry(filepath.Base(real), info)
}

// lockOutBrokers locks the .lock file of each log directory, unless it is missing and can't be created. A broker may
// create such a file later, so this is called again before the new files get their final names.
func (d *Dir) lockOutBrokers(lock func(dirHandle) (*brokerlock.Lock, error)) error {
	for _, dir := range d.parentLogDirs {
		l, err := lock(dir)
		if err != nil {
			return err
		}
		if l != nil {
			d.brokerLocks = append(d.brokerLocks, l)
		}
	}
	return nil
}

// Replace begins a file that replaces an existing one. The old file is kept as NAME.bak-TIME, and
// the new one gets its access. If there is no old file, the access comes from the files
// that were passed to [Dir.Begin]. Replace refuses anything but a regular file whose name
// Options.Own accepts. A symbolic link is followed to a file in the same directory, unless the name of
// that file has an offset, because then a broker uses it too.
func (s *Set) Replace(name string) (*File, error) {
	dirFS := s.dir.fs
	if !s.dir.isOwnName(name) {
		return nil, refuse(s.Path(name), "it is not a kind of file that this command replaces")
	}
	old, err := dirFS.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return s.createMissing(name)
	}
	if err == nil && old.Mode()&fs.ModeSymlink != 0 {
		to, readErr := dirFS.Readlink(name)
		inSameDir := checkName(to) == nil
		sameKind := filepath.Ext(to) == filepath.Ext(name) // or a new index could replace a log, for example
		usedByBroker := logdir.ParseName(to).HasOffset
		if readErr != nil || !inSameDir || !sameKind || usedByBroker {
			return nil, errors.Join(readErr, fmt.Errorf("%s: %w to %s; replace the link with a copy of that file first", s.Path(name), ErrLink, to))
		}
		name = to
		old, err = dirFS.Lstat(name)
	}
	if err != nil {
		return nil, err
	}
	if !old.Mode().IsRegular() {
		return nil, refuse(s.Path(name), "it is not a regular file; move it away first")
	}
	return s.createLike(&File{in: s.topFolder(), name: name, old: old, keep: true}, name, old)
}

// createMissing creates a broker's file that replaces none. Unlike a copy, it gets all extended attributes of the first
// source. Its mode is that of a copy, so that the broker can write an index even if the log is read-only.
func (s *Set) createMissing(name string) (_ *File, err error) {
	model := s.access.file
	if len(s.sources) > 0 {
		if model.Attributes, err = attributesOf(s.sources[0]); err != nil {
			return nil, err
		}
	}
	return s.create(&File{in: s.topFolder(), name: name}, exactAccess(model))
}

// createLike creates a file with the access of an existing one.
func (s *Set) createLike(f *File, name string, info fs.FileInfo) (_ *File, err error) {
	model := NodeOf(info)
	if model.Attributes, err = s.dir.fs.Attributes(name); err != nil {
		return nil, err
	}
	return s.create(f, exactAccess(model))
}
