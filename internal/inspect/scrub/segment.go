package scrub

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/sanity"
)

// This file verifies one segment. Package sanity decides what is wrong with it.

// reading is one verification of a segment.
type reading struct {
	*log
	store     *store.Store
	fromStart bool // otherwise only what was appended since the last run is read

	result  *record
	bytes   int64
	listing *logdir.Partition // the one that the result is of
	// damaged means that the log has anything but intact batches in order.
	damaged bool
	// ofLog and ofIndexes are the warnings and errors of a closed segment that was read from its start.
	ofLog, ofIndexes []finding.Finding
}

// verifyLog reads one segment and records the result. An error that it returns ends the run.
func (s *scrub) verifyLog(ctx context.Context, l *log, fromStart bool) error {
	r := &reading{log: l, store: s.store, fromStart: fromStart}
	r.begin()
	target := logdir.TargetOf(l.Partition(), l.Entry)
	err := target.ViewWithIndexes(ctx, func(now logdir.Viewed) error { return r.inView(ctx, now) }, func() {})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if logdir.IsDeletedByBroker(err) || errors.Is(err, checks.ErrOutdated) {
		l.outdated = true
		s.outdatedBytes += s.bytesToRead(l)
		return nil // what has taken its place is due in the next run
	}
	if err != nil { // the disk may be failing; findings reads the file again and reports the details
		r.result.Verified = 0 // the log counts as never verified, so it stays due
		r.result.Segment = nil
		r.damaged = true
		r.bytes = 0
	}
	found, err := r.findings(ctx)
	if err != nil {
		return err
	}
	for i := range found {
		r.result.count(&found[i])
	}
	if err := s.report(found); err != nil {
		return err
	}
	r.result.Read = s.store.Now().UnixMilli() // damaged and growing logs take turns in the order of this time
	l.record = r.result
	l.grown, l.isNew = false, false
	if err := s.state.appendRecord(l.record); err != nil {
		return err
	}
	s.summary.Segments++
	s.summary.Bytes += r.bytes
	return s.options.Verified(&Verified{Type: "scrubbed", File: l.Path, Bytes: r.bytes, Findings: l.record.Errors + l.record.Warnings})
}

// begin sets the result to what is known before the log is read.
func (r *reading) begin() {
	r.result = &record{
		Path: r.key, Size: r.Size, Modified: r.ModTime.UnixNano(), Active: r.isActive(),
		Verified: r.store.Now().UnixMilli(), Segment: &digest.Segment{},
	}
	if !r.isActive() {
		r.result.Next = r.Next
	}
	if !r.fromStart {
		// The start of the log isn't read again, so it keeps the time of its last full verification.
		r.result.Verified = r.record.Verified
		r.result.Segment = r.record.Segment.Clone()
	}
}

// inView reads the segment as of one moment. It is called again if it has found a fault while a running broker was changing
// the partition. The log is then only read again if that change has reached its segment.
func (r *reading) inView(ctx context.Context, now logdir.Viewed) error {
	// The rest of the listing, and so the digest, only fits the log that was listed.
	if _, err := r.Stat(); err != nil {
		return err
	}
	if !r.isActive() && now.Target.File.Size != r.Size {
		return checks.ErrOutdated
	}
	listing := now.View.Loaded()
	segment := listing.SegmentOfNamed(now.Target.File)
	next := listing.NextBaseOffset(r.Base)
	if isRetry := r.listing != nil; isRetry {
		if stampOf(&segment) == r.result.Indexes && next == r.listing.NextBaseOffset(r.Base) {
			return nil
		}
		r.begin()
	}
	r.listing = listing
	checksIndexes := !r.isActive() && next >= 0
	if err := r.read(ctx, &segment, checksIndexes); err != nil || len(r.ofLog)+len(r.ofIndexes) == 0 {
		return err
	}
	return now.View.Confirm()
}

// read adds the checksums of the log to the result.
func (r *reading) read(ctx context.Context, segment *logdir.Segment, checksIndexes bool) error {
	r.ofLog, r.ofIndexes = nil, nil
	f, size, err := segment.Log.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	r.result.Size, r.result.Modified = size, info.ModTime().UnixNano()
	sums := r.result.Segment
	r.bytes = size - sums.Position
	if checksIndexes {
		pass := sums.Begin(ctx, f, size, r.Log)
		err = r.readWithIndexes(ctx, segment, pass)
		r.damaged = pass.End()
	} else {
		r.damaged, err = sums.Read(ctx, f, size, r.Log)
	}
	r.damaged = r.damaged || len(sums.Damaged) > 0
	return err
}

// readWithIndexes checks a closed segment, and gives its batches to the pass on the way.
func (r *reading) readWithIndexes(ctx context.Context, segment *logdir.Segment, pass *digest.Pass) error {
	var unread error
	checked, err := sanity.In(r.store).TapClosedSegment(ctx, r.listing, segment, func(_ string, chunk *recordbatch.Chunk, err error) bool {
		if unread = err; err == nil {
			pass.Add(chunk)
			chunk.Release()
		}
		return true
	})
	if err = cmp.Or(unread, err); err != nil {
		return err
	}
	if checked.LogSize != r.result.Size {
		return checks.ErrOutdated
	}
	r.result.Indexes = stampOf(segment)
	r.ofLog, r.ofIndexes = checked.Damage, checked.Faults()
	return nil
}

// findings returns what is wrong with the segment. It reads a damaged log again, to say what the damage costs.
func (r *reading) findings(ctx context.Context) (found []finding.Finding, err error) {
	found = r.ofLog
	if r.damaged {
		found = nil
		_, err = sanity.In(r.store.OnlyFile(r.Entry)).Check(ctx, sanity.Options{Depth: sanity.Checksums}, func(f *finding.Finding) error {
			found = append(found, *f)
			return nil
		})
	}
	isError := func(f finding.Finding) bool { return f.Severity == finding.Error }
	if sums := r.result.Segment; sums != nil && !slices.ContainsFunc(found, isError) { // otherwise the end of the log is unknown
		found = append(found, assess.In(r.store).MissingBeside(r.listing, r.Entry, assess.LogEnd{Offset: sums.End}, offsets.All)...)
	}
	return append(found, r.ofIndexes...), err
}
