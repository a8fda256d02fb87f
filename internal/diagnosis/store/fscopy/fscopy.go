// Package fscopy copies files of an fs.FS into a temporary directory, because kafsck's readers need files on a disk.
package fscopy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// root is the directory for the copy. The name of the temporary directory itself looks like that of a partition.
const root = "files"

// Copy is a copy on disk of some files of a file system.
type Copy struct {
	fsys    fs.FS
	scratch *place.Scratch
}

// New returns an empty copy. The caller closes it.
func New(fsys fs.FS) (*Copy, error) {
	scratch, err := place.NewScratch()
	if err != nil {
		return nil, err
	}
	return &Copy{fsys: fsys, scratch: scratch}, nil
}

// Close removes the copy.
func (c *Copy) Close() error { return c.scratch.Close() }

// Add copies a file or a directory with everything below it, and returns its path on disk.
func (c *Copy) Add(ctx context.Context, top string) (string, error) {
	return c.scratch.Path(path.Join(root, top)), fs.WalkDir(c.fsys, top, func(name string, entry fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if entry.IsDir() {
			return c.scratch.Mkdir(path.Join(root, name))
		}
		return c.addFile(name)
	})
}

func (c *Copy) addFile(name string) error {
	info, err := fs.Stat(c.fsys, name) // follows a link
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s: isn't a regular file or a link to one", name)
	}
	from, err := c.fsys.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = from.Close() }()
	to, err := c.scratch.Create(path.Join(root, name))
	if err != nil {
		return err
	}
	_, err = io.Copy(appender{to}, from)
	return errors.Join(err, to.Close(info.ModTime()))
}

type appender struct{ file *place.ScratchFile }

func (a appender) Write(p []byte) (int, error) {
	if _, err := a.file.Append(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// OriginalText removes the temporary directory from the paths in a text.
func (c *Copy) OriginalText(s string) string {
	top := c.scratch.Path(root)
	return strings.ReplaceAll(strings.ReplaceAll(s, top+string(os.PathSeparator), ""), top, ".")
}

// OriginalPath returns the path in the file system for a path in the copy.
func (c *Copy) OriginalPath(copied string) string { return filepath.ToSlash(c.OriginalText(copied)) }
