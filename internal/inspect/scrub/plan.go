package scrub

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
)

// kafsck scrub verifies a part of a broker's segments in each run. This file chooses which ones are due. A
// "log" here is one .log file, and its "record" is what the state file remembers of its last verification.
// A pass is the series of runs that covers all data once.

// log is a log in a listing, with its recorded state.
type log struct {
	digest.Log
	key string // absolute path
	// record is nil if the log was never verified, or if the file has been replaced since.
	record *record
	// grown means that the broker has appended to it since it was read.
	grown bool
}

// partition is a partition directory in a listing.
type partition struct {
	*logdir.Partition
	logs []*log
}

// list lists the logs of the log dirs. Directories being deleted are left out.
func (s *scrub) list(ctx context.Context) error {
	var errs []error
	for _, d := range s.dirs {
		errs = append(errs, d.Unread())
		for _, ref := range d.Partitions {
			if ref.Dir.Marker == logdir.Delete {
				continue
			}
			p, err := ref.Open()
			if err == nil {
				err = p.View(ctx, s.add)
			}
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (s *scrub) add(v *logdir.View) error {
	dir, err := filepath.Abs(v.Path)
	part := &partition{Partition: v.Partition}
	logs := v.Logs()
	for i := range logs {
		l := &log{Log: digest.LogAt(logs, i), key: filepath.Join(dir, logs[i].Name)}
		l.useRecord(s.state.records[l.key])
		part.logs = append(part.logs, l)
	}
	s.partitions = append(s.partitions, part)
	return err
}

// useRecord uses an earlier run's record, as far as it still applies to the file.
func (l *log) useRecord(r *record) {
	switch {
	case r == nil:
	case r.Size == l.Size && r.Modified == l.ModTime.UnixNano(): // the file is unchanged
		l.record = r
	// Active means that the broker was writing to the log then, and Segment.Position is where that run stopped.
	case r.Active && r.Segment != nil && r.Segment.Position < l.Size: // the broker has appended to it
		l.record = r
		l.grown = true
	}
}

// bytesToRead returns how many bytes a verification reads: the whole log, or only the appended part.
func (l *log) bytesToRead(fromStart bool) int64 {
	if l.grown && !fromStart {
		return l.Size - l.record.Segment.Position
	}
	return l.Size
}

// hasErrors reports whether an error was found in the log, and it wasn't replaced since.
func (l *log) hasErrors() bool { return l.record != nil && l.record.Errors > 0 }

// intactSince returns when the log was last known to be intact: when it was verified, or
// else when it was written.
func (l *log) intactSince() int64 {
	if l.record == nil {
		return l.ModTime.UnixMilli()
	}
	return l.record.Verified
}

// overdue reports whether the log was never verified, or not within the last period of length every.
func (l *log) overdue(now time.Time, every time.Duration) bool {
	return l.record == nil || now.UnixMilli()-l.record.Verified >= every.Milliseconds()
}

// due returns the logs to read: first those with unfixed errors, then those with appended data, and then
// those that have gone longest without verification. New logs aren't preferred, because on a broker that
// writes a lot, scrub would otherwise never get to the old data.
func (s *scrub) due() []*log {
	var list []*log
	for _, p := range s.partitions {
		for _, l := range p.logs {
			if l.grown || l.hasErrors() || l.overdue(s.now, s.options.Every) {
				list = append(list, l)
			}
		}
	}
	rank := func(l *log) int {
		switch {
		case l.hasErrors():
			return 0
		case !l.overdue(s.now, s.options.Every): // only listed because it has grown
			return 1
		}
		return 2
	}
	slices.SortStableFunc(list, func(a, b *log) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.intactSince(), b.intactSince()))
	})
	return list
}

// passComplete reports whether all data that existed when the current pass began has been
// verified since.
func (s *scrub) passComplete() bool {
	for _, p := range s.partitions {
		if slices.ContainsFunc(p.logs, func(l *log) bool { return l.intactSince() < s.state.runs.Began }) {
			return false
		}
	}
	return !s.hadReadError
}
