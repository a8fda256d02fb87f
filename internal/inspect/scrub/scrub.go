package scrub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/sanity"
)

// Options configure a run.
type Options struct {
	State string // path of the state directory
	// Every is the maximum age of a verification.
	Every time.Duration
	// Bytes and For limit a run; 0 means no limit. Without either, a run reads the
	// share that is due for the time since the last one.
	Bytes int64
	For   time.Duration
	// Verified is called for each segment after it was recorded, Finding for each
	// finding in it.
	Verified func(*Verified) error
	Finding  func(*finding.Finding) error
	// Failed is called for each error; the run continues.
	Failed func(error)
}

// Verified is a log that was read.
type Verified struct {
	Type     string `json:"type"` // scrubbed
	File     string `json:"file"`
	Bytes    int64  `json:"bytes"` // bytes read
	Findings int64  `json:"findings"`
}

// Summary is the last object of a run.
type Summary struct {
	Type     string `json:"type"` // scrub-summary
	Segments int64  `json:"segments"`
	Bytes    int64  `json:"bytes"` // bytes read
	// OpenErrors counts the errors of all logs, including findings of earlier runs.
	OpenErrors int64 `json:"openErrors"`
	// BytesTotal is the size of all logs, BytesNever the size of the logs never read by any run.
	BytesTotal int64 `json:"bytesTotal"`
	BytesNever int64 `json:"bytesNever"`
	Exit       int   `json:"exit"`
}

type scrub struct {
	options    Options
	now        time.Time
	dirs       []*logdir.Dir
	store      *store.Store
	header     *digest.Header
	state      *state
	partitions []*partition
	summary    Summary
	saved      time.Time // time of the last write of the metrics
	unread     bool      // whether something could not be read
}

// savePeriod is the maximum age of the metrics during a run.
const savePeriod = time.Minute

// Run verifies a part of the log dirs of one broker. If ctx ends, the results until
// then are kept.
func Run(ctx context.Context, from *store.Store, o Options) (_ *Summary, err error) {
	s := &scrub{store: from, unread: len(from.Failed()) > 0, options: o, now: time.Now(), saved: time.Now(), summary: Summary{Type: "scrub-summary"}}
	if err := s.open(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.state.dir.Close()) }()
	listed := s.list(ctx)
	s.failed(listed)
	runs := s.state.runs
	if runs.Began == 0 {
		runs.Began = s.now.UnixMilli()
	}
	err = s.verify(ctx)
	if s.passed() {
		runs.Passed = time.Now().UnixMilli()
		runs.Began = runs.Passed
	}
	runs.Last = s.now.UnixMilli()
	if listed == nil {
		s.forget()
	}
	return &s.summary, errors.Join(err, s.publish(context.WithoutCancel(ctx)), s.state.save())
}

// open opens the log dirs and the state directory. A log dir on a failed disk
// doesn't keep the others from being verified.
func (s *scrub) open() (err error) {
	var sources []string
	for _, t := range s.store.Targets() {
		if t.Dir == nil {
			err = errors.Join(err, fmt.Errorf("%s: isn't a log dir: scrub needs whole log dirs", t.Path))
			continue
		}
		s.dirs, sources = append(s.dirs, t.Dir), append(sources, s.store.FS().Actual(t.Path))
		s.failed(s.store.DirEvidence(t.Dir).Unread())
	}
	if len(s.dirs) == 0 {
		return cmp.Or(err, errors.New("there is no log dir to scrub"))
	}
	_, unread := s.store.Clusters()
	s.failed(errors.Join(err, unread))
	if s.header, err = digest.HeaderOf(s.dirs...); err == nil {
		err = s.sameBrokerAsBefore()
	}
	if err != nil {
		return fmt.Errorf("%w: each broker needs its own state directory", err)
	}
	var damaged int
	if s.state, damaged, err = openState(s.options.State, sources); damaged > 0 {
		s.failed(fmt.Errorf("%s: %d records are damaged, so the logs that they describe will be verified again", filepath.Join(s.options.State, stateFile), damaged))
	}
	return err
}

// sameBrokerAsBefore compares the ids with those in the last digest, if that is readable.
func (s *scrub) sameBrokerAsBefore() error {
	path := DigestPath(s.options.State)
	if old, err := digest.Open(s.store.FS(), path); err == nil {
		old.Dirs = []string{path}
		return errors.Join(s.header.SameBroker(&old.Header), old.Close())
	}
	return nil
}

// DigestPath returns the path of the digest in a state directory.
func DigestPath(state string) string { return filepath.Join(state, digestFile) }

// failed reports what could not be read.
func (s *scrub) failed(err error) {
	if err != nil {
		s.unread = true
		s.options.Failed(err)
	}
}

// verify reads the logs that are due, up to the limits of the run. Without limits
// from the user, that is the share of all data that is due since the last run. Open
// errors and appended data don't count towards it: otherwise, a failing disk could
// keep the rest from being verified.
func (s *scrub) verify(ctx context.Context) error {
	o := &s.options
	limited := o.Bytes > 0 || o.For > 0
	share, read := s.share(), int64(0)
	for _, l := range s.due() {
		old := l.old(s.now, o.Every)
		bytes := l.unread(old || l.open())
		switch {
		case limited && s.summary.Segments > 0 && (o.Bytes > 0 && read+bytes > o.Bytes || o.For > 0 && time.Since(s.now) >= o.For),
			!limited && read >= share:
			return nil
		case limited || old && !l.open():
			read += bytes
		}
		if err := s.log(ctx, l, old || l.open()); err != nil {
			return err
		}
		if time.Since(s.saved) > savePeriod {
			if err := s.publish(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// share returns how many bytes are due for the time since the last run. The first
// run reads a day's share.
func (s *scrub) share() int64 {
	total := int64(0)
	for _, p := range s.partitions {
		for _, l := range p.logs {
			total += l.Size
		}
	}
	since := 24 * time.Hour
	if last := s.state.runs.Last; last > 0 {
		since = s.now.Sub(time.UnixMilli(last))
	}
	return max(1, int64(float64(total)*float64(since)/float64(s.options.Every)))
}

// log reads one log and records its new state. again means from the beginning. An
// error ends the run.
func (s *scrub) log(ctx context.Context, l *log, again bool) error {
	r := &record{Path: l.key, Size: l.Size, Modified: l.ModTime.UnixNano(), Verified: time.Now().UnixMilli(), Active: l.Next == math.MaxInt64, Segment: &digest.Segment{}}
	if !again {
		r.Verified = l.known.Verified
		r.Segment = l.known.Segment.Clone()
	}
	from := r.Segment.Position
	damaged, err := s.read(ctx, l, r)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if _, gone := errors.AsType[*logdir.GoneError](err); gone {
		return nil
	}
	r.Read = time.Now().UnixMilli()
	read := r.Size - from
	if err != nil { // for a failing disk, the check of the file reports the details
		r.Verified, r.Segment, damaged, read = 0, nil, true, 0
	}
	if damaged {
		if err := s.find(ctx, l, r); err != nil {
			return err
		}
	}
	l.known, l.grown = r, false
	if err := s.state.note(r); err != nil {
		return err
	}
	v := Verified{Type: "scrubbed", File: l.Path, Bytes: read, Findings: r.Errors + r.Warnings}
	s.summary.Segments++
	s.summary.Bytes += v.Bytes
	return s.options.Verified(&v)
}

// read reads the log. damaged reports whether the file must be checked in detail.
func (s *scrub) read(ctx context.Context, l *log, r *record) (damaged bool, err error) {
	f, size, err := l.Open()
	if err != nil {
		return false, l.FS().Listed(l.Path, err)
	}
	info, err := f.Stat()
	if err == nil {
		r.Size, r.Modified = size, info.ModTime().UnixNano()
		damaged, err = r.Segment.Read(ctx, f, size, l.Log)
	}
	return damaged || len(r.Segment.Damaged) > 0, errors.Join(err, f.Close())
}

// find checks the file in detail and reports the findings.
func (s *scrub) find(ctx context.Context, l *log, r *record) error {
	_, err := sanity.CheckFile(ctx, *l.Entry, sanity.Options{Depth: sanity.Checksums}, func(f *finding.Finding) error {
		switch f.Severity {
		case finding.Error:
			r.Errors++
		case finding.Warning:
			r.Warnings++
		}
		return s.options.Finding(f)
	})
	return err
}
