package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// This file decides whether kafsck may write its output into a directory. It refuses a directory inside a source,
// inside a log directory or a partition, or on a file system with too little space.

// ErrRefused means that kafsck won't write to a path, because that is unsafe or would fail. Nothing
// was changed.
var ErrRefused = errors.New("refused to write")

// ErrLink means that a file to replace is a link to another place.
var ErrLink = fmt.Errorf("%w: it is a symbolic link", ErrRefused)

func refuse(path, format string, args ...any) error {
	return fmt.Errorf("%s: %w: %s", path, ErrRefused, fmt.Sprintf(format, args...))
}

// openNearestExisting opens a directory or, if it doesn't exist, its nearest existing parent;
// missing are the names from there on.
func openNearestExisting(path string) (root dirHandle, missing []string, err error) {
	dir, err := filepath.Abs(path)
	for err == nil {
		info, statErr := os.Stat(dir)
		switch {
		case statErr == nil && !info.IsDir():
			return root, nil, refuse(path, "it is a file, not a directory; name a new directory")
		case statErr == nil:
			if dir, err = filepath.EvalSymlinks(dir); err == nil {
				root.Root, err = os.OpenRoot(dir)
			}
			return root, missing, err
		case !errors.Is(statErr, fs.ErrNotExist):
			return root, nil, statErr
		}
		// Creating a directory would follow a dangling link.
		if info, err := os.Lstat(dir); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return root, nil, refuse(path, "%s is a symbolic link that leads nowhere; create its target, or choose another path", dir)
		}
		missing = slices.Insert(missing, 0, filepath.Base(dir))
		dir = filepath.Dir(dir)
	}
	return root, nil, err
}

// checkSafeToWrite refuses an open directory in which new files would do harm, or for which
// there is too little space. It reaches the parent directories by "..", which no
// symbolic link can redirect.
//
// The function own reports whether this command itself writes a file of a given name there. Such a
// file, for example a checkpoint, doesn't make the directory a log directory. own may be nil.
func (r dirHandle) checkSafeToWrite(path string, sources []string, needs int64, own func(name string) bool) error {
	return r.withFile(func(dir *os.File) error {
		var dirAndParents []fileStat
		for up := "."; ; up += "/.." {
			stat, err := lstatAt(dir, up)
			if err != nil {
				return refuse(path, "its parent directories can't be checked (%v); choose another path", err)
			}
			if len(dirAndParents) > 0 && sameFile(stat, dirAndParents[len(dirAndParents)-1]) {
				break // the root directory
			}
			dirAndParents = append(dirAndParents, stat)
		}
		for _, source := range sources {
			if err := refuseInsideSource(dirAndParents, path, source); err != nil && !isDeletedByBroker(source, err) {
				return err
			}
		}
		for i := range dirAndParents {
			if err := refuseInsideKafkaDir(dir, path, "."+strings.Repeat("/..", i), own); err != nil {
				return err
			}
			own = nil // the command writes nothing in the parents
		}
		return checkFreeSpace(dir, path, needs)
	})
}

func spaceAt(path string) (logdir.Space, error) { return logdir.Disk.Space(path) }

// checkFreeSpace returns an error if the file system lacks the space.
func checkFreeSpace(dir *os.File, path string, needs int64) error {
	if space, err := spaceAt(dir.Name()); err != nil || space.Lacks(needs) {
		return errors.Join(err, refuse(path, "%d MB are needed, and %d MB are free; choose a disk with more space", (needs+999_999)/1_000_000, space.Free/1_000_000))
	}
	return nil
}

// refuseInsideSource refuses a directory that is in a source, in a source's partition, or on a disk that is
// itself a source: new files could overwrite the data to recover. dirAndParents begins with the
// directory itself.
func refuseInsideSource(dirAndParents []fileStat, path, source string) error {
	real, err := filepath.EvalSymlinks(source)
	if err != nil {
		return err
	}
	if device, err := statPath(real); err == nil && onDisk(dirAndParents[0], device) {
		return refuse(path, "it is on the disk %s: writing there would destroy data that can still be recovered; choose another disk", source)
	}
	what := "it is inside the source %s; choose a path outside of it"
	if info, err := os.Stat(real); err == nil && !info.IsDir() {
		real = filepath.Dir(real)
		if _, partition := logdir.ParsePartitionDir(filepath.Base(real)); !partition {
			return nil
		}
		what = "it is in the directory of the source %s; choose a path outside of that directory"
	}
	stat, err := statPath(real)
	if err == nil && slices.ContainsFunc(dirAndParents, func(e fileStat) bool { return sameFile(e, stat) }) {
		return refuse(path, what, source)
	}
	return err
}

// isDeletedByBroker reports whether the error about a source only means that a running broker has deleted it. Whether
// that is a failure is left to the code that reads the source.
func isDeletedByBroker(source string, err error) bool {
	return logdir.IsDeletedByBroker(logdir.Disk.ExplainMissing(source, err))
}

// refuseInsideKafkaDir refuses path if the directory up, relative to dir, is a log directory or a partition. A
// broker doesn't start if its log directory contains a directory that isn't named like a
// partition.
func refuseInsideKafkaDir(dir *os.File, path, up string, own func(name string) bool) error {
	for _, kind := range logdir.Kinds() {
		marksPartition := kind == logdir.KindLeaderEpochCheckpoint || kind == logdir.KindPartitionMetadata
		marksLogDir := !marksPartition && kind.About().InLogDir && (own == nil || !own(kind.String()))
		if !marksPartition && !marksLogDir {
			continue
		}
		_, err := lstatAt(dir, up+"/"+kind.String())
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		real := filepath.Join(dir.Name(), up)
		holder, _ := brokerlock.Of(real)
		switch {
		case err != nil:
			return refuse(path, "it is unknown whether %s is a log directory (%v); choose a path outside of it", real, err)
		case holder.Held:
			return refuse(path, "it is inside the log directory %s, which a broker is using (process %d); choose a path outside of it", real, holder.PID)
		case marksPartition:
			return refuse(path, "%s is an existing partition directory (it has a %s); choose a path outside of it", real, kind)
		}
		return refuse(path, "it is inside the log directory %s (it has a %s): foreign files or directories there can keep a broker from starting; choose a path outside of that directory", real, kind)
	}
	return nil
}
