package journal

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// The journal records a repair as rounds of steps, and keeps the files that the steps replaced. An
// undo runs a new round for each recorded one, newest first, with the steps reversed and their
// Before and After exchanged. Because those rounds are recorded too, an interrupted undo can be run
// again.
//
// A step replaces one file or directory, its location. Before and After list the files there with their sizes, owners
// and modes. A round is in effect if it has ended, and has finished steps that weren't undone.

// Undo reverts all changes of the journal in dir, including those of a killed run, and returns the
// number of paths that it restored. If a broker has written to a changed log directory since, it
// changes nothing and returns [ErrWritten].
func Undo(ctx context.Context, dir string, o Options) (restored int, err error) {
	h, err := readHistory(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("%s holds no journal of a repair: %w", dir, err)
	}
	if err != nil || h.size == 0 { // an empty journal has nothing to undo
		return 0, err
	}
	j, err := Open(dir, h.logDirs, o)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	return j.undo(ctx)
}

// LogDirs returns the log directories that [Undo] changes, or none if dir has no journal.
func LogDirs(dir string) []string {
	h, _ := readHistory(dir)
	return h.logDirs
}

func (j *Journal) undo(ctx context.Context) (int, error) {
	if j.unfinishedRound != nil { // a killed run has left a round unfinished, so record how far it got
		taken, err := j.countTakenSteps()
		if err == nil {
			err = j.end(taken)
		}
		if err != nil {
			return 0, err
		}
	}
	if last := j.lastInEffect(); last != nil {
		// The log directories must still be as the last round left them.
		if err := j.verify(last, last.finishedSteps); err != nil {
			return 0, err
		}
	}
	var rounds []*round
	for _, r := range slices.Backward(j.roundsInEffect) {
		back, err := j.opposite(r)
		if err != nil {
			return 0, err
		}
		rounds = append(rounds, back)
	}
	restored := make(map[location]bool)
	for _, r := range rounds {
		if err := j.run(ctx, r); err != nil {
			return len(restored), err
		}
		for _, s := range r.Steps {
			restored[s.location] = true
		}
	}
	return len(restored), j.removeLeftovers()
}

// opposite returns the round that reverts r, if all old files are still kept.
func (j *Journal) opposite(r *round) (*round, error) {
	back := &round{Undo: true}
	for _, s := range slices.Backward(r.Steps[:r.finishedSteps]) {
		reverted, err := j.oppositeStep(r.number, s)
		if err != nil {
			return nil, err
		}
		back.Steps = append(back.Steps, reverted)
	}
	return back, nil
}

func (j *Journal) oppositeStep(round int, s step) (step, error) {
	back := step{location: s.location, Before: s.After, After: slices.Clone(s.Before), OnlyOwnersOrModes: s.OnlyOwnersOrModes}
	switch {
	case s.OnlyOwnersOrModes: // no file was kept
		slices.Reverse(back.After) // restore a directory after its content, as its old mode may deny access
		return back, nil
	case s.Truncates:
		back.sources = map[string]place.Source{".": {Path: j.path(s.location), Tail: j.keptTail(round, s).Path}}
		return back, j.checkTail(round, s)
	}
	// The files to put back are hard links to those that the repair has kept. Empty files need no source.
	back.sources = linksTo(j.keptPath(round, s.location), back.After)
	for _, n := range back.After {
		if kept, ok := back.sources[n.Name]; ok {
			if err := checkKept(kept.Path, n.Size); err != nil {
				return back, err
			}
		}
	}
	return back, nil
}
