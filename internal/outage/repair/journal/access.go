package journal

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file decides the owners and modes ("access") of the files that a repair creates or corrects.
//
// A Change is what the caller asks for. Two kinds concern access, and both apply to a path and everything below it: one
// sets the owner and the group (an id of −1 stays as it is), and OpPermit lets the owner read and write. A step is the
// journal's record of a change, with the nodes Before and After it, so that it can be undone.

// accessSteps returns one step for each change of owners or modes that has an effect.
func (j *Journal) accessSteps(changes []Change) (steps []step, err error) {
	planned := make(map[string]place.Node) // by path, after the steps so far
	for _, c := range changes {
		if !c.setsAccess() {
			continue
		}
		at, err := j.locate(c.Path)
		if err != nil {
			return nil, err
		}
		tree, err := place.Scan(j.path(at))
		if err != nil {
			return nil, err
		}
		// The step is located at the parent directory, so the name of each node below gets the changed entry's own
		// name as a prefix.
		s := step{location: location{at.LogDir, path.Dir(at.Name)}, OnlyOwnersOrModes: true}
		for _, n := range tree {
			full := n.In(j.path(at))
			if earlier, ok := planned[full]; ok {
				n.Mode, n.UID, n.GID = earlier.Mode, earlier.UID, earlier.GID
			}
			n = place.Node{Name: path.Join(path.Base(at.Name), n.Name), Mode: n.Mode, UID: n.UID, GID: n.GID}
			if after := c.access(n); !after.SameOwnerAndMode(n) {
				user := os.Geteuid() // 0 for root, and −1 on Windows
				involvesOtherUser := n.UID != user || after.UID != user
				if user > 0 && involvesOtherUser {
					return nil, fmt.Errorf("%s: %w: it belongs to user %d and must belong to user %d afterwards, so only root can repair it; run kafsck as root", full, place.ErrRefused, n.UID, after.UID)
				}
				planned[full] = after
				s.Before = append(s.Before, n)
				s.After = append(s.After, after)
			}
		}
		if len(s.After) > 0 {
			steps = append(steps, s)
		}
	}
	return steps, nil
}

// access returns a node with the owner or mode that the change gives it.
func (c Change) access(n place.Node) place.Node {
	if c.uid >= 0 {
		n.UID = c.uid
	}
	if c.gid >= 0 && mayGiveTo(c.gid) {
		n.GID = c.gid
	}
	if c.Op == OpPermit {
		n.Mode |= ownersBits(n.Mode)
	}
	return n
}

// mayGiveTo reports whether this user may change a file's group to gid. If not, the group can stay as
// it is, because the file's owner has access regardless of the group.
func mayGiveTo(gid int) bool {
	groups, _ := os.Getgroups() // on an error, only the primary group is allowed
	return os.Geteuid() <= 0 || gid == os.Getegid() || slices.Contains(groups, gid)
}

// ownersBits returns the permissions that the owner needs on a file or a directory.
func ownersBits(mode fs.FileMode) fs.FileMode {
	if mode.IsDir() {
		return 0o700
	}
	return 0o600
}

// accessFinder finds the owners and modes for new files. It lists each directory only once, so each
// plan needs a new one.
type accessFinder struct{ neighbours map[newEntry]string } // caches the results of neighbour

// newEntry is a kind of entry in a directory.
type newEntry struct {
	dir  string
	kind fs.FileMode
}

// accessFor returns the owner and mode for a new file or directory. They are copied from the entry
// that it replaces, or else from the nearest entry that the broker wrote.
func (m *accessFinder) accessFor(at string, kind fs.FileMode) (place.Node, error) {
	if info, err := os.Stat(at); err == nil && info.Mode().Type() == kind {
		return place.Describe(at, info)
	}
	entry := newEntry{filepath.Dir(at), kind}
	if m.neighbours[entry] == "" {
		found, err := neighbour(entry.dir, kind)
		if err != nil {
			return place.Node{}, err
		}
		m.neighbours[entry] = found
	}
	path := m.neighbours[entry]
	info, err := os.Stat(path)
	if err != nil {
		return place.Node{}, err
	}
	n, err := place.Describe(path, info)
	// No file was found, so n is the directory. FileIn derives a file's access from it, without the execute bits.
	if n.Mode.Type() != kind {
		n = n.FileIn()
	}
	n.Mode |= ownersBits(kind)
	return n, err
}

// neighbour returns an entry of this kind that the broker wrote in a directory, or else the
// directory itself. It prefers a .log, because the other files may have the wrong owner or mode.
func neighbour(dir string, kind fs.FileMode) (string, error) {
	entries, err := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Type() != kind || !brokerWrote(e) })
	if len(entries) == 0 {
		return dir, err
	}
	log := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return path.Ext(e.Name()) == ".log" })
	return filepath.Join(dir, entries[max(0, log)].Name()), err
}

// brokerWrote reports whether the broker process created an entry. That excludes the files of
// kafka-storage.sh format, which another user may have run.
func brokerWrote(e fs.DirEntry) bool {
	if e.IsDir() {
		name, ok := logdir.ParsePartitionDir(e.Name())
		return ok && name.Marker == logdir.NoMarker // no suffix such as -delete or -stray
	}
	kind := logdir.ParseName(e.Name()).Kind
	return kind != logdir.KindUnknown && kind != logdir.KindMetaProperties && kind != logdir.KindBootstrapCheckpoint &&
		!strings.HasPrefix(e.Name(), brokerlock.Name)
}
