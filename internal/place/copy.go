package place

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// Source is the content of a new file: the first bytes of the file at Path, or Data.
type Source struct {
	Path string
	Data []byte
	// Link allows a hard link to the whole file instead of a copy.
	Link bool
}

// Read calls read with the content.
func (s Source) Read(read func(io.ReaderAt) error) error {
	if s.Path == "" {
		return read(bytes.NewReader(s.Data))
	}
	f, _, err := readonly.Open(s.Path)
	if err != nil {
		return err
	}
	defer f.Close()
	return read(f)
}

// Copy describes a new file or directory.
type Copy struct {
	Path string
	Tree Tree
	// Sources has the content of the files, by the names of their nodes.
	Sources map[string]Source
	// Private leaves the copy to this user. It is for file systems that may be
	// unable to store owners and modes.
	Private bool
}

// Room returns an error unless every file system has space for its copies.
func Room(copies []Copy) error {
	type disk struct {
		dir   string
		needs int64
	}
	disks := make(map[string]disk)
	for _, c := range copies {
		dir := filepath.Dir(c.Path)
		info, err := os.Stat(dir)
		for errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
			dir = filepath.Dir(dir)
			info, err = os.Stat(dir)
		}
		if err != nil {
			return err
		}
		on := fileSystem(dir, info)
		disks[on] = disk{dir, disks[on].needs + c.needs(on)}
	}
	for _, d := range disks {
		err := within(d.dir, func(r rooted) error {
			return r.with(func(dir *os.File) error { return roomIn(dir, d.dir, d.needs) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// needs returns the bytes that the copy takes on a file system.
func (c Copy) needs(on string) (total int64) {
	for _, n := range c.Tree {
		source, size := c.Sources[n.Name], n.Size
		if info, err := os.Stat(source.Path); err == nil {
			if source.Link && fileSystem(source.Path, info) == on {
				continue
			}
			size = min(size, readonly.Stored(info))
		}
		total += size + block
	}
	return total
}

// Make creates a copy, whose path must not exist. It calls progress with each number
// of bytes that it has dealt with. After an error a part of the copy may exist.
func (e *Editor) Make(ctx context.Context, c Copy, progress func(bytes int64)) error {
	top := filepath.Base(c.Path)
	return e.in(filepath.Dir(c.Path), func(r rooted) (err error) {
		for _, n := range c.Tree {
			name, path := n.In(top), n.In(c.Path)
			switch {
			case ctx.Err() != nil:
				err = ctx.Err()
			case n.Mode.IsDir():
				err = e.do("mkdir", path, func() error { return r.Mkdir(name) })
			case n.Mode.IsRegular():
				err = e.makeFile(ctx, r, c, n, progress)
			default:
				err = e.do("symlink", path, func() error { return r.Symlink(n.Target, name) })
			}
			if err != nil {
				return err
			}
		}
		// Directories get their owner last: until then nobody else can reach into them.
		for _, n := range slices.Backward(c.Tree) {
			if err == nil && n.Mode.IsDir() {
				err = e.in(n.In(c.Path), func(rooted) error { return e.finish(r, c, n) })
			} else if err == nil && !n.Mode.IsRegular() {
				err = e.finish(r, c, n)
			}
		}
		return err
	})
}

// finish gives a node of a copy its owner, mode and time.
func (e *Editor) finish(r rooted, c Copy, n Node) error {
	if c.Private {
		return nil
	}
	return e.conform(r, n.In(filepath.Base(c.Path)), n)
}

func (e *Editor) makeFile(ctx context.Context, r rooted, c Copy, n Node, progress func(int64)) error {
	name, path, source := n.In(filepath.Base(c.Path)), n.In(c.Path), c.Sources[n.Name]
	if source.Link && e.do("link", path, func() error { return os.Link(source.Path, path) }) == nil {
		progress(n.Size)
		return errors.Join(e.finish(r, c, n), e.sync(path, func() error { return r.syncFile(name) }))
	}
	var f *os.File
	err := e.do("create", path, func() (err error) {
		f, err = r.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		return err
	})
	if err != nil {
		return err
	}
	err = source.Read(func(from io.ReaderAt) error {
		buffer := make([]byte, min(n.Size, 64*block))
		for position := int64(0); position < n.Size && ctx.Err() == nil; position += int64(len(buffer)) {
			part := buffer[:min(int64(len(buffer)), n.Size-position)]
			if read, err := from.ReadAt(part, position); read < len(part) {
				return fmt.Errorf("copy %s at position %d: %w", source.Path, position+int64(read), err)
			}
			progress(int64(len(part)))
			// Preallocated zeros become a hole again.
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
		err = e.finish(r, c, n)
	}
	if err == nil {
		err = e.sync(path, f.Sync)
	}
	return errors.Join(err, f.Close())
}

// syncFile makes the content of a file durable, unless this user may not write it.
func (r rooted) syncFile(name string) error {
	f, err := r.OpenFile(name, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
