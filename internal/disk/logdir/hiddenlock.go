package logdir

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/mounttable"
)

// This file waits for a sign of life where a lock may be hidden, and remembers the answer for the rest of the run.

// signsOfLife has the answers of a run.
type signsOfLife struct {
	// mutex is held during a wait.
	mutex sync.Mutex
	// mounts is nil until it has been read.
	mounts *mounttable.Table
	// watched has the real paths of the log dirs that were watched.
	watched []string
	// found has the changed file for each of those that has one. It is nil if none has, and is replaced rather than changed, so
	// that the many questions about a lock need no mutex.
	found atomic.Pointer[map[string]string]
}

func (s *signsOfLife) remember(d *watchedLogDir) {
	s.watched = append(s.watched, d.realPath)
	if d.SignOfLife == "" {
		return
	}
	found := map[string]string{d.realPath: d.SignOfLife}
	if earlier := s.found.Load(); earlier != nil {
		maps.Copy(found, *earlier)
	}
	s.found.Store(&found)
}

// watchedLogDir is a log dir whose lock may be hidden.
type watchedLogDir struct {
	progress.HiddenLock
	realPath string
	listing  *Dir
	pulse    *pulse
}

// AwaitSignsOfLife finds out whether brokers use those of the directories whose locks may be hidden, so that Locked and
// HolderForWriter know. It watches them all at once, for up to the Patience, and each only once in a run. It returns at once if
// there is no such directory, and only fails if the run is interrupted.
func (fsys *FS) AwaitSignsOfLife(dirs ...string) error {
	if fsys == nil { // without a run, there is nothing to remember the answer
		return nil
	}
	run := fsys.meter()
	signs := &run.signs
	signs.mutex.Lock()
	defer signs.mutex.Unlock()
	watched := run.withHiddenLocks(dirs)
	if len(watched) == 0 {
		return nil
	}
	run.Progress().BeginWatch(hiddenLocksOf(watched), Patience)
	if err := watch(run.ctx, watched); err != nil {
		return err
	}
	for _, d := range watched {
		signs.remember(d)
	}
	run.locks.forgetAll()
	run.Progress().EndWatch(hiddenLocksOf(watched))
	return nil
}

// AwaitSignsOfLifeNear is AwaitSignsOfLife for the paths of log dirs, partitions or files. It drops the earlier listings if a
// broker has changed them meanwhile.
func (fsys *FS) AwaitSignsOfLifeNear(paths []string) error {
	var dirs []string
	for _, path := range paths {
		if !fsys.InArchive(path) {
			dirs = append(dirs, possibleLogDirs(path)...)
		}
	}
	slices.Sort(dirs)
	err := fsys.AwaitSignsOfLife(slices.Compact(dirs)...)
	if fsys.meter().signs.found.Load() != nil {
		fsys.Forget()
	}
	return err
}

// withHiddenLocks returns the directories that need watching. The caller holds the mutex.
func (fsys *FS) withHiddenLocks(dirs []string) (watched []*watchedLogDir) {
	signs := &fsys.signs
	if signs.mounts == nil {
		signs.mounts = new(mounttable.Of(fsys.ctx))
	}
	if !slices.ContainsFunc(*signs.mounts, mounttable.Mount.KeepsLocksLocal) {
		return nil
	}
	for _, dir := range dirs {
		resolved := realPath(dir)
		isKnown := slices.Contains(signs.watched, resolved)
		isListed := slices.ContainsFunc(watched, func(d *watchedLogDir) bool { return d.realPath == resolved })
		option := signs.mounts.At(resolved).LocalLockOption()
		if isKnown || isListed || option == "" {
			continue
		}
		// Opening the directory makes an NFS client forget that it had no .lock.
		if info, err := statByOpening(dir); err == nil && info.IsDir() && brokerlock.SeemsFree(dir) {
			lock := progress.HiddenLock{LogDir: dir, MountOption: option}
			watched = append(watched, &watchedLogDir{HiddenLock: lock, realPath: resolved, listing: fsys.listLogDirNow(dir)})
		}
	}
	return watched
}

// watch sets the SignOfLife of each log dir that a broker uses.
func watch(ctx context.Context, watched []*watchedLogDir) error {
	for _, d := range watched {
		d.pulse = takePulse(d.LogDir)
	}
	PollUntil(ctx, func() bool { return lookForSigns(watched, (*pulse).frequentChange) })
	if ctx.Err() == nil {
		lookForSigns(watched, (*pulse).anyChange)
	}
	return ctx.Err()
}

// lookForSigns reports whether all log dirs have shown a sign by now. A sign also counts for the other disks of the same
// broker, because a starting broker may only write to the one with its metadata log.
func lookForSigns(watched []*watchedLogDir, changeOf func(*pulse) string) (allHaveSigns bool) {
	lacksSign := func(d *watchedLogDir) bool { return d.SignOfLife == "" }
	for _, d := range watched {
		if !lacksSign(d) {
			continue
		}
		d.SignOfLife = changeOf(d.pulse)
		for _, other := range watched {
			if !lacksSign(d) && lacksSign(other) && AreComplementary(d.listing, other.listing) {
				other.SignOfLife = d.SignOfLife
			}
		}
	}
	return !slices.ContainsFunc(watched, lacksSign)
}

func hiddenLocksOf(watched []*watchedLogDir) (locks []progress.HiddenLock) {
	for _, d := range watched {
		locks = append(locks, d.HiddenLock)
	}
	return locks
}

// hiddenHolderOf returns the broker that has shown a sign of life in a log dir, unless it has shut down since.
func (fsys *FS) hiddenHolderOf(logDir string) brokerlock.Holder {
	if fsys == nil {
		return brokerlock.Holder{}
	}
	var sign string
	if found := fsys.meter().signs.found.Load(); found != nil {
		sign = (*found)[realPath(logDir)]
	}
	if sign == "" || !brokerlock.SeemsFree(logDir) { // a clean shutdown removes .lock
		return brokerlock.Holder{}
	}
	return brokerlock.Holder{Held: true, SignOfLife: sign}
}

// HolderForWriter is brokerlock.Of, but also finds a broker whose lock is hidden.
func (fsys *FS) HolderForWriter(logDir string) (brokerlock.Holder, error) {
	holder, err := brokerlock.Of(logDir)
	if err != nil || holder.Held {
		return holder, err
	}
	if err := fsys.AwaitSignsOfLife(logDir); err != nil {
		return holder, err
	}
	return fsys.hiddenHolderOf(logDir), nil
}
