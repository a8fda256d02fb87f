package scrub

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file writes the two outputs: Prometheus metrics and a digest.

// publish writes the metrics and the digest.
func (s *scrub) publish(ctx context.Context) error {
	s.sinceSave = clock.Start()
	if err := s.state.dir.WriteFile(metricsFile, s.metrics(), 0o644); err != nil {
		return err
	}
	data, err := s.digest(ctx)
	if err != nil {
		return err
	}
	return s.state.dir.WriteFile(digestFile, data, 0o644)
}

// age returns the age label of the metric kafsck_verified_bytes.
func age(since time.Duration) string {
	switch {
	case since < day:
		return "1d"
	case since < 7*day:
		return "7d"
	case since < 28*day:
		return "28d"
	}
	return "older"
}

// metrics returns the text for the node exporter's textfile collector, which
// doesn't accept timestamps after values. It also sets the totals in s.summary, so it must run before digest.
func (s *scrub) metrics() []byte {
	verified := map[string]int64{}
	errors := s.lostErrors
	var indexErrors, warnings, total, behind, overdue int64
	for _, l := range s.logs {
		if l.record != nil {
			errors += l.record.Errors
			indexErrors += l.record.IndexErrors
			warnings += l.record.Warnings
			verified[age(s.store.Now().Sub(time.UnixMilli(l.record.Verified)))] += l.verifiedBytes()
		}
		total += l.Size
		unverified := l.Size - l.verifiedBytes()
		verified["never"] += unverified
		if l.isNew && !s.wasShortLived(l) {
			behind += unverified
		}
		if s.now.Sub(time.UnixMilli(s.waitsSince(l))) > s.options.Every {
			overdue += l.Size
		}
	}
	s.summary.OpenErrors = errors
	s.summary.OpenIndexErrors = indexErrors
	s.summary.BytesTotal = total
	s.summary.BytesNever = verified["never"]
	s.summary.BytesBehind = behind
	var incomplete int64
	if s.summary.Outcome == outcome.Failed || s.hasDoubts() {
		incomplete = 1
	}
	var out bytes.Buffer
	family := func(name, kind, help string) {
		fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, kind)
	}
	single := func(name, kind string, value int64, help string) {
		family(name, kind, help)
		fmt.Fprintf(&out, "%s %d\n", name, value)
	}
	family("kafsck_findings", "gauge", "Open findings in the logs and indexes that were verified.")
	fmt.Fprintf(&out, "kafsck_findings{severity=\"error\"} %d\nkafsck_findings{severity=\"warning\"} %d\n", errors, warnings)
	family("kafsck_verified_bytes", "gauge", "Bytes of logs by the age of their last verification.")
	for _, age := range []string{"1d", "7d", "28d", "older", "never"} {
		fmt.Fprintf(&out, "kafsck_verified_bytes{age=%q} %d\n", age, verified[age])
	}
	runs := s.state.runs
	single("kafsck_scrub_behind_bytes", "gauge", behind, "Bytes of new data that the last run did not get to.")
	single("kafsck_scrub_overdue_bytes", "gauge", overdue, "Bytes of logs that have waited for a verification for longer than the period.")
	single("kafsck_scrub_deleted_unverified_bytes_total", "counter", runs.DeletedUnverified, "Bytes that a run had listed, and that were deleted unverified.")
	single("kafsck_scrub_last_pass_timestamp_seconds", "gauge", runs.Passed/1000, "When all data had been verified, 0 before the first complete pass.")
	single("kafsck_scrub_last_run_timestamp_seconds", "gauge", s.now.Unix(), "When the last run began.")
	single("kafsck_scrub_last_run_duration_seconds", "gauge", int64(s.sinceStart.Elapsed().Seconds()), "How long the last run took, or has taken so far.")
	single("kafsck_scrub_last_run_incomplete", "gauge", incomplete, "1 if the last run could not read something, or if records may be missing.")
	return out.Bytes()
}

// validChecksums returns the checksums in a log's record, or nil if they no longer apply, in which case the digest
// lists the segment's offsets as unread. For example, the broker may have truncated the log since, and appended other
// batches.
func (l *log) validChecksums() *digest.Segment {
	if !l.grown { // the broker hasn't appended to it since it was read
		return l.record.Segment
	}
	if !l.isActive() {
		return nil // the segment has been rolled since, so its unread end would look like a gap in the log
	}
	f, size, err := l.Open()
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	if !l.record.Segment.Continues(f, size) { // the last batch that was read is no longer in its place
		return nil
	}
	return l.record.Segment
}

// digest returns the digest of all partitions in use, as far as they were read.
func (s *scrub) digest(ctx context.Context) ([]byte, error) {
	var list []*digest.Partition
	present := map[digest.Name]bool{}
	for _, p := range s.partitions {
		if p.ParsedName.Marker != logdir.NoMarker { // a -delete, -stray or -future directory
			continue
		}
		entries, segments := make([]logdir.Entry, len(p.logs)), make([]*digest.Segment, len(p.logs))
		lastReadMs := int64(0)
		for i, l := range p.logs {
			entries[i] = *l.Entry
			if l.record != nil {
				segments[i] = l.validChecksums()
				lastReadMs = max(lastReadMs, l.record.Read)
			}
		}
		d, err := s.partitionDigest(p.Partition, entries, segments)
		if err != nil {
			s.failed(err) // reports it
			continue
		}
		d.ReadAt = lastReadMs
		present[d.Name] = true
		list = append(list, d)
	}
	h := *s.header
	// kafsck compare relies on the log end offsets in the digest of a stopped broker. If some bytes were never
	// read, these offsets may be too low, so the digest doesn't say that the broker was stopped.
	h.Stopped = h.Stopped && s.summary.BytesNever == 0
	for _, d := range s.dirs {
		h.Absent = append(h.Absent, digest.Absent(ctx, s.store, d, present)...)
	}
	var out bytes.Buffer
	err := digest.Write(&out, &h, list)
	return out.Bytes(), err
}

// partitionDigest combines the checksums of a partition's segments. If the broker is running, it first lists
// the partition again, because an outdated leader-epoch-checkpoint would look like a diverging history.
func (s *scrub) partitionDigest(p *logdir.Partition, logs []logdir.Entry, segments []*digest.Segment) (_ *digest.Partition, err error) {
	if p.Locked() {
		if p, err = p.Relist(); err != nil {
			return nil, err
		}
	}
	return digest.Join(s.store, p, logs, segments)
}
