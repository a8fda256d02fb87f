package indexcheck

import (
	"io"
	"iter"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file reads an index for what it shows about the segment's other index, without comparing it with the log.

// TimeEntries yields all slots of a .timeindex.
type TimeEntries = iter.Seq2[indexfile.TimeEntry, error]

// Entries yields the entries that the check has read, and then one of zeros if the file ends in zeros.
func (x *Times) Entries(yield func(indexfile.TimeEntry, error) bool) {
	for _, e := range x.entries {
		entry := indexfile.TimeEntry{Timestamp: e.timestamp, Offset: x.base + int64(e.offset), RelativeOffset: e.offset}
		if !yield(entry, nil) {
			return
		}
	}
	if x.Layout.Preallocated() {
		yield(indexfile.TimeEntry{Offset: x.base}, nil)
	}
}

// TimeEntriesIn returns the slots of a .timeindex that nothing else has read, or nil if there is no such file.
func TimeEntriesIn(file *logdir.Entry, base int64) TimeEntries {
	if file == nil {
		return nil
	}
	return func(yield func(indexfile.TimeEntry, error) bool) {
		f, size, err := file.Open()
		if err != nil {
			yield(indexfile.TimeEntry{}, err)
			return
		}
		defer f.Close()
		indexfile.NewTimeReader(f, size, base).EntriesBetween(0, MostEntries)(yield)
	}
}

// ReadOffsets returns the entries of an .index, or nil if there is no such file or it can't be read.
func ReadOffsets(file *logdir.Entry, base int64) *Offsets {
	return logdir.Parse(file, func(f io.ReaderAt, size int64) (*Offsets, error) {
		r := indexfile.NewOffsetReader(f, size, base)
		r.File = file.Path
		return NewOffsets(r)
	}).Value
}
