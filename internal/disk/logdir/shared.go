package logdir

import (
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// sharedState is the state that all entries of one directory listing share. It caches the parsed checkpoints and other
// small files, and leads to the listing's current View.
type sharedState struct {
	fs        *FS
	partition *Partition // set if the listed directory is a partition
	logDir    *Dir       // the log directory in which that partition was found, if known
	// laterLogDir, if not nil, is a later listing of logDir, whose checkpoints apply to the partition.
	laterLogDir *Dir
	// isNamed means that the user has named the partition or one of its files, so the directory must exist.
	isNamed bool
	// newestListing replaces partition for the views of named files, once a running broker has changed them.
	newestListing atomic.Pointer[Partition]
	// currentAt, if not nil, is the latest time at which the listing is known to have described the directory.
	currentAt atomic.Pointer[time.Time]

	meta        memo[Parsed[statefile.MetaProperties]]
	checkpoints memo[Parsed[Offsets]]
	metadata    memo[Parsed[statefile.PartitionMetadata]]
	epochs      memo[Parsed[statefile.LeaderEpochs]]
	quorum      memo[Parsed[statefile.QuorumState]]
	logEnd      memo[Parsed[int64]]

	otherReplicasOnce sync.Once
	otherReplicas     []*Partition

	view currentView

	liveWritesMutex sync.Mutex
	liveWrites      liveWriteFilter // tells a running broker's unfinished writes from damage
}

func newSharedState(fsys *FS) *sharedState {
	return &sharedState{fs: fsys, liveWrites: liveWriteFilter{fs: fsys}}
}

// orNew returns f. If f is nil, because its owner didn't come from a listing, it returns a new sharedState
// that reads directly from the disk.
func (f *sharedState) orNew() *sharedState {
	if f == nil {
		return newSharedState(nil)
	}
	return f
}

// openOnDisk opens a listed file without a view. The FS doesn't note a GoneError.
func (e *Entry) openOnDisk(fsys *FS) (*File, int64, error) {
	file, size, err := fsys.OpenFile(e.Path)
	if err != nil {
		return nil, 0, e.explainAccess(nil, err)
	}
	if err := e.explainAccess(file.statAtOpen(), nil); err != nil {
		_ = file.Close()
		return nil, 0, err
	}
	return file, size, nil
}

// Open opens a listed file and returns its size. During a view of its partition, all
// callers share one open file and its size. The result stays usable until it is closed, even if the view ends first.
//
// The error is a GoneError if a running broker has deleted or replaced the file before a view could open it, unless the
// user has named that file.
func (e *Entry) Open() (f *File, size int64, err error) {
	shared := e.shared.orNew()
	v := shared.view.get()
	if v != nil {
		f, size, err = v.open(e)
	} else {
		f, size, err = e.openOnDisk(shared.fs)
	}
	switch {
	case !IsDeletedByBroker(err):
		return f, size, err
	case !e.isListed:
		return nil, 0, &replacedError{e.Path}
	case v != nil && v.isPartial: // it is only a neighbour of the files that the user has asked for
		return nil, 0, err
	}
	switch {
	case e.ParsedName.Kind != KindLog:
	case v != nil: // it still has the partition.metadata of that log
		shared.fs.noteLackedOf(v.TopicID().Value, e.Path)
	default:
		shared.fs.NoteLacked(e.Path)
	}
	return nil, 0, shared.fs.noteIfGone(err)
}

// OpenFile is Entry.Open for the path of a file in the partition. A file that a running broker has created since a view
// began doesn't exist in that view.
func (p *Partition) OpenFile(path string) (*File, int64, error) {
	e := Entry{Path: path, shared: p.shared}
	if filepath.Dir(path) != filepath.Clean(p.Path) {
		return e.Open()
	}
	hasIssue := func(i Issue) bool { return i.Path == filepath.Clean(path) }
	if listed := p.entry(filepath.Base(path)); listed != nil {
		e = *listed
		e.Path, e.shared = path, p.shared
	} else if v := p.shared.orNew().view.get(); v != nil && v.LockHeld && !slices.ContainsFunc(p.Issues, hasIssue) {
		return nil, 0, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return e.Open()
}

// FS returns the FS from which the entry comes.
func (e *Entry) FS() *FS { return e.shared.orNew().fs }

// FS returns the FS from which the partition comes.
func (p *Partition) FS() *FS { return p.shared.orNew().fs }

// FS returns the FS from which the log directory comes.
func (d *Dir) FS() *FS { return d.shared.orNew().fs }
