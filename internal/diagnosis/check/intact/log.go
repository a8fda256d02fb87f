package intact

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Log is a file of batches, usually a segment's .log. It can also be "carved": a range of batches that was found
// by searching a file of any kind, such as a disk image.
type Log struct {
	Path           string
	BaseOffset     int64 // from its name
	NextBaseOffset int64 // the base of the next segment; −1 if there is none
	// Named means that the file has the name of a segment. Otherwise BaseOffset is 0.
	Named bool

	entry     *logdir.Entry     // nil if it is carved
	partition *logdir.Partition // nil unless it is known to be a segment of that partition
	index     logcheck.Index    // nil unless it is Named
	fs        *logdir.FS
	// parts are the ranges of files that a carved log consists of. If there are two, they
	// hold one batch.
	parts []Range

	// overlaps are the result of FindOverlaps, in the order of the file.
	overlaps                          []overlap
	hasLookedAhead, hasSoughtOverlaps bool
}

// Range is a range of a file.
type Range struct {
	File        string `json:"file"`
	Position    int64  `json:"position"`
	EndPosition int64  `json:"endPosition"`
}

// Served returns the logs that a broker serves after its next startup. v has the files of a partition at one
// moment, and v.Loaded is that partition with its complete .swap files in the place of the segments that they
// replace.
func Served(v *logdir.View) []*Log { return Logs(v.Logs(), v.Loaded()) }

// Logs returns files as logs, by base offset. If they are segments of dir, its snapshots and
// checkpoints are used to confirm their offsets; otherwise dir is nil.
func Logs(files []logdir.Entry, dir *logdir.Partition) []*Log {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b logdir.Entry) int { return cmp.Compare(a.ParsedName.BaseOffset, b.ParsedName.BaseOffset) })
	logs := make([]*Log, len(files))
	for i := range files {
		e := &files[i]
		logs[i] = &Log{Path: e.Path, NextBaseOffset: -1, Named: namesSegment(e), entry: e, partition: dir, fs: e.FS()}
		if !logs[i].Named {
			continue
		}
		logs[i].BaseOffset = e.ParsedName.BaseOffset
		logs[i].index = logs[i].segment().Index()
		if i > 0 {
			logs[i-1].NextBaseOffset = logs[i].BaseOffset
		}
	}
	if n := len(logs); n > 0 && dir != nil { // the partition may have later segments that aren't among the files
		logs[n-1].NextBaseOffset = dir.NextBaseOffset(logs[n-1].BaseOffset)
	}
	return logs
}

// namesSegment reports whether a file is named like a segment. A negative base offset doesn't
// count, although a broker parses it.
func namesSegment(e *logdir.Entry) bool {
	return e.ParsedName.Kind == logdir.KindLog && e.ParsedName.HasOffset && e.ParsedName.BaseOffset >= 0
}

// Carved returns a log that was found in other files. It is one range of batches, or the two
// pieces of a single batch.
func Carved(fs *logdir.FS, parts []Range) *Log {
	return &Log{Path: parts[0].File, NextBaseOffset: -1, fs: fs, parts: parts}
}

// Entry returns the file in the listing of its directory; nil for a carved log.
func (l *Log) Entry() *logdir.Entry { return l.entry }

// files returns the files that belong to a log which is Named, also if the user gave only the log.
func (l *Log) files() logdir.Segment {
	if l.partition == nil {
		return l.entry.Segment()
	}
	return l.partition.SegmentOf(l.entry)
}

// AllocatedBytes returns about how many bytes of the log are stored on the disk. The holes of a sparse file don't count.
func (l *Log) AllocatedBytes() (n int64) {
	if l.entry != nil {
		return l.entry.AllocatedBytes
	}
	for _, p := range l.parts {
		n += p.EndPosition - p.Position
	}
	return n
}

// endsBefore reports whether the next segment begins at or before an offset.
func (l *Log) endsBefore(offset int64) bool {
	return l.NextBaseOffset >= 0 && l.NextBaseOffset <= offset
}

func (l *Log) open() (*logdir.File, int64, error) {
	if l.entry != nil {
		return l.entry.Open()
	}
	return l.fs.OpenFile(l.Path)
}

// openLogs counts the users of each open log file. The key nil stands for data in memory, which has no file to
// close.
type openLogs map[*logdir.File]int

// release closes a log after its last user.
func (open openLogs) release(f *logdir.File) {
	open[f]--
	if open[f] == 0 && f != nil {
		delete(open, f)
		_ = f.Close()
	}
}
