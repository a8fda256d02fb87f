package salvage

import (
	"io"
	"path/filepath"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// People copy, compress and name only some files of a partition. This file says which of those files a Lookahead searches for
// markers, and whether a marker that they lack can be anywhere else.

// reachesPartitionEnd reports whether there is evidence that no later log follows those of p, which end at an offset. p may be nil.
//
// A copy needs a sign that its newest log was the active one. After a clean shutdown, that is the producer snapshot at the log end
// offset. A roll writes such a snapshot too, but that one has the name of the next segment, and so is copied with it. Without a clean
// shutdown, the index is still preallocated.
func reachesPartitionEnd(p *logdir.Partition, end int64) bool {
	if p == nil || len(p.Segments) == 0 || p.LeaderEpochs == nil { // a broker creates that file before the first record
		return false
	}
	if !situation.Of(p).InCopy() {
		return true
	}
	newest := &p.Segments[len(p.Segments)-1]
	snapshot := logcheck.SnapshotFrom(p, end)
	wasShutDown := snapshot != nil && snapshot.ParsedName.BaseOffset == end
	return newest.Log != nil && (wasShutDown || isPreallocated(newest.Index))
}

// isPreallocated reports whether an offset index, which may be nil, ends in zeros.
func isPreallocated(index *logdir.Entry) bool {
	return logdir.Parse(index, func(r io.ReaderAt, size int64) (bool, error) {
		layout, err := indexfile.NewOffsetReader(r, size, index.ParsedName.BaseOffset).Layout()
		return err == nil && layout.Preallocated(), nil
	}).Value
}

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
