package journal

import (
	"fmt"
	"os"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// A truncation is the only step that changes the content of a file in place. Only the bytes that it removes, the tail,
// are kept. Its undo is an ordinary step, whose new file consists of the truncated one and the tail.

// tailSuffix keeps a tail from being taken for the whole old file.
const tailSuffix = ".tail"

// truncation returns the step that shortens the file of s in place.
func (s step) truncation(size int64) step {
	s.Truncates = true
	s.After = slices.Clone(s.Before)
	s.After[0].Size = size
	return s
}

// newTree returns what must be made under the temporary name before a step is taken.
func (s step) newTree() place.Tree {
	if s.Truncates {
		return nil
	}
	return s.After
}

// version returns the lowest version of the format that has all steps of a round.
func (r *round) version() int {
	if slices.ContainsFunc(r.Steps, func(s step) bool { return s.Truncates }) {
		return Version
	}
	return firstVersion
}

// keptTail returns the copy in which a round keeps the tail of a truncation.
func (j *Journal) keptTail(round int, s step) place.Copy {
	return place.Copy{
		Path:    j.keptPath(round, s.location) + tailSuffix,
		Tree:    place.Tree{{Name: ".", Size: s.Before.Size() - s.After.Size()}},
		Sources: map[string]place.Source{".": {Path: j.path(s.location), Position: s.After.Size()}},
		Private: true,
	}
}

// checkTail returns an error unless the tail of a truncation is still kept.
func (j *Journal) checkTail(round int, s step) error {
	tail := j.keptTail(round, s)
	return checkKept(tail.Path, tail.Tree.Size())
}

// checkKept returns an error unless a kept file still has its size.
func checkKept(path string, size int64) error {
	if info, err := os.Lstat(path); err != nil || info.Size() != size {
		return fmt.Errorf("%s: %w: this kept file is missing or was changed", path, place.ErrRefused)
	}
	return nil
}

// resolveTruncation is countTakenSteps for a round whose last recorded step is a truncation. now is what the step's
// location has. A crash can leave that step half done (see place.Editor.Truncate), and it is then completed.
func (j *Journal) resolveTruncation(r *round, now place.Tree) (taken int, err error) {
	taken = r.finishedSteps
	s := r.Steps[taken]
	if err := j.checkTail(r.number, s); err != nil {
		return 0, err
	}
	tail := j.keptTail(r.number, s)
	switch {
	case now.Size() == s.After.Size(): // it may still lack its modification time
		found := *r
		found.Steps = slices.Clone(r.Steps)
		found.Steps[taken].After = now
		err = j.verify(&found, taken+1)
	case sameBytes(tail.Path, tail.Sources["."], tail.Tree.Size()): // it hasn't begun
		return taken, j.verify(r, taken)
	default: // the file system may have zeroed a part of the tail already
		err = j.verify(r, taken)
	}
	if err != nil {
		return 0, err
	}
	return taken + 1, j.take(s)
}
