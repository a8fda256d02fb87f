package journal

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// A Journal applies a repair to the log dirs in such a way that it can be resumed or undone. This file handles a round
// (the changes of one Apply or Undo) on disks that don't have room for all new files at once. Each step of a round
// replaces the files Before with the files After. The replaced files are kept in the journal's directory (j.dir, from
// --keep-in), so that the round can be undone.
//
// Normally all new files get a temporary name in the log dir before the first step, and each step renames its files
// into place. In a OneByOne round they wait in the journal's directory instead, and are copied to that temporary name
// just before their step.

// planSpace changes r to the safest order for which the disks have room: all new files prepared at once, one by one, or
// one by one after directories have been moved away. If none fits, it returns place.ErrRefused.
func (j *Journal) planSpace(r *round) error {
	// The meter adds up the space on each disk. For an undo as root, it also counts the blocks that are reserved for
	// root (Reserve), because the files that come back may have been in them.
	m := &place.Meter{Space: j.space, Reserve: r.Undo && os.Geteuid() == 0}
	if m.Check(j.uses(m, r)) == nil {
		return nil
	}
	r.OneByOne = true
	err := m.Check(j.uses(m, r))
	// The steps of an undo aren't reordered. All that is left to try is to give up the inode of a .lock file.
	if r.Undo {
		if last := r.Steps[len(r.Steps)-1]; err != nil && j.mayYieldLock(m, last) {
			r.yieldsLock = true
			err = m.Check(j.uses(m, r))
		}
		return err
	}
	// Free space by running the steps that move a directory away first. Try that with the replicas alone, because the
	// other directories should stay as long as possible. One that isn't named like a partition, for example, makes
	// startup fail, and so keeps a broker from starting on the half-repaired log dir and truncating a damaged log.
	for _, goesFirst := range []func(step) bool{step.removesReplica, step.removesDir} {
		if err == nil {
			break
		}
		slices.SortStableFunc(r.Steps, func(a, b step) int { return order.TrueFirst(goesFirst(a), goesFirst(b)) })
		err = m.Check(j.uses(m, r))
	}
	keepsInPlace := func(s step) bool { return len(s.Before) > 0 && j.keptOnSameDisk(m, s) }
	if errors.Is(err, place.ErrRefused) && slices.ContainsFunc(r.Steps, keepsInPlace) {
		return fmt.Errorf("%w; moving the old files away only frees space if --keep-in is on another file system", err)
	}
	return err
}

// mayYieldLock reports whether, on a disk without free inodes, the last step of an undo can use the
// inode of the .lock file that this run created. j.editor, which changes the log dirs, holds that file to keep brokers
// from starting. Releasing it early is safe: after the step, no inode is left for a broker's .lock, and if a broker
// creates its .lock first, the step fails.
func (j *Journal) mayYieldLock(m *place.Meter, last step) bool {
	return len(last.After) > 0 && j.editor.MadeLock(j.logDirs[last.LogDir]) && !j.keptOnSameDisk(m, last)
}

// removesDir reports whether a step removes a whole directory from the top level of a log dir.
func (s step) removesDir() bool {
	return s.location == s.logDirEntry() && s.Before.IsDir() && len(s.After) == 0
}

// removesReplica reports whether a step removes the directory of a partition other than the metadata log.
func (s step) removesReplica() bool {
	partition, ok := logdir.ParsePartitionDir(s.Name)
	return s.removesDir() && ok && !partition.IsMetadata()
}

// keptOnSameDisk reports whether the old files of a step are kept on the disk that they are on
// now, so that replacing them frees no space.
func (j *Journal) keptOnSameDisk(m *place.Meter, s step) bool {
	return m.SameDisk(j.dir, filepath.Dir(j.path(s.location)))
}

// uses returns the space and inodes that the round r takes and frees, in the order in which that happens.
func (j *Journal) uses(m *place.Meter, r *round) (uses []place.Use) {
	// Before the first step, the old files are linked or copied into the journal's directory, and the new ones are
	// prepared. The margin is one block for each file, for the file system's own use.
	for _, c := range j.copiesFor(r) {
		uses = append(uses, m.Takes(c).WithMargin())
	}
	if !r.OneByOne {
		return uses
	}
	freed := make(map[location]bool)
	for i, s := range r.Steps {
		if r.yieldsLock && i == len(r.Steps)-1 {
			// A tree with the single node "." is just the .lock file itself.
			uses = append(uses, m.Frees(j.path(location{s.LogDir, brokerlock.Name}), place.Tree{{Name: "."}}))
		}
		uses = append(uses, m.Takes(j.tempCopy(s)))
		// Old files that are kept on the same disk free nothing, but an undo keeps none. A path that several steps
		// replace counts only once.
		staysLinked := !r.Undo && j.keptOnSameDisk(m, s)
		if !staysLinked && !s.Truncates && !freed[s.location] {
			freed[s.location] = true
			uses = append(uses, m.Frees(j.path(s.location), s.Before))
		}
	}
	return uses
}

// waitingPath returns where in the journal's directory the new files of a step wait for room.
func (j *Journal) waitingPath(round, step int) string {
	return filepath.Join(j.keptDir(round), newName, strconv.Itoa(step))
}

// newFilesWaitInJournal reports whether the new files of a step are yet to be copied to their temporary name in the log
// dir.
func (r *round) newFilesWaitInJournal(step int) bool {
	// r.prepared means that the journal has recorded the first step. If steps 0 and 1 are finished, step 2 has begun,
	// so only the files of steps 3 and later still wait.
	begun := r.prepared && step <= r.finishedSteps
	return r.OneByOne && !begun
}

// lacksNewFiles reports whether a step of the unfinished round, from the index from on, can't be
// taken because its new files, or the kept tail of a truncation, are missing or have changed.
func (j *Journal) lacksNewFiles(from int) bool {
	r := j.unfinishedRound
	for i := from; i < len(r.Steps); i++ {
		s := r.Steps[i]
		if s.Truncates && j.checkTail(r.number, s) != nil {
			return true
		}
		if !r.newFilesWaitInJournal(i) {
			if j.lacksTemp(s) {
				return true
			}
			continue
		}
		waiting, err := place.Scan(j.waitingPath(r.number, i))
		if err != nil || len(waiting) != len(s.newTree()) || waiting.Size() != s.newTree().Size() {
			return true
		}
	}
	return false
}

// copyWaitingFiles copies the new files of step i from the journal's directory to their temporary name.
func (j *Journal) copyWaitingFiles(ctx context.Context, i int, progress func(bytes int64)) error {
	r := j.unfinishedRound
	// A killed run may have left the old files of the previous step, or some new files of this one.
	for _, s := range r.Steps[max(0, i-1) : i+1] {
		if err := j.editor.RemoveAll(j.tempPath(s)); err != nil {
			return err
		}
	}
	// If the previous step has freed space, lock the log dirs that were too full for a .lock file.
	if i > 0 && r.Steps[i-1].removesDir() {
		if err := j.editor.LockRest(); err != nil {
			return err
		}
	}
	c := j.tempCopy(r.Steps[i])
	if len(c.Tree) == 0 { // the step has no new files
		return nil
	}
	if !r.Undo { // an undo needs no waiting copy, because the files that it restores are kept in j.dir already
		c.Sources = linksTo(j.waitingPath(r.number, i), c.Tree)
	}
	if r.yieldsLock && i == len(r.Steps)-1 {
		// Remove the .lock just before the last new file is created, which needs its inode.
		c.BeforeLast = func() error { return j.editor.Unlock(j.logDirs[r.Steps[i].LogDir]) }
	}
	err := j.editor.Make(ctx, c, progress)
	if err == nil && c.BeforeLast != nil {
		err = j.editor.LockRest() // another program may have freed an inode meanwhile
	}
	if err != nil {
		_ = j.editor.RemoveAll(c.Path) // if this fails, the next run removes it
		return err
	}
	return j.readBackTimes(r.Steps[i].tempLocation(), c.Tree)
}
