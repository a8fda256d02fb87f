package place

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// kafsck may run as another user than the broker, and may be killed at any moment. This file creates files and
// directories so that, where possible, the broker never sees one before it has the right access.

// create creates a file that must not exist. One file that a broker can't read takes
// its log directory offline, so the file has its access before it has a name, wherever
// the system allows that, and always before it has content.
func (r dirHandle) create(name string, access Access) (*os.File, error) {
	f, err := r.createUnnamed(name, access)
	if !errors.Is(err, errors.ErrUnsupported) {
		return f, err
	}
	// Without unnamed files, the broker may see the file while it still has the wrong owner. So create it with
	// the read permissions that group and others will have in the end.
	if f, err = r.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600|access.file.Mode&0o044); err != nil {
		return nil, err
	}
	if err := access.grant(f); err != nil {
		return nil, errors.Join(err, f.Close(), r.Remove(name))
	}
	return f, nil
}

// createDir creates a directory below a log directory or a partition. A broker fails on a directory that it can't
// write, and unlike a file, a directory can't be created without a name. But a broker ignores directories inside a
// partition, so the new one is created in any existing partition under the name temp, and moved once it has its
// access. If that isn't possible, it is created under its final name.
func (r dirHandle) createDir(name, temp string, access Access) error {
	const forAll = 0o755 // it is empty, and a broker must be able to delete it
	createdAt := name
	if partition := r.anyPartition(); partition != "" && r.Root.Mkdir(filepath.Join(partition, temp), forAll) == nil {
		createdAt = filepath.Join(partition, temp)
	} else if err := r.Root.Mkdir(name, forAll); err != nil {
		return err
	}
	dir, err := r.enter(createdAt)
	if err == nil {
		err = errors.Join(dir.SetAccess(access), dir.Close())
	}
	if err == nil && createdAt != name {
		err = r.Rename(createdAt, name)
	}
	if err != nil {
		return errors.Join(err, r.Remove(createdAt))
	}
	return nil
}

// anyPartition returns the name of a partition in use that is on the file system of the
// directory, or "".
func (r dirHandle) anyPartition() (name string) {
	_ = r.withFile(func(dir *os.File) error {
		top, err := dir.Stat()
		for err == nil && name == "" {
			var next []fs.FileInfo
			if next, err = dir.Readdir(1); err != nil {
				break
			}
			info := next[0]
			partition, ok := logdir.ParsePartitionDir(info.Name())
			inUse := ok && info.IsDir() && partition.Marker == logdir.NoMarker
			if inUse && fileSystem(r.Name(), info) == fileSystem(r.Name(), top) {
				name = info.Name()
			}
		}
		return nil
	})
	return name
}
