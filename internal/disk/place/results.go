package place

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// OnNewDisk returns the directory in which to write results, which is usually path itself. If path is the root of a
// new file system, it returns path/name, because a broker doesn't accept lost+found in a log dir. Such a root contains
// only lost+found, and perhaps name from an earlier run.
func OnNewDisk(path, name string) string {
	entries, _ := os.ReadDir(path) // the caller gets the error when it opens the directory
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == name })
	if len(entries) == 1 && entries[0].Name() == "lost+found" && entries[0].IsDir() {
		return filepath.Join(path, name)
	}
	return path
}

// Write calls add to create a set of new files, and commits them together, or discards them after
// an error. The files get their owner and permissions from sources, the paths that they are made
// from.
func (d *Dir) Write(sources []string, add func(*Set) error) error {
	set, err := d.Begin(sources...)
	if err != nil {
		return err
	}
	if err = add(set); err == nil {
		var noFinalCheck func() error
		err = set.Commit(noFinalCheck)
	}
	if err != nil {
		return errors.Join(err, set.Discard())
	}
	return nil
}
