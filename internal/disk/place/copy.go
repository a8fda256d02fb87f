package place

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
)

// A repair copies files and directories to back them up and to install their replacements. This file makes such a copy,
// with its owners, modes and file modification times.

// Copy describes a new file or directory.
type Copy struct {
	Path string
	Tree Tree
	// Sources has the content of the files, by the names of their nodes.
	Sources map[string]Source
	// Private makes the copy belong to the current user, instead of to the owners in Tree. It is for file systems that
	// may be unable to store owners and modes.
	Private bool
	// BeforeLast, if not nil, is called before the last node is made. On a disk that is out of inodes, undoing a
	// repair removes the log dir's .lock at that moment, so that the last file can use its inode.
	BeforeLast func() error
}

// Make creates a copy, whose path must not exist. It calls progress with each number of bytes that
// it has dealt with. After an error a part of the copy may exist; that part is accessible to the
// same users as the complete copy would be.
func (e *Editor) Make(ctx context.Context, c Copy, progress func(bytes int64)) error {
	top := filepath.Base(c.Path)
	return e.changeDir(filepath.Dir(c.Path), func(r dirHandle) (err error) {
		for i, n := range c.Tree {
			if i == len(c.Tree)-1 && c.BeforeLast != nil {
				if err := c.BeforeLast(); err != nil {
					return err
				}
			}
			name, path := n.In(top), n.In(c.Path)
			switch {
			case ctx.Err() != nil:
				err = ctx.Err()
			case n.Mode.IsDir():
				err = e.do("mkdir", path, func() error { return c.makeDir(r, n) })
			case n.Mode.IsRegular():
				err = e.makeFile(ctx, r, c, n, progress)
			default: // a symbolic link
				err = e.do("symlink", path, func() error { return r.Symlink(n.Target, name) })
				if c.Private {
					err = unlessDeclined(err) // the node has all that is needed to restore the link
				} else if err == nil {
					_ = r.Lchown(name, n.UID, n.GID) // a link's owner doesn't affect access to its target
				}
			}
			if err != nil {
				return err
			}
		}
		for _, n := range slices.Backward(c.Tree) {
			if err == nil && n.Mode.IsDir() {
				err = e.changeDir(n.In(c.Path), func(dir dirHandle) error { return e.finishDir(dir, c, n) })
			}
		}
		return err
	})
}

// makeDir creates a directory of the copy. Its owner gets all permissions until finishDir, because no files could
// be created in a read-only directory.
func (c Copy) makeDir(r dirHandle, n Node) error {
	top := filepath.Base(c.Path)
	if c.Private {
		return r.Mkdir(n.In(top))
	}
	n.Mode |= 0o700
	// A broker fails on a directory that it can't write, but ignores those inside a partition. So if possible, the
	// directory is created in a partition under the temporary name top, and moved once it has its access.
	return r.createDir(n.In(top), top, exactAccess(n))
}

// finishDir takes back the permissions that makeDir added.
func (e *Editor) finishDir(dir dirHandle, c Copy, n Node) error {
	if c.Private || n.Mode&0o700 == 0o700 {
		return nil
	}
	return e.do("set the mode of", dir.Name(), func() error { return dir.SetAccess(exactAccess(n)) })
}

// setTime gives a file of a copy the modification time of its node, unless the copy is Private.
func (e *Editor) setTime(r dirHandle, c Copy, n Node) error {
	if c.Private {
		return nil
	}
	return e.setModified(r, n.In(filepath.Base(c.Path)), n.Modified)
}

// setModified sets the modification time of a file, if the file system allows that. It may also round or ignore the
// time, so a caller that relies on it must read it back.
func (e *Editor) setModified(r dirHandle, name string, modified int64) error {
	return unlessDeclined(e.do("set the time of", filepath.Join(r.Name(), name), func() error {
		info, err := r.Lstat(name)
		if err != nil || NodeOf(info).Modified == modified {
			return err
		}
		accessed := clock.System() // libfuse 2 ignores a request that leaves out either time
		return r.Chtimes(name, accessed, time.Unix(0, modified))
	}))
}

// link makes a file of the copy by a hard link. Both names share one owner and mode, so these are set on the
// source first, and the new name never exists with the wrong ones.
func (c Copy) link(r dirHandle, n Node) error {
	source := c.Sources[n.Name].Path
	if !c.Private {
		if err := r.prepareLink(source, n); err != nil {
			return err
		}
	}
	return os.Link(source, n.In(c.Path))
}

// prepareLink gives a file on the directory's file system the access of a node. It doesn't touch a
// file whose access is already right, because that file may belong to another user.
func (r dirHandle) prepareLink(source string, want Node) error {
	info, err := os.Lstat(source)
	if err != nil {
		return err
	}
	if dir, err := r.Stat(); err != nil || fileSystem(source, info) != fileSystem(r.Name(), dir) {
		return errors.Join(err, errors.ErrUnsupported)
	}
	current, err := Describe(source, info)
	if err != nil {
		return err
	}
	sameAttributes := want.Attributes == nil || maps.EqualFunc(current.Attributes, want.Attributes, bytes.Equal)
	if current.SameOwnerAndMode(want) && sameAttributes {
		return nil
	}
	f, err := os.Open(source)
	if err != nil {
		return err
	}
	return errors.Join(exactAccess(want).grant(f), f.Close())
}

func (e *Editor) makeFile(ctx context.Context, r dirHandle, c Copy, n Node, progress func(int64)) error {
	name, path, source := n.In(filepath.Base(c.Path)), n.In(c.Path), c.Sources[n.Name]
	if source.Link && e.do("link", path, func() error { return c.link(r, n) }) == nil {
		progress(n.Size)
		return errors.Join(e.setTime(r, c, n), e.sync(path, func() error { return r.syncFile(name) }))
	}
	var f *os.File
	err := e.do("create", path, func() (err error) {
		if c.Private {
			f, err = r.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		} else {
			f, err = r.create(name, exactAccess(n))
		}
		return err
	})
	if err != nil {
		return err
	}
	err = source.Read(func(from io.ReaderAt) error {
		const maxBuffer = 64 * block // 256 KiB
		buffer := make([]byte, min(n.Size, maxBuffer))
		for position := int64(0); position < n.Size && ctx.Err() == nil; position += int64(len(buffer)) {
			part := buffer[:min(int64(len(buffer)), n.Size-position)]
			if read, err := from.ReadAt(part, position); read < len(part) {
				return fmt.Errorf("copy %s at position %d: %w", source.Path, position+int64(read), err)
			}
			progress(int64(len(part)))
			// Trailing zeros aren't written, so that a preallocated file stays sparse. Truncate sets the full size.
			err := e.do("write", path, func() error {
				_, err := f.WriteAt(bytes.TrimRight(part, "\x00"), position)
				return err
			})
			if err != nil {
				return err
			}
		}
		return errors.Join(ctx.Err(), f.Truncate(n.Size))
	})
	if err == nil {
		err = e.setTime(r, c, n)
	}
	if err == nil {
		err = e.sync(path, f.Sync)
	}
	return errors.Join(err, f.Close())
}

// syncFile makes the content of a file durable, unless this user may not write it. Linking a read-only file must not
// fail just because it can't be opened for the sync.
func (r dirHandle) syncFile(name string) error {
	f, err := r.OpenFile(name, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
