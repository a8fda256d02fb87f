package logdir

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"sync/atomic"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// FS gives one run of kafsck access to the files. It limits and counts what is read, shows archives
// as directories, and lists each log directory once. Every Entry, Partition and Dir remembers its
// FS, so that no reader can forget the limit.
//
// Several goroutines may use an FS.
type FS struct {
	ctx     context.Context
	options FSOptions
	limiter *ratelimit.Limiter
	mounts  mounts
	onOpen  func(path string, err error)
	// onAccess is nil, except in a test: see WithAccessHook.
	onAccess func(path string)

	given GivenLogDirs // nil unless SetGivenLogDirs was called

	bytes, reads, opens atomic.Int64
	diskErrors          diskErrors
	gone                gonePaths

	// These caches let partitions that were reached by different paths share the Dir of their log dir. Two Dirs would
	// look like two disks with the same directory id.
	dirs             memo[*Dir]       // by the path as given
	dirsByIdentity   memo[*Dir]       // by the key from identities: the first listing under any path
	identities       memo[string]     // by resolved path: a key that is the same even through a bind mount
	parentDirs       memo[*Dir]       // the parents of partitions and files, by path
	dirsOfNamedFiles memo[*Partition] // the directories of files that the user named

	lastRemoteBatches memo[batchID] // by the path of a remote log

	brokers  brokerlock.Search
	locks    lockAnswers
	signs    signsOfLife
	openLogs OpenLogsCache

	vainWaits atomic.Int64 // a time.Duration: see overlap.go

	revisited atomic.Pointer[Target] // the last directory that Revisit has listed
}

// Disk is the nil FS, which reads directly from the disk, without limits or caching.
var Disk *FS

// FSOptions configure how files are read.
type FSOptions struct {
	// Rate is the limit in bytes per second; 0 means none.
	Rate int64
	// Reading, if not nil, wraps the reader of each opened file, so that the caller sees every read.
	Reading ratelimit.Reading
	// Open, if not nil, opens files in place of the disk.
	Open func(path string) (Opened, int64, error)
	// Space, if not nil, measures file systems in place of the system.
	Space func(path string) (Space, error)
	// Progress, if not nil, follows the phases of the run.
	Progress progress.Observer
	// Parent, if not nil, is the FS whose rate limit and counts include the reads of this one.
	Parent *FS
	// Truncated has files that are listed and opened as if they ended at these sizes, by path. A repair checks a
	// truncation in this way before it changes the file.
	Truncated map[string]int64
}

// Opened is an open file.
type Opened = interface {
	io.ReaderAt
	io.Closer
}

// NewFS returns an FS whose reads fail once ctx has ended.
func NewFS(ctx context.Context, o FSOptions) *FS {
	onAccess, _ := ctx.Value(accessHookKey{}).(func(string))
	return &FS{ctx: ctx, options: o, limiter: ratelimit.New(o.Rate), onAccess: onAccess}
}

type accessHookKey struct{}

// WithAccessHook returns a context in which an FS calls hook before it lists, describes or opens a path. A test can
// then do there what a running broker would do. Several goroutines may call hook.
func WithAccessHook(ctx context.Context, hook func(path string)) context.Context {
	return context.WithValue(ctx, accessHookKey{}, hook)
}

func (fsys *FS) beforeAccess(path string) {
	if fsys != nil && fsys.onAccess != nil {
		fsys.onAccess(path)
	}
}

// Now returns the time on the clock of the run that reads the files.
func (fsys *FS) Now() time.Time {
	if fsys == nil {
		return clock.System()
	}
	return clock.Now(fsys.ctx)
}

// Counts say how much a run has read. Holes in sparse files are not counted.
type Counts struct{ Bytes, Reads, Opens int64 }

// Counts returns what was read so far.
func (fsys *FS) Counts() Counts {
	return Counts{fsys.bytes.Load(), fsys.reads.Load(), fsys.opens.Load()}
}

// Expect announces additional bytes to read, so that the estimate of the remaining time can include
// them.
func (fsys *FS) Expect(bytes int64) { fsys.Progress().MoreToRead(bytes) }

// Progress returns the observer of the run.
func (fsys *FS) Progress() progress.Observer {
	if fsys == nil || fsys.options.Progress == nil {
		return progress.Nobody{}
	}
	return fsys.options.Progress
}

// meter returns the FS that limits and counts the reads.
func (fsys *FS) meter() *FS { return cmp.Or(fsys.options.Parent, fsys) }

// OnOpen makes the FS report each attempt to open a file from now on. Call it before several
// goroutines use the FS; they all call report.
func (fsys *FS) OnOpen(report func(path string, err error)) { fsys.onOpen = report }

// Forget drops all listings, small files and tests of locks, so that they are read again.
func (fsys *FS) Forget() {
	forget(&fsys.dirs)
	forget(&fsys.dirsByIdentity)
	forget(&fsys.parentDirs)
	forget(&fsys.dirsOfNamedFiles)
	forget(&fsys.lastRemoteBatches)
	fsys.revisited.Store(nil)
	fsys.meter().locks.forgetAll()
}

// Stat describes the file at path, and follows links. For a file in an archive, it describes the unpacked copy.
func (fsys *FS) Stat(path string) (fs.FileInfo, error) {
	fsys.beforeAccess(path)
	info, err := os.Stat(fsys.UnpackedPath(path))
	if errors.Is(err, fs.ErrNotExist) {
		if bundled, ok := fsys.findBundled(path); ok {
			return bundled, nil
		}
	}
	return info, withUserPath(path, err)
}

// withUserPath replaces the path in a system error, which may name a temporary copy, with the path that the user
// knows. If permission was denied, it adds who has it.
func withUserPath(path string, err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		p.Path = path
		if errors.Is(p.Err, fs.ErrPermission) {
			p.Err = withUserToRunAs(path, p.Err)
		}
	}
	return err
}

// OpenFile opens a file or a disk read-only, as it is now, and returns its size. For a
// listed file, prefer Entry.Open.
//
// When a broker rolls a segment, it truncates the preallocated zeros of its log and
// indexes (LogSegment.onBecomeInactiveSegment). So that this doesn't look like damage, the File
// keeps returning zeros up to its original size if a broker is running in the log directory.
func (fsys *FS) OpenFile(path string) (*File, int64, error) {
	fsys.beforeAccess(path)
	opened, size, err := fsys.open(path)
	if fsys != nil && fsys.onOpen != nil {
		fsys.onOpen(path, err)
	}
	if err != nil {
		return nil, 0, err
	}
	size = fsys.ShownSize(path, size)
	f := &openFile{r: opened, opened: opened, fs: fsys, path: path}
	f.size.Store(size)
	if fsys != nil {
		fsys.meter().opens.Add(1)
		throttled := fsys.meter().limiter.ReaderAt(fsys.ctx, opened)
		f.r = fsys.options.Reading.Of(throttled)
	}
	return f.newHandle(), size, nil
}

func (fsys *FS) open(path string) (Opened, int64, error) {
	if fsys != nil && fsys.options.Open != nil {
		return fsys.options.Open(path)
	}
	f, size, err := readonly.Open(fsys.UnpackedPath(path))
	if errors.Is(err, fs.ErrNotExist) {
		if bundled, ok := fsys.findBundled(path); ok {
			return fsys.openBundled(bundled)
		}
	}
	if err != nil {
		return nil, 0, withUserPath(path, err)
	}
	f.EvictOnlyIf(func() bool { return fsys.mayBeServed(path) })
	// Refuse a file that is known not to be in Kafka's format, such as a Git LFS pointer or a segment of Redpanda.
	if err := fsys.checkKafkaFormat(path, f, size); err != nil {
		_ = f.Close()
		return nil, 0, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	if fsys != nil {
		f.Count(&fsys.meter().bytes, &fsys.meter().reads) // every later read adds to these counters
	}
	return f, size, nil
}
