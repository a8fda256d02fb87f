package scrub

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/clock"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
)

// This file writes the two outputs: Prometheus metrics and a digest.

// forgetDeletedLogs drops the records of logs that no longer exist in the listed log dirs.
// Those of other log dirs, such as one on a disk that isn't mounted now, are kept.
func (s *scrub) forgetDeletedLogs() {
	present := map[string]bool{}
	for _, p := range s.partitions {
		for _, l := range p.logs {
			present[l.key] = true
		}
	}
	for _, d := range s.dirs {
		dir, err := filepath.Abs(d.Path)
		if err != nil {
			continue
		}
		maps.DeleteFunc(s.state.records, func(path string, _ *record) bool {
			return strings.HasPrefix(path, dir+string(filepath.Separator)) && !present[path]
		})
	}
}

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
	const day = 24 * time.Hour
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
	var indexErrors, warnings, total int64
	for _, p := range s.partitions {
		for _, l := range p.logs {
			verifiedBytes := int64(0)
			if l.record != nil {
				errors += l.record.Errors
				indexErrors += l.record.IndexErrors
				warnings += l.record.Warnings
				if wasReadable := l.record.Verified > 0; wasReadable {
					verifiedBytes = min(l.Size, l.record.Size) // the log may have grown since it was read
					verified[age(s.store.Now().Sub(time.UnixMilli(l.record.Verified)))] += verifiedBytes
				}
			}
			total += l.Size
			verified["never"] += l.Size - verifiedBytes
		}
	}
	s.summary.OpenErrors = errors
	s.summary.OpenIndexErrors = indexErrors
	s.summary.BytesTotal = total
	s.summary.BytesNever = verified["never"]
	var out bytes.Buffer
	family := func(name, help string) { fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name) }
	family("kafsck_findings", "Open findings in the logs and indexes that were verified.")
	fmt.Fprintf(&out, "kafsck_findings{severity=\"error\"} %d\nkafsck_findings{severity=\"warning\"} %d\n", errors, warnings)
	family("kafsck_verified_bytes", "Bytes of logs by the age of their last verification.")
	for _, age := range []string{"1d", "7d", "28d", "older", "never"} {
		fmt.Fprintf(&out, "kafsck_verified_bytes{age=%q} %d\n", age, verified[age])
	}
	family("kafsck_scrub_last_pass_timestamp_seconds", "When all data had been verified, 0 before the first pass ends.")
	fmt.Fprintf(&out, "kafsck_scrub_last_pass_timestamp_seconds %d\n", s.state.runs.Passed/1000)
	family("kafsck_scrub_last_run_timestamp_seconds", "When the last run began.")
	fmt.Fprintf(&out, "kafsck_scrub_last_run_timestamp_seconds %d\n", s.now.Unix())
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
