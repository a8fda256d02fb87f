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
	// known is its record, nil if there is none or the file was replaced since.
	known *record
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
	part, logs := &partition{Partition: v.Partition}, v.Logs()
	for i := range logs {
		l := &log{Log: digest.LogAt(logs, i), key: filepath.Join(dir, logs[i].Name)}
		l.recall(s.state.records[l.key])
		part.logs = append(part.logs, l)
	}
	s.partitions = append(s.partitions, part)
	return err
}

// recall uses an earlier run's record, as far as it still applies to the file.
func (l *log) recall(r *record) {
	switch {
	case r == nil:
	case r.Size == l.Size && r.Modified == l.ModTime.UnixNano():
		l.known = r
	case r.Active && r.Segment != nil && r.Segment.Position < l.Size:
		l.known, l.grown = r, true
	}
}

// unread returns how many bytes a verification reads.
func (l *log) unread(again bool) int64 {
	if l.grown && !again {
		return l.Size - l.known.Segment.Position
	}
	return l.Size
}

// open reports whether an error was found in the log, and it wasn't replaced since.
func (l *log) open() bool { return l.known != nil && l.known.Errors > 0 }

// since returns when the log was last known to be intact: when it was verified, or
// else when it was written.
func (l *log) since() int64 {
	if l.known == nil {
		return l.ModTime.UnixMilli()
	}
	return l.known.Verified
}

// old reports whether the log was never verified, or not for too long.
func (l *log) old(now time.Time, every time.Duration) bool {
	return l.known == nil || now.UnixMilli()-l.known.Verified >= every.Milliseconds()
}

// due returns the logs to read: first those with open errors, then those with
// appended data, then those that were not verified for longest. New logs wait for
// their turn: a broker that writes a lot would otherwise never get to old data.
func (s *scrub) due() []*log {
	var list []*log
	for _, p := range s.partitions {
		for _, l := range p.logs {
			if l.grown || l.open() || l.old(s.now, s.options.Every) {
				list = append(list, l)
			}
		}
	}
	rank := func(l *log) int {
		switch {
		case l.open():
			return 0
		case !l.old(s.now, s.options.Every):
			return 1
		}
		return 2
	}
	slices.SortStableFunc(list, func(a, b *log) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.since(), b.since()))
	})
	return list
}

// passed reports whether all data that existed when the current pass began has been
// verified since.
func (s *scrub) passed() bool {
	for _, p := range s.partitions {
		if slices.ContainsFunc(p.logs, func(l *log) bool { return l.since() < s.state.runs.Began }) {
			return false
		}
	}
	return !s.unread
}
