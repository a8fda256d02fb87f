package salvage

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// People copy, compress and name only some files of a partition. This file says which of those files a Lookahead searches for
// markers.

// isCompressedSegment reports whether a view is that of a named file such as 00000000000000000100.log.gz, which has no other log.
func isCompressedSegment(v *logdir.View) bool {
	if len(v.Segments) != 1 {
		return false
	}
	log := v.Segments[0].Log
	return log != nil && log.IsPacked() && hasSegmentName(log)
}

func hasSegmentName(e *logdir.Entry) bool {
	name := &e.ParsedName
	return name.Kind == logdir.KindLog && name.HasOffset && !name.Renamed && name.Suffix == logdir.NoSuffix
}

// namedLogsIn returns the logs of a directory that are among the targets, whether they are compressed or not. It returns nil
// if two of them have the same base offset, because they are then versions from different times.
func namedLogsIn(dir string, targets []*logdir.Target) (logs []logdir.Entry) {
	pathOf := map[int64]string{}
	for _, t := range targets {
		if t.File == nil || !hasSegmentName(t.File) || filepath.Dir(t.File.Path) != dir {
			continue
		}
		base, path := t.File.ParsedName.BaseOffset, filepath.Clean(t.File.Path)
		switch pathOf[base] {
		case "":
			pathOf[base] = path
			logs = append(logs, *t.File)
		case path: // it was named twice
		default:
			return nil
		}
	}
	return logs
}
