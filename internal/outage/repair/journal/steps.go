package journal

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// A Journal carries out a repair so that it can be undone. This file turns the repair's changes into steps, each of
// which is a single rename. It merges the changes into one goal per path, and compares each goal with what is on disk.
//
// A Change either moves a path away, or gives it new content: the bytes in data, or a copy of the file or
// directory at the path c.from.

// goal is the state that one path should have after all changes.
type goal struct {
	clear bool             // nothing of what is there stays
	file  *Change          // not nil if it is to be a file
	dir   map[string]*goal // not nil if it is to be a directory
}

// at returns the goal of a slash-separated path below g.
func (g *goal) at(name string) *goal {
	for part := range strings.SplitSeq(name, "/") {
		g.makeDir()
		if g.dir[part] == nil {
			g.dir[part] = new(goal)
		}
		g = g.dir[part]
	}
	return g
}

func (g *goal) makeDir() {
	if g.dir == nil {
		g.dir = make(map[string]*goal)
	}
}

// locate returns the location of a path: the index of its log dir, and the path inside that log dir.
func (j *Journal) locate(name string) (location, error) {
	abs, err := filepath.Abs(name)
	if err != nil {
		return location{}, err
	}
	// The log dir is the path itself, its parent, or the parent of its partition directory.
	for dir, depth := abs, 0; depth <= 2; dir, depth = filepath.Dir(dir), depth+1 {
		real, _ := filepath.EvalSymlinks(dir)
		if i := slices.Index(j.logDirs, real); i >= 0 {
			below, _ := place.Below(dir, abs)
			return location{i, filepath.ToSlash(below)}, nil
		}
	}
	return location{}, fmt.Errorf("%s: %w: it is neither in a log dir of this repair nor in one of its partitions", name, place.ErrRefused)
}

// fileSteps returns the renames that make the changes. They are ordered so that a broker that starts between two of
// them loses no more than it would have lost before the first. For that, an index may get an extra step that empties it
// before its log is shortened.
func (j *Journal) fileSteps(changes []Change) (steps []step, err error) {
	// The accessFinder chooses the owners and modes of new files. It caches listings, so each plan needs a new
	// one.
	j.accessFinder = accessFinder{neighbours: make(map[newEntry]string)}
	goals := make([]goal, len(j.logDirs))
	for _, c := range changes {
		if err := j.addGoal(goals, c); err != nil {
			return nil, err
		}
	}
	for i := range goals {
		more, err := j.stepsIn(location{i, "."}, &goals[i])
		if err != nil {
			return nil, err
		}
		steps = append(steps, more...)
	}
	return j.ordered(steps), nil
}

func (j *Journal) addGoal(goals []goal, c Change) error {
	if c.setsAccess() { // a change of owner or mode needs no rename
		return nil
	}
	at, err := j.locate(c.Path)
	if err != nil {
		return err
	}
	if at.Name == "." {
		return fmt.Errorf("%s: %w: a log dir itself is never replaced", c.Path, place.ErrRefused)
	}
	if _, err := os.Lstat(c.Path); c.Op == OpMoveAway && os.IsNotExist(err) {
		return nil
	}
	g := goals[at.LogDir].at(at.Name)
	switch {
	case c.Op == OpMoveAway:
		g.clear = true
	case isDir(c.from):
		g.clear = true
		g.makeDir()
		entries, err := os.ReadDir(c.from)
		for _, e := range entries {
			if err == nil {
				err = j.addGoal(goals, Put(filepath.Join(c.Path, e.Name()), filepath.Join(c.from, e.Name())))
			}
		}
		return err
	default:
		g.file = &c
	}
	return nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// stepsIn returns the steps for the entries of an existing directory. The directory itself stays,
// because one rename can't replace a directory, and a broker must never find a partition missing.
func (j *Journal) stepsIn(dir location, g *goal) (steps []step, err error) {
	if g.clear {
		entries, err := os.ReadDir(j.path(dir))
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			g.at(e.Name()).clear = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(g.dir)) {
		more, err := j.stepsAt(location{dir.LogDir, path.Join(dir.Name, name)}, g.dir[name])
		if err != nil {
			return nil, err
		}
		steps = append(steps, more...)
	}
	return steps, nil
}

// stepsAt returns the steps that reach the goal of one location.
func (j *Journal) stepsAt(at location, g *goal) (_ []step, err error) {
	full := j.path(at)
	if g.dir != nil && isDir(full) {
		return j.stepsIn(at, g)
	}
	if place.IsMountPoint(full) {
		return nil, fmt.Errorf("%s: %w: it is a mount point, and can't be moved; unmount it first", full, place.ErrRefused)
	}
	// Before and After are the trees at this location before and after the rename. A tree lists a file, or a directory
	// and all that is in it, as nodes with names, owners and modes. The first node is the root, named ".". An empty tree
	// means that nothing is there.
	s := step{location: at, sources: make(map[string]place.Source)}
	// If the old log ends in records that a later leader has replaced, the new leader-epoch-checkpoint must be put in
	// place after the segments. Otherwise a follower that starts in between wouldn't truncate those records.
	s.diverged = g.file != nil && g.file.Diverged
	s.recovered = g.file != nil && g.file.Recovered
	if s.Before, err = restorable(full); err != nil {
		return nil, err
	}
	s.Before = j.withPlannedTimes(at, s.Before)
	var kind fs.FileMode
	switch {
	case g.dir != nil:
		kind = fs.ModeDir
	case g.file == nil: // the goal is only to remove what is there
		return []step{s}, nil
	case g.file.Op == OpTruncate && g.file.size < s.Before.Size() && place.CanTruncate(full):
		return []step{s.truncation(g.file.size)}, nil
	}
	top, err := j.accessFinder.accessFor(full, kind)
	if err == nil {
		err = j.addNodes(&s, top, g)
	}
	switch {
	case err != nil:
		return nil, err
	case len(s.Before) == 0: // there is nothing to replace
	case s.Before.IsDir() || s.After.IsDir(): // a file and a directory can't replace each other in one rename
		away := step{location: at, Before: s.Before}
		s.Before = nil
		return []step{away, s}, nil
	case s.Before[0].Mode.IsRegular() && s.Before.Size() == s.After.Size() && sameBytes(full, s.sources["."], s.After.Size()):
		return nil, nil // the file already has this content
	}
	return []step{s}, nil
}

// restorable describes what is at a path, if an undo can bring all of it back.
func restorable(path string) (place.Tree, error) {
	tree, err := place.Scan(path)
	for _, n := range tree {
		switch {
		case n.Unread:
			return nil, fmt.Errorf("%s: %w: this user can't read it, so it can't be kept; run kafsck as root", n.In(path), place.ErrRefused)
		case n.Mode.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0:
			return nil, fmt.Errorf("%q: %w: it is not a regular file; move it away yourself", n.In(path), place.ErrRefused)
		}
	}
	return tree, cmp.Or(err, tree.ReadAttributes(path))
}

// addNodes adds a goal to the new tree of a step. n has its name, owner and mode.
func (j *Journal) addNodes(s *step, n place.Node, g *goal) error {
	if g.dir == nil {
		return j.addFile(s, n, g.file)
	}
	s.After = append(s.After, n)
	for _, name := range slices.Sorted(maps.Keys(g.dir)) {
		inner := n
		if g.dir[name].dir == nil {
			inner = n.FileIn() // a file gets the directory's owner, and its mode without the execute bits
		}
		inner.Name = path.Join(n.Name, name)
		if err := j.addNodes(s, inner, g.dir[name]); err != nil {
			return err
		}
	}
	return nil
}

// addFile adds a file to the new tree of a step, and records where its content comes from. c is nil for a path that is
// only to be removed.
func (j *Journal) addFile(s *step, n place.Node, c *Change) error {
	if c == nil {
		return nil
	}
	source := place.Source{Path: c.from, Data: c.data}
	modified := clock.System()
	n.Size = int64(len(c.data))
	if c.from != "" {
		info, err := os.Stat(c.from)
		if err != nil {
			return err
		}
		// If the records have no timestamps, retention uses the modification time of the log.
		n.Size = info.Size()
		modified = info.ModTime()
		source.Link = j.mayLink(c.from)
	}
	if c.Op == OpTruncate {
		n.Size = c.size
	}
	n.Modified = place.RoundTime(cmp.Or(c.Modified, modified)).UnixNano()
	s.After = append(s.After, n)
	s.sources[n.Name] = source
	return nil
}

// mayLink reports whether a file may be hard-linked into place instead of copied. Two replicas must
// never share a file, so that is only allowed for a staged file, which this run has built in the journal's
// directory. It must have no other links, and is linked only once.
func (j *Journal) mayLink(path string) bool {
	name, staged := place.Below(j.staged(), path)
	info, err := os.Lstat(path)
	if !staged || j.linked[name] || err != nil || !info.Mode().IsRegular() {
		return false
	}
	j.linked[name] = true
	disk := logdir.StatOnDisk(info)
	return disk.Known && disk.Shared == nil
}

// sameBytes reports whether a file can be read, and begins with the bytes of a source.
func sameBytes(path string, source place.Source, size int64) bool {
	same := true
	err := source.Read(func(a io.ReaderAt) error {
		return place.Source{Path: path}.Read(func(b io.ReaderAt) error {
			const chunk = 1 << 16
			x, y := make([]byte, min(size, chunk)), make([]byte, min(size, chunk))
			for position := int64(0); same && position < size; position += chunk {
				want := int(min(chunk, size-position))
				n, _ := a.ReadAt(x[:want], position)
				m, _ := b.ReadAt(y[:want], position)
				same = n == want && bytes.Equal(x[:n], y[:m])
			}
			return nil
		})
	})
	return same && err == nil
}
