package store

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// neededOffsets are the only offsets of a partition on which the result of a command depends.
type neededOffsets struct {
	dir  string // the clean path of the partition
	span offsets.Span
}

// Narrow is for a command that only knows afterwards which offsets of a partition or a log its result depends on, and
// that calls it for each of them. It returns the files that may have one of those offsets, and that fail the run because
// they were not read. No other goroutine may use the store meanwhile.
func (s *Store) Narrow(t *logdir.Target, span offsets.Span) (unread []string) {
	needed := neededOffsets{dir: filepath.Clean(t.Path), span: span}
	if t.File != nil {
		needed.dir = logdir.Parent(t.File.Path)
	}
	s.inventory.needed = append(s.inventory.needed, needed)
	coverage := s.audited(func(a *audit) {
		a.needed = []neededOffsets{needed}
		a.target(t)
		a.strays()
	})
	for _, group := range coverage.LeftOut() {
		// A group counts the files that were left out for one reason (their Reading), and names only the first.
		if group.Reading == NotRead || group.Reading == LogAbsent {
			unread = append(unread, group.First)
		}
	}
	return unread
}

// matters reports whether the result depends on a file that may have these offsets. A file that is in no partition
// directory may belong to any partition.
func (a *audit) matters(path string, span offsets.Span) bool {
	overlaps := func(needed offsets.Span) bool {
		isEmpty := needed.First > needed.Last
		return !isEmpty && needed.Overlaps(span)
	}
	if len(a.needed) == 0 {
		return a.scope.Offsets == nil || overlaps(*a.scope.Offsets)
	}
	dir := logdir.Parent(path)
	_, isInPartition := a.inventory.names[dir]
	return slices.ContainsFunc(a.needed, func(needed neededOffsets) bool {
		mayBelong := dir == needed.dir || !isInPartition
		return mayBelong && overlaps(needed.span)
	})
}
