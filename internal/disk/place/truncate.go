package place

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// CanTruncate reports whether [Editor.Truncate] can shorten a file, and restore its modification time.
func CanTruncate(path string) bool {
	info, err := os.Lstat(path)
	if err != nil {
		return false
	}
	isOwnAndWritable := NodeOf(info).UID == os.Geteuid() && info.Mode()&0o200 != 0
	return hasOneName(info) && (isOwnAndWritable || os.Geteuid() == 0)
}

// hasOneName reports whether a plain file is known to have no other hard link, such as one in a backup.
func hasOneName(info fs.FileInfo) bool {
	disk := logdir.StatOnDisk(info)
	return info.Mode().IsRegular() && disk.Known && disk.Shared == nil
}

// Truncate shortens a file in place, and gives it the size and the modification time of a node. After a crash, the file
// may have the new size with another time, or the old size with zeros in place of some of the bytes to remove. Calling
// Truncate again completes the change.
func (e *Editor) Truncate(path string, want Node) error {
	name := filepath.Base(path)
	return e.changeDir(filepath.Dir(path), func(r dirHandle) (err error) {
		f, err := r.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		opened, openedErr := f.Stat()
		named, namedErr := r.Lstat(name)
		if err := errors.Join(openedErr, namedErr); err != nil {
			return err
		}
		if !os.SameFile(opened, named) || !hasOneName(named) {
			return refuse(path, "it is now linked to another file, which would be truncated too")
		}
		if err := e.do("truncate", path, func() error { return f.Truncate(want.Size) }); err != nil {
			return err
		}
		if err := e.setModified(r, name, want.Modified); err != nil {
			return err
		}
		return e.sync(path, f.Sync)
	})
}
