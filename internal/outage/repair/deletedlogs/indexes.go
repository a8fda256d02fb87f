package deletedlogs

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Whatever has deleted a log may also have deleted its indexes, or replaced them with older ones. When the broker closes
// the segment, it pads the files of those names with zeros, to the size of its own. The next broker would trust them: a
// .timeindex that ends with zeros dates the segment to 1970, so that retention deletes it, and an older .txnindex lets
// aborted records through. But if the .index is missing, startup rebuilds all indexes of the segment.

// removedIndexes is the directory in the output directory that keeps them.
const removedIndexes = "removed-indexes"

// removeIndex moves the .index beside a copy to the output directory. The broker must have closed the log, because it
// would otherwise create the file again.
func (r *rescue) removeIndex(ctx context.Context, log *followedLog) error {
	if !log.isAtPlace() || log.IsDamaged { // see verify.go
		return nil
	}
	name := logdir.SiblingPath(log.copy.Name, logdir.KindOffsetIndex)
	if _, err := log.logDir.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := r.keepIndex(ctx, log, name)
	if err != nil { // a full output directory is no reason to risk the segment
		err = log.logDir.BackUp(name, clock.Now(ctx))
	}
	if err == nil {
		err = log.logDir.RemoveIndex(name)
	}
	if errors.Is(err, fs.ErrNotExist) { // a second rescue was faster
		return nil
	}
	return err
}

// keepIndex copies an index as if it were a closed log, so that a preallocated one stays sparse. The copy isn't synced,
// because a container may end before all indexes are removed.
func (r *rescue) keepIndex(ctx context.Context, log *followedLog, name string) error {
	file, err := log.logDir.Open(name)
	if err != nil {
		return err
	}
	index := &followedLog{source: &source{file: file}, idleRounds: 1}
	defer index.close()
	if index.source.File, err = file.Stat(); err != nil {
		return err
	}
	t, err := r.targetInOutput(ctx, index.source, filepath.Join(removedIndexes, name))
	if err != nil {
		return err
	}
	if index.copy, err = t.open(index.source); err != nil {
		return err
	}
	if err := r.extend(ctx, index); err != nil {
		return err
	}
	r.hasKeptIndexes = true
	return nil
}
