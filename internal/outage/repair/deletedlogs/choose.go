package deletedlogs

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file chooses the file to which a log is copied.

// Reason says why a copy isn't in the log's place. The values appear in JSON.
type Reason string

// The reasons.
const (
	// InPlace is no reason.
	InPlace Reason = ""
	// PlaceTaken means that the place has something other than a prefix of the source, or a log that the broker uses.
	PlaceTaken Reason = "place-taken"
	// BeingDeleted means that there is a .log.deleted, so the broker seems to be removing the segment. Putting the log back
	// would revive a segment before a gap.
	BeingDeleted Reason = "being-deleted"
	// NoPlace means that the log was last outside of the partitions in the broker's log dirs.
	NoPlace Reason = "no-place"
	// NoRoom means that the copy would leave the broker too little room.
	NoRoom Reason = "no-room"
	// WriteFailed means that the place couldn't be written.
	WriteFailed Reason = "write-failed"
	// Diverged means that the source stopped continuing the copy in its place, as when a follower truncates its log.
	Diverged Reason = "diverged"
)

// UnknownPartition is the directory in the output directory for logs whose last path names no partition.
const UnknownPartition = "unknown-partition"

// target is a file that can become the copy of a log.
type target struct {
	dir  *place.LiveDir
	name string
	// prefix is the file that is there already, or nil.
	prefix fs.FileInfo
}

// missingBytes returns the room that the rest of the copy takes.
func (t target) missingBytes(s *source) int64 {
	info, err := s.file.Stat()
	if err != nil {
		info = s.File
	}
	if t.prefix == nil {
		return readonly.Stored(info)
	}
	if t.prefix.Size() == info.Size() {
		return 0
	}
	return max(0, readonly.Stored(info)-readonly.Stored(t.prefix))
}

func (t target) open(s *source) (*place.GrowingFile, error) {
	if t.prefix == nil {
		return t.dir.Create(t.name, s.File)
	}
	return t.dir.Continue(t.name, t.prefix)
}

// examinePlace returns the log's place, or the reason why the copy can't go there. It writes nothing.
func (r *rescue) examinePlace(ctx context.Context, log *followedLog) (target, Reason) {
	if log.logDir == nil {
		return target{}, NoPlace
	}
	name := log.nameInLogDir()
	if _, err := log.logDir.Lstat(name + "." + string(logdir.Deleted)); err == nil {
		return target{}, BeingDeleted
	}
	// A new segment of the same name is empty at first, which is a prefix of everything.
	if r.open.Uses(log.source.Place) {
		return target{}, PlaceTaken
	}
	t, isFree := r.examine(ctx, log.source, log.logDir, name)
	switch {
	case !isFree:
		return t, PlaceTaken
	case r.room.checkCopy(t.dir, t.missingBytes(log.source)) != nil:
		return t, NoRoom
	}
	return t, InPlace
}

// examine reports whether a file is absent, or is a prefix of the source. A file that can't be read is neither.
func (r *rescue) examine(ctx context.Context, s *source, dir *place.LiveDir, name string) (t target, isFree bool) {
	t = target{dir: dir, name: name}
	existing, err := dir.Open(name)
	if err != nil {
		return t, errors.Is(err, fs.ErrNotExist)
	}
	defer existing.Close()
	if t.prefix, err = existing.Stat(); err != nil {
		return t, false
	}
	isPrefix, _ := s.equals(ctx, existing, 0, t.prefix.Size(), r.comparing)
	return t, isPrefix
}

// beginCopy opens the copy of a log, in its place if that is possible.
func (r *rescue) beginCopy(ctx context.Context, log *followedLog) error {
	if log.logDir != nil {
		if err := log.logDir.Restore(log.source.File); err != nil {
			return r.beginInOutput(ctx, log, WriteFailed, err)
		}
	}
	t, reason := r.examinePlace(ctx, log)
	if reason == PlaceTaken && log.hasDiverged {
		reason = Diverged
	}
	if reason != InPlace {
		return r.beginInOutput(ctx, log, reason, nil)
	}
	if err := log.useCopy(t, InPlace, nil); err != nil {
		return r.beginInOutput(ctx, log, WriteFailed, err)
	}
	return nil
}

// beginInOutput opens the copy of a log in the output directory. cause is the error that the place gave.
func (r *rescue) beginInOutput(ctx context.Context, log *followedLog, reason Reason, cause error) error {
	name := filepath.Join(partitionDirOf(log.source.Place), filepath.Base(log.source.Place))
	t, err := r.targetInOutput(ctx, log.source, name)
	if err == nil {
		err = log.useCopy(t, reason, cause)
	}
	if err != nil {
		return errors.Join(cause, err)
	}
	return nil
}

// targetInOutput returns a file in the output directory that has room for a copy. If the name is taken, it tries the same
// name in the subdirectories 2, 3 and so on.
func (r *rescue) targetInOutput(ctx context.Context, s *source, name string) (target, error) {
	const mostTries = 100
	if err := r.output.Restore(s.File); err != nil {
		return target{}, err
	}
	t, isFree := r.examine(ctx, s, r.output, name)
	for try := 2; !isFree && try <= mostTries && ctx.Err() == nil; try++ {
		t, isFree = r.examine(ctx, s, r.output, filepath.Join(strconv.Itoa(try), name))
	}
	if !isFree {
		return t, &fs.PathError{Op: "create", Path: filepath.Join(r.output.Path, name), Err: fs.ErrExist}
	}
	return t, r.room.checkCopy(t.dir, t.missingBytes(s))
}

// partitionDirOf returns the name of the partition directory in which a log was last. That may be one level up, as with
// logrotate's olddir, or have a suffix such as .bak.
func partitionDirOf(path string) string {
	dir := filepath.Dir(path)
	own := filepath.Base(dir)
	for _, name := range []string{own, strings.TrimSuffix(own, filepath.Ext(own)), filepath.Base(filepath.Dir(dir))} {
		if _, isPartition := logdir.ParsePartitionDir(name); isPartition {
			return name
		}
	}
	return UnknownPartition
}

// supersedesPlace reports whether the log's place has a file that the next broker must not load, because it has other
// records than the source. An example is an earlier copy from before a follower's truncation. Such a file may be perfectly
// valid, so no check would object to it. If it is merely longer, it may instead have what logrotate took from the source.
func (r *rescue) supersedesPlace(ctx context.Context, log *followedLog) bool {
	brokerHasMovedOn := log.Reason == BeingDeleted || log.wasPlaceInUse
	if log.Reason == InPlace || log.logDir == nil || brokerHasMovedOn || log.source.lacksBeginning() {
		return false
	}
	other, err := log.logDir.Open(log.nameInLogDir())
	if err != nil {
		return false
	}
	defer other.Close()
	info, err := other.Stat()
	if err != nil {
		return false
	}
	agrees, err := log.source.equals(ctx, other, 0, min(info.Size(), log.Size), r.comparing)
	return log.Reason == Diverged || err == nil && !agrees
}
