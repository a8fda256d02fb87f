package journal

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// A journal records a repair as rounds. A round is a list of steps that Apply takes together, and a step is one rename,
// truncation, or change of owners or modes. A round is in effect if it has ended, and took steps that haven't been undone.
// The journal is in the directory that the user names with --keep-in, which has:
//
//	fileName    the journal file
//	oldName     the files that the steps replaced
//	stagedName  new files that wait to be put into place

// ErrUsed means that the log directories have changed since the journal's last round.
var ErrUsed = errors.New("the --keep-in directory belongs to an earlier repair, so name a new one")

// Options configure a Journal. All fields are optional.
type Options struct {
	// FS is that of the run, which finds a broker whose lock the mount hides.
	FS *logdir.FS
	// Progress is called with the bytes of a round that are prepared so far.
	Progress func(done, total int64)
	// Fault lets tests make a file operation fail.
	Fault func(operation, path string) error
	// Space lets tests fake the free space of a disk.
	Space func(path string) (logdir.Space, error)
}

// Journal changes log directories while it holds their locks. It isn't safe for concurrent use.
type Journal struct {
	history      // the rounds that the journal file has recorded
	dir          string
	editor       *place.Editor // holds the locks, and changes the files
	progress     func(done, total int64)
	space        func(path string) (logdir.Space, error)
	stages       int             // how many directories Stage has created
	resumed      *round          // the interrupted round that Resume found, or nil
	accessFinder accessFinder    // finds the owners and modes for new files
	linked       map[string]bool // staged files that are hard-linked already; replicas must not share one
	unrecorded   []deviation     // wait for the next record
}

// Open locks the log directories and opens the journal in dir, which is new, empty, or from an
// earlier run on the same log directories.
func Open(dir string, logDirs []string, o Options) (_ *Journal, err error) {
	j := &Journal{progress: o.Progress, space: o.Space, linked: make(map[string]bool)}
	if j.dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	logDirs = slices.Clone(logDirs)
	for i := range logDirs {
		if logDirs[i], err = realPath(logDirs[i]); err != nil {
			return nil, err
		}
		// A journal keeps replaced files in old/ROUND/N-LOGDIR, which looks like a log dir.
		old := filepath.Dir(filepath.Dir(logDirs[i]))
		if _, err := os.Stat(filepath.Join(old, "..", fileName)); err == nil && filepath.Base(old) == oldName {
			return nil, fmt.Errorf("%s: %w: this path holds the old files of an earlier repair, and isn't a log dir; remove it from the list of paths", filepath.Dir(old), place.ErrRefused)
		}
	}
	slices.Sort(logDirs)
	logDirs = slices.Compact(logDirs)

	_, statErr := os.Stat(filepath.Join(dir, fileName))
	// Refuse a directory with foreign content. Names like the journal's own count as foreign if it has no
	// journal.
	hasJournal := statErr == nil
	mayExistInDir := func(name string) bool {
		belongsToJournal := name == fileName || name == oldName || name == stagedName
		return name == "lost+found" || hasJournal && belongsToJournal
	}
	j.editor, err = place.OpenEditor(j.dir, logDirs, place.EditorOptions{FS: o.FS, Fault: o.Fault, Own: mayExistInDir})
	if err != nil {
		return nil, err
	}
	if err := j.load(logDirs); err != nil {
		return nil, errors.Join(err, j.editor.Close())
	}
	return j, nil
}

func realPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}

// load reads the journal, or begins it.
func (j *Journal) load(logDirs []string) (err error) {
	j.history, err = readHistory(j.dir)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case j.size == 0: // the journal has no complete record yet
		dir, err := realPath(j.dir)
		if err != nil {
			return err
		}
		return j.write(record{Type: typeHeader, Version: firstVersion, Dir: dir, LogDirs: logDirs})
	case !slices.Equal(slices.Sorted(slices.Values(j.logDirs)), logDirs):
		return fmt.Errorf("%s: %w: it belongs to a repair of %s; give the same log dirs, or use a new directory for --keep-in",
			j.dir, place.ErrRefused, strings.Join(j.logDirs, ", "))
	}
	// Discard the files that an earlier run has staged.
	return j.editor.RemoveAll(j.staged())
}

func (j *Journal) staged() string { return filepath.Join(j.dir, stagedName) }

// Close removes the staged files and releases the locks.
func (j *Journal) Close() error {
	return errors.Join(j.editor.RemoveAll(j.staged()), j.editor.Close())
}

// Stage returns a new, empty directory in which the caller writes files for Apply to put into place. Those files
// must not change after that.
func (j *Journal) Stage() (string, error) {
	j.stages++
	path := filepath.Join(j.staged(), strconv.Itoa(j.stages))
	return path, j.editor.MkdirAll(path)
}

// Changed reports whether there is anything to undo. An unfinished round only counts once it is prepared, which means
// that all its new files and the copies of its old files exist, and its first step may have been taken.
func (j *Journal) Changed() bool {
	return j.lastInEffect() != nil || j.unfinishedRound != nil && j.unfinishedRound.prepared
}

// Resume finishes the round of a killed run, and returns the number of steps that were left. A round that wasn't
// prepared is dropped. Call it before planning further changes, because it may change the log directories.
func (j *Journal) Resume(ctx context.Context) (int, error) {
	r := j.unfinishedRound
	if r == nil {
		return 0, j.removeLeftovers() // temporary files, and old files that no undo needs
	}
	j.resumed = r
	// The files may show one more step than the journal's r.finishedSteps, because the run may have been killed between
	// a step and its record.
	taken, err := j.countTakenSteps()
	if err != nil {
		return 0, err
	}
	// End the round where it is if it can't be continued, or if it was an undo, which a repair doesn't finish. The
	// steps that were already taken aren't rolled back.
	if !r.prepared || r.Undo || j.lacksNewFiles(taken) {
		return 0, j.end(taken)
	}
	if r.Steps[r.finishedSteps].OnlyOwnersOrModes {
		taken = r.finishedSteps // repeat a change of owners or modes, because it may be half done
	}
	return len(r.Steps) - taken, j.takeSteps(ctx, taken)
}

// Untold returns the losses of the round that Resume found, which the interrupted run could not report.
// A Loss is a range of offsets that a repair gives up. It only counts if the round is in effect, and replaces
// files rather than changing their owners.
func (j *Journal) Untold() []Loss {
	if r := j.resumed; r != nil && r == j.lastInEffect() && !r.Steps[0].OnlyOwnersOrModes {
		return r.Lost
	}
	return nil
}

// Apply makes the changes, in the order that is safest if a broker starts between two
// of them. It skips those that change nothing. After an error, Resume or [Undo] can
// follow.
// lost are the offsets that the changes give up, which are recorded for Untold.
func (j *Journal) Apply(ctx context.Context, changes []Change, lost ...Loss) error {
	if j.unfinishedRound != nil {
		return fmt.Errorf("%s: an interrupted repair must be resumed first", j.dir)
	}
	// Owners are changed first, because new files inherit the owners of the old ones.
	for _, plan := range []func([]Change) ([]step, error){j.accessSteps, j.fileSteps} {
		steps, err := plan(changes)
		if err != nil {
			return err
		}
		if len(steps) == 0 {
			continue
		}
		// Only add to an earlier repair if the log directories are still as its last round left them.
		if last := j.lastInEffect(); last != nil {
			if err := j.verify(last, last.finishedSteps); err != nil {
				return fmt.Errorf("%w. It can only be reused while the log dirs are as that repair left them, but %w", ErrUsed, err)
			}
		}
		if err := j.run(ctx, &round{Steps: steps, Lost: lost}); err != nil {
			return err
		}
	}
	return nil
}
