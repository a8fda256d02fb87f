package place

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Output must work wherever cp -r does. But on an SMB share or an exFAT disk, the options of the mount fix the owner
// and the mode of all files, and there may be no way to set a time or to make a link.

// Tests replace these calls, to imitate such a file system.
var (
	chmod   = (*os.File).Chmod
	symlink = os.Symlink
)

// isDeclined reports whether a file system doesn't offer an operation to this user, as opposed to having failed.
func isDeclined(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported)
}

// unlessDeclined returns the error of an operation that kafsck can do without.
func unlessDeclined(err error) error {
	if isDeclined(err) {
		return nil
	}
	return err
}

// Exposes reports whether the file system of an output directory lets users read the files there who can't read all
// logs of the sources. It finds out by creating a private file for a moment.
func Exposes(dir string, sources []string) bool {
	probe := filepath.Join(dir, logdir.TempName("probe", rand.Uint32()))
	f, err := os.OpenFile(probe, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return false // then nothing was written there
	}
	_ = chmod(f, 0o600) // only the result counts
	info, err := f.Stat()
	if errors.Join(err, f.Close(), os.Remove(probe)) != nil {
		return false
	}
	private := NodeOf(info)
	if private.Mode&0o044 == 0 {
		return false
	}
	narrowed := gatesOf(sources, dir).narrowNode(private, nobodyExempt)
	return narrowed.Mode != private.Mode || slices.ContainsFunc(sources, private.hasMoreReadersThanLogsIn)
}

// hasMoreReadersThanLogsIn compares a file with a source, and with the partitions and logs below that source.
func (n Node) hasMoreReadersThanLogsIn(source string) bool {
	source, _ = filepath.EvalSymlinks(source)
	tree, _ := Scan(source) // the command has reported what it can't read
	return slices.ContainsFunc(tree, func(original Node) bool {
		name := path.Base(original.Name)
		_, isPartition := logdir.ParsePartitionDir(name)
		guardsRecords := name == "." || isPartition || logdir.ParseName(name).Kind == logdir.KindLog
		return guardsRecords && n.hasMoreReadersThan(original)
	})
}

func (n Node) hasMoreReadersThan(original Node) bool {
	const groupReads, othersRead = 0o040, 0o004
	switch {
	case original.Mode&othersRead != 0:
		return false
	case n.Mode&othersRead != 0:
		return true
	}
	groupCouldRead := original.Mode&groupReads != 0 && original.GID == n.GID
	return n.Mode&groupReads != 0 && !groupCouldRead
}
