package salvage

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file describes the replicas of a Job. Each is a partition directory, some .log files that the user has named one
// by one ("single files"), or batches that --carve has found in a disk image.

// Replica is one copy of a partition.
type Replica struct {
	Path string
	// partition is the listing of its directory; nil for single files.
	partition *logdir.Partition
	files     []logdir.Entry // single files
	swaps     []logdir.Entry // the .log.swap files whose old segments are already deleted
	carved    []*intact.Log  // found by Carve
	// partOfPrevious means that this entry belongs to the same replica as the entry before it in
	// Job.Replicas. It has that replica's .swap files, or more batches that --carve found on its disk.
	partOfPrevious bool
	filter         *logdir.Filter // selects the segments to read; nil selects all of them, and the swaps too

	compaction store.Compaction // whether the log may have been compacted; zero for single files
}

// withOpenFiles calls read with the files of all replicas held open, so that it sees one consistent state
// even if brokers keep using the directories.
func (j *Job) withOpenFiles(ctx context.Context, read func(held *Job) error) error {
	held := *j
	held.Replicas = nil
	// Each replica's files are only open during its View callback, so the callbacks are nested by recursion.
	var hold func(rest []Replica) error
	hold = func(rest []Replica) error {
		if len(rest) == 0 {
			if !slices.ContainsFunc(held.Replicas, func(r Replica) bool { return len(r.logs()) > 0 }) {
				return outcome.Incomplete.Mark(held.Replicas[0].noSegments())
			}
			if err := held.alignReplicas(ctx); err != nil {
				return err
			}
			return read(&held)
		}
		r := rest[0]
		switch {
		case r.partition != nil:
		case len(r.files) == 0: // it was carved
			held.Replicas = append(held.Replicas, r)
			return hold(rest[1:])
		default:
			return logdir.ViewFiles(ctx, r.files, logdir.OwnSegments, func(_ *logdir.View, now []logdir.Entry) error {
				r.files = now
				held.Replicas = append(held.Replicas, r)
				return hold(rest[1:])
			})
		}
		return r.partition.View(ctx, func(v *logdir.View) error {
			r.partition = v.Partition
			r.swaps = r.swapped()
			held.Replicas = append(held.Replicas, r)
			// The .log.swap files are read as a further entry for the same replica.
			if r.swaps != nil && r.filter == nil {
				held.Replicas = append(held.Replicas, Replica{Path: r.swaps[len(r.swaps)-1].Path, files: r.swaps, partOfPrevious: true})
			}
			return hold(rest[1:])
		})
	}
	return hold(j.Replicas)
}

// noSegments returns the error for a replica without logs. If it has .log.deleted files, the error suggests
// salvaging those.
func (r *Replica) noSegments() error {
	deletedSegment := func(e logdir.Entry) bool {
		return e.ParsedName.Kind == logdir.KindLog && e.ParsedName.Suffix == logdir.Deleted
	}
	if r.partition != nil && slices.ContainsFunc(r.partition.Leftovers, deletedSegment) {
		return fmt.Errorf("%s: has no segments in use, only deleted ones; to salvage those, give the *.log.deleted files instead", r.Path)
	}
	return fmt.Errorf("%s: has no segments", r.Path)
}

// swapped returns the .log.swap files that are the only copy of their records. Compaction or a split leaves
// such a file if it was interrupted after deleting the old segments. A .log.swap isn't needed while the old
// segment with the same base offset exists.
func (r *Replica) swapped() (logs []logdir.Entry) {
	for _, e := range r.partition.Swapped() {
		replaced := func(s logdir.Segment) bool { return s.BaseOffset == e.ParsedName.BaseOffset && s.Log != nil }
		if !slices.ContainsFunc(r.partition.Segments, replaced) {
			logs = append(logs, e)
		}
	}
	return logs
}

// listing returns the directory in which the logs are, or nil.
func (r *Replica) listing() *logdir.Partition {
	if r.partition == nil && len(r.files) > 0 {
		return r.files[0].Partition()
	}
	return r.partition
}

// segments returns the chosen segments of a directory.
func (r *Replica) segments() []logdir.Segment {
	switch {
	case r.partition == nil:
		return nil
	case r.filter != nil:
		return r.filter.Segments(r.partition.Segments)
	}
	return r.partition.Segments
}

// logs returns the files of a replica that contain batches, by offset.
func (r *Replica) logs() []*intact.Log {
	if r.carved != nil {
		return r.carved
	}
	return intact.Logs(slices.Concat(r.files, logdir.Logs(r.segments())), r.partition)
}

// bases returns the base offsets of a replica's segments, rising. It includes
// segments that have only an index left.
func (r *Replica) bases() (bases []int64) {
	for _, s := range r.segments() {
		if s.BaseOffset >= 0 {
			bases = append(bases, s.BaseOffset)
		}
	}
	if r.partition == nil {
		for _, log := range r.logs() {
			if log.Named { // its file name has a base offset
				bases = append(bases, log.BaseOffset)
			}
		}
	}
	return bases
}

// alignReplicas prepares j.aligned, the input of the merge, from the open replicas.
func (j *Job) alignReplicas(ctx context.Context) error {
	j.earlier = j.findEarlier()
	j.unchosen = j.findUnchosen()
	j.aligned = &align.Partition{Policy: j.Policy, LogStart: j.LogStart, DeleteRetentionMs: j.config.DeleteRetentionMs.Value}
	for i := range j.Replicas {
		r := &j.Replicas[i]
		j.aligned.Replicas = append(j.aligned.Replicas, align.Replica{
			Path: r.Path, Logs: r.logs(), Listing: r.partition, Compaction: r.compaction, Swaps: r.swaps, Further: r.partOfPrevious,
		})
	}
	// Find the partition's leader epoch history, and where each replica diverges from it.
	return j.aligned.Trace(ctx)
}
