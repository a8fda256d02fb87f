package logdir

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// A running broker deletes, renames and replaces files at any time, so a path from a listing may be gone when its turn
// comes. This file alone decides whether that is the broker's doing. A path that the user has named must exist, and so
// must every listed path of a stopped broker.

// GoneError means that a running broker has deleted or replaced a file or a partition directory since it was listed: by
// retention, compaction, a move, or the deletion of a topic. That is no failure, so a reader leaves the path out. The FS
// remembers it for a note: see FS.Gone.
type GoneError struct {
	Path string
	Err  error // errors.Is(Err, fs.ErrNotExist) is true
}

// Error names the path.
func (e *GoneError) Error() string {
	return e.Path + ": the broker that is running has removed or renamed it since it was listed"
}

// Unwrap returns the cause.
func (e *GoneError) Unwrap() error { return e.Err }

// replacedError is the failure for a file that the user has named, if the broker has replaced it before a view could open it.
type replacedError struct{ path string }

func (e *replacedError) Error() string {
	return e.path + ": the running broker has replaced this file during the run; repeat the command"
}

// IsDeletedByBroker reports whether err is or wraps a GoneError, and says nothing else. If it joins several errors, that
// must be true for all of them.
func IsDeletedByBroker(err error) bool {
	switch e := err.(type) { //nolint:errorlint // errors.As would accept a GoneError that is joined with a real failure
	case *GoneError:
		return true
	case interface{ Unwrap() error }:
		return IsDeletedByBroker(e.Unwrap())
	case interface{ Unwrap() []error }:
		return !slices.ContainsFunc(e.Unwrap(), func(part error) bool { return !IsDeletedByBroker(part) })
	}
	return false
}

// mayBeChangedByBroker reports whether a running broker can delete or replace a path of this listing.
func (f *sharedState) mayBeChangedByBroker(path string) bool {
	if f.logDir.Locked() || f.fs.LockedNear(path) { // only the log dir shows the lock of a partition behind a link
		return true
	}
	f.fs.retestLocks(possibleLogDirs(path)...) // a broker deletes files as soon as it has started
	return f.logDir.LockedNow() || f.fs.LockedNear(path)
}

// explainMissing turns the error about a listed path that no longer exists into a GoneError, if a broker is running.
func (f *sharedState) explainMissing(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) && f.mayBeChangedByBroker(path) {
		return &GoneError{path, err}
	}
	return err
}

// ExplainMissing is for code that must make its own system call for a listed path, and passes that call's error. The result
// is a GoneError if a running broker has deleted the path. All other code gets that from Entry.Open and PartitionRef.Open.
func (fsys *FS) ExplainMissing(path string, err error) error {
	return fsys.noteIfGone(newSharedState(fsys).explainMissing(path, err))
}

// explainAccess returns the error of opening or describing the file, which is a GoneError if a running broker has deleted or
// replaced it. now describes the file that has its name now, and may be nil.
func (e *Entry) explainAccess(now fs.FileInfo, err error) error {
	switch {
	case err != nil && e.isListed:
		return e.shared.orNew().explainMissing(e.Path, err)
	case err == nil && now != nil && e.isReplacedBy(now) && e.shared.orNew().mayBeChangedByBroker(e.Path):
		return &GoneError{e.Path, fs.ErrNotExist}
	}
	return err
}

// isReplacedBy reports whether another file has taken the name of a listed log or index, as when the cleaner merges
// segments into the first of them. That file doesn't fit the rest of the listing. The inode alone isn't enough, because some
// shares give a file a new number from time to time.
func (e *Entry) isReplacedBy(now fs.FileInfo) bool {
	if !e.ParsedName.Kind.IsSegment() || e.inode == 0 || e.inode == StatOnDisk(now).inode.number {
		return false
	}
	return now.Size() != e.Size || !now.ModTime().Equal(e.ModTime)
}

// Stat describes the file as it is on the disk now, even during a view. The error is a GoneError if a running broker has
// deleted or replaced it.
func (e *Entry) Stat() (fs.FileInfo, error) {
	info, err := e.FS().Stat(e.Path)
	return info, e.FS().noteIfGone(e.explainAccess(info, err))
}

// gonePaths are the paths that a run has left out because of a GoneError.
type gonePaths struct {
	mutex sync.Mutex
	paths map[string]bool
	// lacked has those of the paths without which a result is incomplete, unless their records are deleted, each with its
	// topic id or the zero UUID. viewed has the partitions of running brokers that the run has read, which may make up for that.
	lacked, viewed sync.Map
}

func (g *gonePaths) sorted() []string {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	return slices.Sorted(maps.Keys(g.paths))
}

func (fsys *FS) noteViewed(partition string) {
	if fsys != nil {
		fsys.meter().gone.viewed.Store(partition, true)
	}
}

// NoteLeftForNextRun records that a later run is going to read the new directory of a move, so that this one hasn't missed it.
func (fsys *FS) NoteLeftForNextRun(m Move) { fsys.noteViewed(m.To) }

// NoteLacked records that a reader has had to give up a log or a partition that is gone. If that was moved, the Move is missed.
func (fsys *FS) NoteLacked(path string) { fsys.noteLackedOf(statefile.ZeroUUID, path) }

func (fsys *FS) noteLackedOf(topicID statefile.UUID, path string) {
	if fsys != nil {
		fsys.meter().gone.lacked.LoadOrStore(path, topicID)
	}
}

// noteIfGone returns err, and remembers its path for Gone if it is a GoneError. A file with a suffix such as .deleted or
// .tmp isn't worth a note, because the broker didn't serve it.
func (fsys *FS) noteIfGone(err error) error {
	gone, ok := errors.AsType[*GoneError](err)
	if !ok || fsys == nil || ParseName(filepath.Base(gone.Path)).Suffix != NoSuffix {
		return err
	}
	noted := &fsys.meter().gone
	noted.mutex.Lock()
	defer noted.mutex.Unlock()
	if noted.paths == nil {
		noted.paths = map[string]bool{}
	}
	noted.paths[gone.Path] = true
	return err
}

// Gone returns the sorted paths that the run couldn't read so far, because a running broker has deleted or replaced them.
// It leaves out the paths of the Moves.
func (fsys *FS) Gone() []string {
	moves := fsys.Moves()
	return slices.DeleteFunc(fsys.meter().gone.sorted(), func(path string) bool {
		return slices.ContainsFunc(moves, func(m Move) bool { return m.explains(path) })
	})
}
