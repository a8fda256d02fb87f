package scrub

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file lists the logs, and finds out how much of each an earlier run has verified.

// log is a log in a listing, with its recorded state.
type log struct {
	digest.Log        // the file as it is now
	key        string // absolute path
	indexes    indexStamp
	// lifeLeft estimates how long the broker will keep it.
	lifeLeft time.Duration
	// record is nil if the log was never verified, or if the file has been replaced since.
	record *record
	// grown means that the broker has appended to it since it was read.
	grown bool
	// isNew tells a new log from one of the backlog. It is false for a verified log.
	isNew bool
	// outdated means that this run tried to read it, but the broker had changed or deleted it since the listing.
	outdated bool
}

// partition is a partition directory in a listing.
type partition struct {
	*logdir.Partition
	logs []*log
}

// list lists the logs of the log dirs. Directories being deleted are left out.
func (s *scrub) list(ctx context.Context) {
	for _, d := range s.dirs {
		dir, err := filepath.Abs(d.Path)
		errs := []error{err, d.Unread()}
		for _, ref := range d.Partitions {
			if ref.ParsedName.Marker != logdir.Delete {
				errs = append(errs, ref.View(ctx, s.add))
			}
		}
		err = errors.Join(errs...)
		s.failed(err)
		s.listed = append(s.listed, dir)
		if err == nil {
			s.listedCompletely = append(s.listedCompletely, dir)
		}
	}
}

func (s *scrub) add(v *logdir.View) error {
	dir, err := filepath.Abs(v.Path)
	part := &partition{Partition: v.Partition}
	logs := v.Logs()
	for i := range logs {
		l := &log{Log: digest.LogAt(logs, i), key: filepath.Join(dir, logs[i].Name), lifeLeft: lifeLeft(&logs[i], &logs[0])}
		l.MayBeCompacted = func() bool { return s.store.Compaction(part.Partition).Possible() }
		l.indexes = stampOf(new(v.Loaded().SegmentOfNamed(l.Entry)))
		l.useRecord(s.state.records[l.key])
		l.isNew = !l.isVerified() && s.countsAsNew(l)
		part.logs = append(part.logs, l)
	}
	s.partitions = append(s.partitions, part)
	s.logs = append(s.logs, part.logs...)
	return err
}

// lifeLeft assumes that a log will be deleted at the age that the oldest log of its partition has now, unless nothing was
// ever deleted there. Unlike retention.ms, which a log dir may not show, that also covers retention by size and tiered storage.
func lifeLeft(log, oldest *logdir.Entry) time.Duration {
	if oldest.ParsedName.BaseOffset == 0 {
		return math.MaxInt64
	}
	return log.ModTime.Sub(oldest.ModTime)
}

// useRecord uses an earlier run's record, as far as it still applies to the file.
func (l *log) useRecord(r *record) {
	switch {
	case r == nil:
	case l.isUnchanged(r.Size, r.Modified):
		l.record = r
	case r.Active && r.Segment != nil && r.Segment.Position < l.Size: // the broker has appended to it
		l.record = r
		l.grown = true
	}
}

func (l *log) isUnchanged(size, modified int64) bool {
	return size == l.Size && modified == l.ModTime.UnixNano()
}

func (l *log) isActive() bool { return l.Next == math.MaxInt64 }

// wasRead reports whether a run has read the log, although maybe not its end or its indexes.
func (l *log) wasRead() bool { return l.record != nil && l.record.Verified > 0 }

func (l *log) isVerified() bool { return l.wasRead() && !l.grown && !l.lacksIndexCheck() }

// lacksIndexCheck reports whether a closed segment was read without its indexes, as while it was active. A closed record
// without Next is from a release that checked no indexes. It stays verified until its turn comes, so that an upgrade keeps the progress.
func (l *log) lacksIndexCheck() bool {
	r := l.record
	return r != nil && !l.isActive() && r.Indexes == 0 && (r.Active || r.Next != 0)
}

// verifiedBytes returns how much of the log counts as verified.
func (l *log) verifiedBytes() int64 {
	if !l.wasRead() || l.lacksIndexCheck() {
		return 0
	}
	return min(l.Size, l.record.Size) // the log may have grown since it was read
}

// hasOtherIndexes reports whether an index was written, added or removed since the indexes were checked.
func (l *log) hasOtherIndexes() bool {
	return l.record != nil && l.record.Indexes != 0 && l.record.Indexes != l.indexes
}

// needsRecheck reports whether the segment has failed the last run that read it, has warnings that a rebuild may have ended,
// or has lost its successor.
func (l *log) needsRecheck() bool {
	r := l.record
	if r == nil {
		return false
	}
	unreadable := r.Segment == nil // the last read produced no checksums
	hasOtherSuccessor := r.Next != 0 && r.Next != l.Next
	return r.Errors+r.Doubts > 0 || unreadable || hasOtherSuccessor || r.Warnings > 0 && l.hasOtherIndexes()
}
