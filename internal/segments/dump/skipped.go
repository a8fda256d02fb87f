package dump

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A selection of records skips deleted and replaced data in a directory, which would repeat records or bring them back. Patterns
// such as data/orders-* and orders-0/*.log* find that data too, so it is only read if the user has named nothing else of its kind.
// The skipped data may be the only copy of a record, so the dump always names it, and fails if it has had nothing else to read.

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

// skips reports whether a selection of records leaves out an input as a whole.
func (r *run) skips(in store.Input) bool {
	return r.selectsRecords() && in.Marker() != logdir.NoMarker || r.namedInUse.supersedes(in.Target)
}

// skippedData is what a selection of records has left out.
type skippedData struct {
	dirs  []string // -delete, -future and -stray directories
	files []string // logs that a broker doesn't serve, in other directories
	// hasOtherLogs means that the dump has met logs which it didn't skip, even if they can't have the selected offsets.
	hasOtherLogs bool
}

// addInput notes an input that is skipped. The files of a skipped directory only count as that directory.
func (s *skippedData) addInput(in store.Input) {
	switch file := in.Target.File; {
	case file == nil:
		s.dirs = append(s.dirs, in.Path)
	case in.PartitionName().Marker != logdir.NoMarker:
		s.dirs = append(s.dirs, file.Partition().Path)
	case file.ParsedName.Kind.HasBatches():
		s.files = append(s.files, in.Path)
	}
}

// reportSkipped names the skipped data in one line. Directories come first, because one may be a whole deleted topic.
func (r *run) reportSkipped() {
	paths := r.withoutDumped(slices.Concat(slices.Compact(r.skipped.dirs), r.skipped.files))
	if len(paths) == 0 || r.hasOnlyFailed() {
		return
	}
	why := "because a broker doesn't serve deleted or replaced data. To dump such data, name only that as a PATH"
	if r.Committed && r.skipped.files != nil {
		why += ", and leave out --committed"
	}
	if r.skipped.hasOtherLogs {
		r.sink.out.Note("note: left out %s, %s", text.FirstFew(paths), why)
	} else {
		r.reportError(fmt.Errorf("nothing is left to read without %s, %s", text.FirstFew(paths), why))
	}
}

// withoutDumped drops the paths that were skipped in their directory, but dumped because the user has named them too.
func (r *run) withoutDumped(paths []string) []string {
	isDumped := map[string]bool{}
	for i := range r.summaries {
		file := filepath.Clean(r.summaries[i].File)
		isDumped[file], isDumped[filepath.Dir(file)] = true, true
	}
	return slices.DeleteFunc(paths, func(path string) bool { return isDumped[filepath.Clean(path)] })
}
