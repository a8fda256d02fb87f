package journal

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file carries out a round: a list of steps that Apply or Undo takes together. The journal is a file of
// records in a directory of its own. Each step is recorded there before it is taken, so that a killed run can be
// continued.
//
// A step changes one tree, which is a file or a directory with its content, at a location (a path within a log dir). It
// renames the new tree (After) from a temporary name over the old one (Before). An empty After means that the step only
// removes. A step that only changes owners or modes renames nothing.

// A broker ignores unknown files, but an unknown directory keeps it from starting. So
// a temporary directory has the name of a partition that is being deleted.
const tempDirPrefix = "kafsck-repair-0.000000000000000000000000"

func tempName(s step, number uint32) string {
	if s.Before.IsDir() || s.After.IsDir() {
		return fmt.Sprintf("%s%08x-%s", tempDirPrefix, number, logdir.Delete)
	}
	return logdir.TempName(logdir.RepairTemp, number)
}

func isTemp(name string) bool {
	isTempDir := strings.HasPrefix(name, tempDirPrefix)
	return filepath.Base(name) == name && (logdir.IsRepairTemp(name) || isTempDir)
}

func (s step) tempLocation() location {
	return location{s.LogDir, path.Join(path.Dir(s.Name), s.Temp)}
}

func (j *Journal) tempPath(s step) string { return j.path(s.tempLocation()) }

// lacksTemp reports whether a step has a new tree that isn't under its temporary name. Trees are compared by their
// stamps, which are hashes that show whether files have changed.
func (j *Journal) lacksTemp(s step) bool {
	if s.OnlyOwnersOrModes || len(s.newTree()) == 0 {
		return false
	}
	// After a kill during the rename, the client of an SMB share may still have the temporary name in its cache.
	if isLink := s.newTree()[0].Target != ""; !isLink && !logdir.VersionOf(j.tempPath(s)).Exists() {
		return true
	}
	temp, err := j.scan(s.tempLocation())
	return err != nil || !sameFiles(temp, s.After)
}

func (j *Journal) keptDir(round int) string {
	return filepath.Join(j.dir, oldName, strconv.Itoa(round))
}

// keptPath returns where a round keeps, for an undo, what was at a location.
func (j *Journal) keptPath(round int, l location) string {
	logDir := fmt.Sprintf("%d-%s", l.LogDir+1, filepath.Base(j.logDirs[l.LogDir]))
	return filepath.Join(j.keptDir(round), logDir, filepath.FromSlash(l.Name))
}

// linksTo returns, by name, where a copy of the tree at top gets the content of each file. It allows hard links
// instead of copying. Empty files need no source.
func linksTo(top string, t place.Tree) map[string]place.Source {
	sources := make(map[string]place.Source)
	for _, n := range t {
		if n.Size > 0 {
			sources[n.Name] = place.Source{Path: n.In(top), Link: true}
		}
	}
	return sources
}

// run records a round, prepares it and takes its steps. Writing the record makes r the unfinished round.
func (j *Journal) run(ctx context.Context, r *round) (err error) {
	first := rand.Uint32()
	for i, s := range r.Steps {
		if !s.OnlyOwnersOrModes {
			r.Steps[i].Temp = tempName(s, first+uint32(i))
		}
	}
	// If space is short, planSpace sets r.OneByOne. If that isn't enough, a repair first moves directories away.
	if err := j.planSpace(r); err != nil {
		return err
	}
	copies := j.copiesFor(r)
	// Stamp the entries that no step replaces, so that a later run notices if another program has changed them.
	r.Stamps = make([]stamps, len(j.logDirs))
	for i := range r.Stamps {
		if r.Stamps[i], err = j.stamp(i, r, leftAloneByBroker); err != nil {
			return err
		}
	}
	if err := j.write(record{Type: typeRound, Version: r.version(), Round: r}); err != nil {
		return err
	}
	const stepsTaken = 0
	if err := j.prepare(ctx, copies); err != nil {
		// Remove the prepared files first, to make room for the end record. If either call fails, the next
		// run repeats it.
		_ = j.removeLeftovers()
		_ = j.end(stepsTaken)
		return err
	}
	return j.takeSteps(ctx, stepsTaken)
}

// copiesFor returns the copies that must exist before the first step of the next round. The old trees are kept for an
// undo: they are linked or copied into the journal's directory. The new trees are made under their temporary names. If
// a disk lacks room for all of them at once (OneByOne), they wait in the journal's directory, and each is copied just
// before its step.
func (j *Journal) copiesFor(r *round) (copies []place.Copy) {
	number := j.rounds + 1
	kept := make(map[location]bool)
	for i, s := range r.Steps {
		if s.OnlyOwnersOrModes {
			continue
		}
		if s.Truncates {
			copies = append(copies, j.keptTail(number, s))
			continue
		}
		// Keep each original once. Private makes the copy belong to the current user, because the journal's file
		// system may be unable to store owners.
		if !r.Undo && len(s.Before) > 0 && !kept[s.location] {
			kept[s.location] = true
			copies = append(copies, place.Copy{
				Path: j.keptPath(number, s.location), Tree: s.Before,
				Sources: linksTo(j.path(s.location), s.Before), Private: true,
			})
		}
		switch {
		case len(s.After) == 0: // the step only removes
		case !r.OneByOne: // there is room for all new files next to their destinations
			copies = append(copies, j.tempCopy(s))
		case !r.Undo: // the files that an undo restores are already in the journal's directory
			copies = append(copies, place.Copy{Path: j.waitingPath(number, i), Tree: s.After, Sources: s.sources, Private: true})
		}
	}
	return copies
}

// tempCopy returns the new tree of a step under its temporary name.
func (j *Journal) tempCopy(s step) place.Copy {
	return place.Copy{Path: j.tempPath(s), Tree: s.newTree(), Sources: s.sources}
}

// counter returns a function that adds bytes to the progress.
func (j *Journal) counter(total int64) func(bytes int64) {
	var done int64
	return func(bytes int64) {
		done += bytes
		if j.progress != nil {
			j.progress(done, total)
		}
	}
}

func (j *Journal) prepare(ctx context.Context, copies []place.Copy) error {
	var total int64
	for _, c := range copies {
		total += c.Tree.Size()
	}
	progress := j.counter(total)
	for _, c := range copies {
		if err := j.editor.MkdirAll(filepath.Dir(c.Path)); err != nil {
			return err
		}
		if err := j.editor.Make(ctx, c, progress); err != nil {
			return err
		}
	}
	for i, s := range j.unfinishedRound.Steps {
		if s.OnlyOwnersOrModes || j.unfinishedRound.newFilesWaitInJournal(i) {
			continue
		}
		if err := j.readBackTimes(s.tempLocation(), s.newTree()); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// takeSteps takes the steps of the unfinished round from the given index on. Renames are quick, so an
// interrupt only stops the copies between them.
func (j *Journal) takeSteps(ctx context.Context, from int) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	steps := j.unfinishedRound.Steps
	var total int64
	for _, s := range steps[from:] {
		total += s.newTree().Size()
	}
	progress := j.counter(total)
	for i := from; i < len(steps); i++ {
		if j.unfinishedRound.newFilesWaitInJournal(i) {
			if err := j.copyWaitingFiles(ctx, i, progress); err != nil {
				return err
			}
		}
		if err := j.write(record{Type: typeStep, Taken: i}); err != nil {
			return err
		}
		if err := j.take(steps[i]); err != nil {
			return err
		}
	}
	return j.end(len(steps))
}

func (j *Journal) take(s step) error {
	if s.OnlyOwnersOrModes {
		return j.editor.SetAccess(j.path(s.location), s.After)
	}
	if err := j.changeContent(s); err != nil {
		return err
	}
	return j.readBackTimes(s.location, s.After)
}

func (j *Journal) changeContent(s step) error {
	path := j.path(s.location)
	dir, name := filepath.Dir(path), filepath.Base(path)
	switch {
	case s.Truncates:
		return j.editor.Truncate(path, s.After[0])
	case len(s.After) > 0:
		return j.editor.Rename(dir, s.Temp, name)
	}
	// The step only removes. The rename makes the whole tree disappear at once, before its files are deleted.
	if err := j.editor.Rename(dir, name, s.Temp); err != nil {
		return err
	}
	return j.editor.RemoveAll(j.tempPath(s))
}

// countTakenSteps returns how many steps of the unfinished round were taken. If a step was recorded, it also verifies
// that the log dirs are still as those steps left them, and fails if another program has written there.
func (j *Journal) countTakenSteps() (taken int, err error) {
	r := j.unfinishedRound
	// prepared means that the journal has the record of at least one step. The steps before the last recorded one are
	// finished. Only the disk shows whether that one is.
	if !r.prepared {
		return 0, nil
	}
	taken = r.finishedSteps
	s := r.Steps[taken]
	if s.OnlyOwnersOrModes {
		// A change of owners or modes may be half done. Count it so that an undo still restores it: as
		// taken in a repair, and as not taken in an undo.
		if !r.Undo {
			taken++
		}
		return taken, j.verify(r, taken)
	}
	now, err := place.Scan(j.path(s.location))
	if err != nil {
		return 0, err
	}
	if s.Truncates {
		return j.resolveTruncation(r, j.withPlannedTimes(s.location, now))
	}
	// The rename has happened if the result is in place, and no longer under its temporary name.
	removed := len(now) == 0
	isInPlace := sameFiles(j.withPlannedTimes(s.tempLocation(), now), s.After)
	if isInPlace && (removed || j.lacksTemp(s)) {
		if err := j.readBackTimes(s.location, s.After); err != nil {
			return 0, err
		}
		taken++
	}
	return taken, j.verify(r, taken)
}

// end records that the unfinished round is over, with the number of steps that were taken, and cleans up.
func (j *Journal) end(taken int) error {
	if err := j.write(record{Type: typeEnd, Taken: taken}); err != nil {
		return err
	}
	return j.removeLeftovers()
}

// removeLeftovers removes the temporary and waiting files of all runs. It also removes the kept files of
// rounds that took no step or were undone completely, because their originals are in the log directories.
func (j *Journal) removeLeftovers() (err error) {
	for number := 1; number <= j.rounds; number++ {
		if !slices.ContainsFunc(j.roundsInEffect, func(r *round) bool { return r.number == number }) {
			err = errors.Join(err, j.editor.RemoveAll(j.keptDir(number)))
		}
		err = errors.Join(err, j.editor.RemoveAll(filepath.Join(j.keptDir(number), newName))) // the waiting files
	}
	for _, dir := range j.logDirs {
		err = errors.Join(err, j.removeTempsIn(dir, true))
	}
	return err
}

// removeTempsIn removes the temporary files and directories in dir. If dir is a log dir, it also looks into the
// directories one level below.
func (j *Journal) removeTempsIn(dir string, isLogDir bool) (err error) {
	entries, _ := os.ReadDir(dir) // nothing was written where nothing can be listed
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if isTemp(e.Name()) {
			err = errors.Join(err, j.editor.RemoveAll(path))
		} else if isLogDir && !e.Type().IsRegular() {
			err = errors.Join(err, j.removeTempsIn(path, false))
		}
	}
	return err
}
