package journal

import (
	"os"
	"path"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// A round plans the modification time of each new file, and its stamps rely on that time. But a file system may round
// or ignore it, or refuse to set it. The journal then records the time that the file really has. As long as the file
// keeps that time, it counts as having the planned one.
//
// For example, an undo plans to give an index its old time, 09:00, but an SMB share dates it 14:30. If the undo is
// interrupted, the next run finds 14:30 and reads it as 09:00. If it finds 14:35, another program has written there.

// deviation says that a file has another modification time than planned. Both are in nanoseconds since 1970.
type deviation struct {
	location
	Planned int64 `json:"planned_ns"`
	Actual  int64 `json:"actual_ns"`
}

// of returns the location of a node in the tree at l.
func (l location) of(n place.Node) location { return location{l.LogDir, path.Join(l.Name, n.Name)} }

// addDeviation replaces any earlier deviation of the same file.
func (h *history) addDeviation(d deviation) {
	if h.deviations == nil {
		h.deviations = make(map[location]deviation)
	}
	h.deviations[d.location] = d
}

// plannedTime returns the time that a node of the tree at top counts as having.
func (h *history) plannedTime(top location, n place.Node) int64 {
	if d, ok := h.deviations[top.of(n)]; ok && d.Actual == n.Modified {
		return d.Planned
	}
	return n.Modified
}

// withPlannedTimes returns a copy of a tree that was scanned at top, with the times that its files count as having.
func (h *history) withPlannedTimes(top location, t place.Tree) place.Tree {
	return mapped(t, func(n place.Node) place.Node {
		n.Modified = h.plannedTime(top, n)
		return n
	})
}

// scan describes what is at a location, with planned times.
func (h *history) scan(top location) (place.Tree, error) {
	t, err := place.Scan(h.path(top))
	return h.withPlannedTimes(top, t), err
}

// readBackTimes notes the deviations of a tree that the repair has just put at top. The next record stores them.
func (j *Journal) readBackTimes(top location, planned place.Tree) error {
	for _, want := range planned {
		info, err := os.Lstat(j.path(top.of(want)))
		if err != nil {
			return err
		}
		actual := place.NodeOf(info)
		actual.Name = want.Name
		if j.plannedTime(top, actual) != want.Modified {
			d := deviation{location: top.of(want), Planned: want.Modified, Actual: actual.Modified}
			j.addDeviation(d)
			j.unrecorded = append(j.unrecorded, d)
		}
	}
	return nil
}
