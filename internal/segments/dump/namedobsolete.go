package dump

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A selection of records skips deleted and replaced data in a directory, which would repeat records or bring them back. Patterns
// such as data/orders-* and orders-0/*.log* find that data too, so it is only read if the user has named nothing else of its kind.

// namedInUse says which kinds of targets that a broker still uses are among the paths.
type namedInUse struct{ log, partition bool }

func namedInUseAmong(targets []*logdir.Target) namedInUse {
	isInUse := func(t *logdir.Target) bool { return t.LogDir == nil && !t.FoundBySearch && !isSetAside(t) }
	return namedInUse{
		log: slices.ContainsFunc(targets, func(t *logdir.Target) bool {
			return t.File != nil && t.File.ParsedName.Kind == logdir.KindLog && isInUse(t)
		}),
		partition: slices.ContainsFunc(targets, func(t *logdir.Target) bool { return t.Partition != nil && isInUse(t) }),
	}
}

// supersedes reports whether a selection of records skips a target.
func (n namedInUse) supersedes(t *logdir.Target) bool {
	hasRival := t.File != nil && n.log || t.Partition != nil && n.partition
	return hasRival && !t.FoundBySearch && isSetAside(t)
}

// isSetAside reports whether a file or a partition is deleted or unfinished, or is in a -delete, -future or -stray directory.
func isSetAside(t *logdir.Target) bool {
	if t.File != nil {
		switch t.File.ParsedName.Suffix {
		case logdir.Deleted, logdir.Cleaned:
			return true
		}
	}
	return t.Listing().ParsedName.Marker != logdir.NoMarker
}
