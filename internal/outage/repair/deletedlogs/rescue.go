package deletedlogs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// Options name the broker.
type Options struct {
	// LogDirs are some log dirs of one broker. The rescue also covers its others, because they stop with it.
	LogDirs []string
	// PID is the broker's process id. If it is 0, the broker is found by its lock.
	PID int
}

// rescue is the state of a plan, or of a rescue that is carried out.
type rescue struct {
	options Options
	// given are the log dirs that the user named. otherLogDirs are the broker's others, as far as they have the same paths here.
	given, otherLogDirs []string
	broker              brokerlock.Process
	// open is the last listing of the broker's files.
	open *logdir.OpenLogs
	// logDirs has the broker's log dirs by the paths that it sees. One that can't be opened is nil.
	logDirs map[string]*place.LiveDir
	output  *place.LiveDir
	room    *room
	// write is GrowingFile.AppendAt, unless a test makes it fail.
	write func(file *place.GrowingFile, piece []byte, position int64) error

	logs         []*followedLog
	byDescriptor map[string]*followedLog
	// finished are the logs that the broker closed some time ago, and whose files are no longer open.
	finished []Log
	// unreadable are the logs that only a consumer can save. outOfReach also has those that were saved in time.
	unreadable []UnreadableLog
	outOfReach map[openLog]bool
	// hasKeptIndexes means that the output directory has indexes that were removed.
	hasKeptIndexes bool

	copying, comparing []byte // buffers
}

func newRescue(o Options) (*rescue, error) {
	const bufferSize = 512 << 10
	r := &rescue{
		options:      o,
		logDirs:      make(map[string]*place.LiveDir),
		room:         newRoom(),
		write:        (*place.GrowingFile).AppendAt,
		byDescriptor: make(map[string]*followedLog),
		outOfReach:   make(map[openLog]bool),
		copying:      make([]byte, bufferSize),
		comparing:    make([]byte, bufferSize),
	}
	for _, path := range o.LogDirs {
		r.given = append(r.given, logDirOf(path))
	}
	var err error
	r.broker, r.open, err = findBroker(r.given, o.PID)
	return r, err
}

// Plan says what Apply would do now. It writes nothing.
func Plan(ctx context.Context, o Options) (*Result, error) {
	r, err := newRescue(o)
	if err != nil {
		return nil, err
	}
	return r.plan(ctx)
}

func (r *rescue) plan(ctx context.Context) (*Result, error) {
	defer r.close()
	if err := r.openDeleted(); err != nil {
		return nil, fmt.Errorf("%w. %s. %s", err, keepRunning, useConsumer)
	}
	if len(r.logs) == 0 {
		return r.withoutDeletedLogs(false /* applied */), errOfUnreadable(r.unreadable)
	}
	result := &Result{PID: r.broker.PID, Unreadable: r.unreadable, Next: r.plannedStep()}
	for _, log := range r.logs {
		var t target
		t, log.Reason = r.examinePlace(ctx, log)
		log.Size = log.source.File.Size()
		if log.Reason == InPlace {
			log.Copy = log.Place
			r.room.plan(t.dir, t.missingBytes(log.source))
			if t.prefix != nil {
				log.Present = t.prefix.Size()
			}
		}
		result.Logs = append(result.Logs, log.Log)
	}
	return result, ctx.Err()
}

// openDeleted opens the deleted logs of the last listing that aren't followed yet. That comes before any copying, so that
// nothing is lost if the broker exits meanwhile.
func (r *rescue) openDeleted() error {
	for _, path := range r.open.LogDirs {
		r.openLogDir(path)
	}
	for _, deleted := range r.open.Deleted {
		known := r.byDescriptor[deleted.Descriptor]
		isFollowed := known != nil && (deleted.File == nil || os.SameFile(known.source.File, deleted.File))
		if isFollowed || r.outOfReach[keyOf(deleted)] {
			continue
		}
		logDir := r.logDirFor(deleted.Place)
		givenPlace := deleted.Place
		if logDir != nil {
			givenPlace = filepath.Join(logDir.Path, nameInLogDir(deleted.Place))
		}
		switch s, err := openSource(deleted); {
		case err == nil:
			log := &followedLog{Place: givenPlace, source: s, logDir: logDir, wasNewest: r.open.NextBaseOffset(deleted) < 0}
			r.logs = append(r.logs, log)
			r.byDescriptor[deleted.Descriptor] = log
		case !logdir.IsGone(err):
			return fmt.Errorf("the deleted log %s can't be opened: %w", deleted.Place, err)
		case deleted.IsOpen():
			r.addUnreadable(deleted, givenPlace, err)
		}
	}
	return nil
}

// logDirFor returns the log dir that has a place, or nil if the place isn't in a partition of this broker.
func (r *rescue) logDirFor(logPlace string) *place.LiveDir {
	partitionDir := filepath.Dir(logPlace)
	if _, isPartition := logdir.ParsePartitionDir(filepath.Base(partitionDir)); !isPartition {
		return nil
	}
	path := filepath.Dir(partitionDir)
	if _, isKnown := r.logDirs[path]; !isKnown && r.givenAs(path) != "" {
		r.openLogDir(path)
	}
	return r.logDirs[path]
}

// givenAs returns the user's path for a directory of the broker, or "".
func (r *rescue) givenAs(path string) string {
	for _, given := range r.given {
		if r.broker.SeesAt(path, given) {
			return given
		}
	}
	return ""
}

func (r *rescue) openLogDir(path string) {
	if _, isKnown := r.logDirs[path]; isKnown {
		return
	}
	dir, err := place.OpenLiveLogDir(r.broker, path)
	r.logDirs[path] = dir
	if err != nil {
		return
	}
	r.room.reserve(dir)
	if given := r.givenAs(path); given != "" {
		dir.Path = given
	} else if r.broker.SeesAt(path, path) {
		r.otherLogDirs = append(r.otherLogDirs, path)
	}
}

// reachableLogDirs returns the broker's log dirs as far as this program has paths for them.
func (r *rescue) reachableLogDirs() []string { return slices.Concat(r.given, r.otherLogDirs) }

func (r *rescue) close() {
	for _, log := range r.logs {
		log.close()
	}
	for _, dir := range r.logDirs {
		if dir != nil {
			_ = dir.Close()
		}
	}
	if r.output != nil {
		_ = r.output.Close()
	}
}

func (log *followedLog) close() {
	log.closeCopy()
	_ = log.source.file.Close()
}
