package scrub

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
)

// This file writes the two outputs of kafsck scrub: Prometheus metrics, and a digest, whose checksums let
// kafsck compare check this broker against others. A "record" here is what the state file remembers about
// the last verification of one .log file.

// forget drops the records of logs that no longer exist in the listed log dirs.
// Those of other log dirs, such as one on a disk that isn't mounted now, are kept.
func (s *scrub) forget() {
	there := map[string]bool{}
	for _, p := range s.partitions {
		for _, l := range p.logs {
			there[l.key] = true
		}
	}
	for _, d := range s.dirs {
		dir, err := filepath.Abs(d.Path)
		if err != nil {
			continue
		}
		maps.DeleteFunc(s.state.records, func(path string, _ *record) bool {
			return strings.HasPrefix(path, dir+string(filepath.Separator)) && !there[path]
		})
	}
}

// publish writes the metrics and the digest.
func (s *scrub) publish(ctx context.Context) error {
	s.saved = time.Now()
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
// doesn't accept timestamps after values. It also completes the summary.
func (s *scrub) metrics() []byte {
	verified := map[string]int64{}
	errors, warnings, total := int64(0), int64(0), int64(0)
	for _, p := range s.partitions {
		for _, l := range p.logs {
			known := int64(0)
			if l.known != nil {
				errors, warnings = errors+l.known.Errors, warnings+l.known.Warnings
				if l.known.Verified > 0 {
					known = min(l.Size, l.known.Size)
					verified[age(s.saved.Sub(time.UnixMilli(l.known.Verified)))] += known
				}
			}
			total += l.Size
			verified["never"] += l.Size - known
		}
	}
	s.summary.OpenErrors, s.summary.BytesTotal, s.summary.BytesNever = errors, total, verified["never"]
	var out bytes.Buffer
	family := func(name, help string) { fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name) }
	family("kafsck_findings", "Open findings in the logs that were verified.")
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

// current returns the digest of a log that has a record, nil if it no longer applies: a
// leader may have truncated the log since, and written other records.
func (l *log) current() *digest.Segment {
	if !l.grown {
		return l.known.Segment
	}
	if l.Next < math.MaxInt64 {
		return nil // closed since: its unread end would look like a gap
	}
	f, size, err := l.Open()
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	if !l.known.Segment.Continues(f, size) {
		return nil
	}
	return l.known.Segment
}

// digest returns the digest of all partitions in use, as far as they were read.
func (s *scrub) digest(ctx context.Context) ([]byte, error) {
	var list []*digest.Partition
	there := map[digest.Name]bool{}
	for _, p := range s.partitions {
		if p.Dir.Marker != logdir.NoMarker {
			continue
		}
		entries, segments := make([]logdir.Entry, len(p.logs)), make([]*digest.Segment, len(p.logs))
		read := int64(0)
		for i, l := range p.logs {
			entries[i] = *l.Entry
			if l.known != nil {
				segments[i], read = l.current(), max(read, l.known.Read)
			}
		}
		d, err := s.join(p.Partition, entries, segments)
		if s.failed(err); err == nil {
			d.ReadAt, there[d.Name] = read, true
			list = append(list, d)
		}
	}
	h := *s.header
	h.Stopped = h.Stopped && s.summary.BytesNever == 0 // else the ends may be those of an earlier run
	for _, d := range s.dirs {
		h.Absent = append(h.Absent, digest.Absent(ctx, s.store, d, there)...)
	}
	var out bytes.Buffer
	err := digest.Write(&out, &h, list)
	return out.Bytes(), err
}

// join reads the small files of a running broker again: leader epochs that are older than
// the batches would look like another history.
func (s *scrub) join(p *logdir.Partition, logs []logdir.Entry, segments []*digest.Segment) (_ *digest.Partition, err error) {
	if p.Running() {
		if p, err = p.Relist(); err != nil {
			return nil, err
		}
	}
	return digest.Join(s.store, p, logs, segments)
}
