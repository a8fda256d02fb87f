package journal

import (
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// Resuming or undoing a repair is only safe if nothing else has written to the log dirs since. So each round, which is
// one list of steps that are applied together, records stamps: hashes of the names, sizes and modification times of the
// files that it leaves alone. This file compares the disk with those stamps, and with the state that each step expects.
// Some steps only change owners or permissions, which stamps don't cover.

// ErrWritten means that the log directories are not as the repair left them. Old or
// prepared files would no longer fit, and could replace new records.
var ErrWritten = errors.New("a broker or another program has written there since the repair")

// stamps maps each entry of a log directory to a hash of its state, to detect later changes.
type stamps map[string]string

// unlistedStamp is the stamp of a tree with a directory that this user may not list. If it was recorded, no later
// state counts as a change.
const unlistedStamp = "unknown"

// stampOf returns a hash of the names, sizes and times of a tree, in any order.
func stampOf(t place.Tree) string {
	var sum uint64
	for _, n := range t {
		if n.Unread {
			return unlistedStamp
		}
		h := fnv.New64a()
		h.Write(fmt.Appendln(nil, n.Size, n.Modified, uint32(n.Mode.Type()), n.Name, n.Target))
		sum += h.Sum64()
	}
	return strconv.FormatUint(sum, 16)
}

// sameFiles compares two states of a tree that a step replaces. The step removes all of that tree, so every file
// counts that somebody may miss.
func sameFiles(a, b place.Tree) bool {
	return stampOf(without(a, logdir.IsIncidental)) == stampOf(without(b, logdir.IsIncidental))
}

// without returns a copy of a tree that lacks the regular files with certain names.
func without(t place.Tree, isIgnored func(name string) bool) place.Tree {
	return slices.DeleteFunc(slices.Clone(t), func(n place.Node) bool {
		return n.Mode.IsRegular() && n.Name != "." && isIgnored(path.Base(n.Name))
	})
}

// leftAloneByBroker reports whether a file says nothing about whether a broker has run, such as an operator's notes.
func leftAloneByBroker(name string) bool { return !logdir.IsWrittenByBroker(name) }

// expected returns what must be at each location of a round once its first taken steps are finished: the result of
// the last of these steps at that location, or else what was there before the round.
func (r *round) expected(taken int) map[location]place.Tree {
	trees := make(map[location]place.Tree)
	for i, s := range r.Steps {
		switch _, seen := trees[s.location]; {
		case s.OnlyOwnersOrModes:
		case i < taken:
			trees[s.location] = s.After
		case !seen:
			trees[s.location] = s.Before
		}
	}
	return trees
}

// stamp returns the stamps of a log directory, without what a round replaces, and without the ignored files.
func (j *Journal) stamp(logDir int, r *round, isIgnored func(name string) bool) (stamps, error) {
	entries, err := os.ReadDir(j.logDirs[logDir])
	if err != nil {
		return nil, err
	}
	replaced := r.expected(0) // only its keys matter: all locations that the round replaces
	all := make(stamps)
	// Leave out what the round replaces, the journal's temporary files, and the log dir's lock file.
	skipped := func(name string) bool {
		_, ok := replaced[location{logDir, name}]
		return ok || isTemp(filepath.Base(name)) || strings.HasPrefix(name, brokerlock.Name)
	}
	for _, e := range entries {
		isIgnoredFile := e.Type().IsRegular() && isIgnored(e.Name())
		if isIgnoredFile || skipped(e.Name()) {
			continue
		}
		path := j.path(location{logDir, e.Name()})
		if real, err := filepath.EvalSymlinks(path); err == nil {
			path = real // a partition that was moved to another disk
		}
		tree, err := place.Scan(path)
		if err != nil {
			return nil, err
		}
		// In a partition directory, the round may replace single entries, which are skipped with all below them.
		tree = slices.DeleteFunc(tree, func(n place.Node) bool {
			child, _, _ := strings.Cut(n.Name, "/")
			return skipped(e.Name() + "/" + child)
		})
		tree = j.withPlannedTimes(location{logDir, e.Name()}, without(tree, isIgnored))
		all[strings.ToValidUTF8(e.Name(), "?")] = stampOf(tree) // the key is stored as JSON
	}
	return all, nil
}

// verify returns ErrWritten unless the disk is as the latest round r left it after the given number of steps. It
// ignores the log directories in which no round has a step.
func (j *Journal) verify(r *round, taken int) error {
	hasSteps := make(map[int]bool) // by log dir
	for _, anyRound := range append(slices.Clone(j.roundsInEffect), r) {
		for _, s := range anyRound.Steps {
			hasSteps[s.LogDir] = true
		}
	}
	// What r leaves alone must still have the recorded stamps, and no entry may be added or removed.
	for _, logDir := range slices.Sorted(maps.Keys(hasSteps)) {
		if err := j.verifyStamps(logDir, r); err != nil {
			return err
		}
	}
	// What r replaces must be in its old or its new state, depending on whether the step was taken.
	expected := r.expected(taken)
	for _, s := range r.Steps {
		if s.OnlyOwnersOrModes {
			continue
		}
		now, err := j.scan(s.location)
		if err != nil {
			return err
		}
		if !sameFiles(now, expected[s.location]) {
			return j.errWritten(s.location)
		}
	}
	return nil
}

// verifyStamps returns ErrWritten if an entry of a log directory differs from its stamp in the round r.
func (j *Journal) verifyStamps(logDir int, r *round) error {
	now, err := j.stamp(logDir, r, leftAloneByBroker)
	if err != nil {
		return err
	}
	// The stamps in the journals of 96e197b0 and earlier builds cover every file. That takes a second scan, which only
	// a mismatch makes necessary.
	var ofAllFiles stamps
	recorded := r.Stamps[logDir]
	for _, name := range slices.AppendSeq(slices.Sorted(maps.Keys(recorded)), maps.Keys(now)) {
		stamp := recorded[name]
		if stamp == now[name] || stamp == unlistedStamp {
			continue
		}
		if ofAllFiles == nil {
			if ofAllFiles, err = j.stamp(logDir, r, func(string) bool { return false }); err != nil {
				return err
			}
		}
		if stamp != ofAllFiles[name] {
			return j.errWritten(location{logDir, name})
		}
	}
	return nil
}

func (j *Journal) errWritten(l location) error {
	return fmt.Errorf("%s has changed: %w", j.path(l), ErrWritten)
}
