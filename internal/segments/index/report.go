package index

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// This file produces the results of kafsck index.

// Report is an index file, with the result of checking each entry against the log.
type Report struct {
	Path string
	File *logdir.Entry // nil if the index is missing
	Kind indexfile.Kind
	// Named means that the user has named this file or its log, and not a directory.
	Named bool
	// Checker has the result for each entry. It is nil if the file is missing or can't be read, and Findings then says why, unless
	// the file was deleted meanwhile.
	Checker indexcheck.Checker
	Log     *logdir.Entry // nil if there is no log next to it
	LogSize int64
	Layout  indexfile.Layout // includes the number of entries
	// Count says how many entries are right, wrong or stale. Stale ones are left over from before a truncation.
	Count   indexcheck.Count
	Spacing indexcheck.Spacing // the values of index.interval.bytes that fit an .index
	// ConfiguredInterval is the partition's index.interval.bytes. It is only Known if no unread setting can override it.
	ConfiguredInterval store.Setting[int64]
	// Distances has statistics of the distances between entries. Entries sets it, unless some entries are wrong.
	Distances indexfile.Distances
	// MaxIndexSize is the partition's segment.index.bytes. Full means that the index has reached it, which made the
	// broker roll the segment.
	MaxIndexSize store.Setting[int64]
	Full         bool
	// Findings are about the file. The report of a segment's last index also has the findings
	// about the segment: damage in its log, and lost records.
	Findings []finding.Finding
}

// ConfigureReports sets the options that the store for Reports needs. Without them, no checksum is verified.
func ConfigureReports(o *store.Options) {
	o.Checksums = true
	o.Scope = store.Scope{Indexes: store.IndexesListed}
}

// Reports checks the chosen indexes. An error doesn't end the sequence.
func Reports(ctx context.Context, s *store.Store) iter.Seq2[*Report, error] {
	return ReportsIn(ctx, s, s.Targets())
}

// ReportsIn is Reports for a caller that already holds the view of one of the store's targets.
func ReportsIn(ctx context.Context, s *store.Store, targets []*logdir.Target) iter.Seq2[*Report, error] {
	return func(yield func(*Report, error) bool) {
		indexes := 0
		complete := true // no error was reported
		for chosen, err := range s.WalkOver(ctx, targets, logdir.WholePartition) {
			t, v, segments := chosen.Target, chosen.View, chosen.Segments
			if err == nil {
				segments, err = requestedSegments(s, t, segments)
			}
			if err != nil {
				complete = false
				if !yield(nil, err) {
					return
				}
				continue
			}
			settings := settingsOf(s, v.Partition)
			for i := range segments {
				segment := &segments[i]
				files := segment.Indexes()
				if len(files) == 0 && segment.Log == nil {
					continue
				}
				indexes += len(files)
				// CheckWholeSegment also reports missing indexes. If the user named one index, the others were left out
				// on purpose.
				check := sanity.In(s).CheckWholeSegment
				if namedAnIndex := t.File != nil && t.File.ParsedName.Kind.IsIndex(); namedAnIndex {
					check = sanity.In(s).CheckSegment
				}
				x, err := check(ctx, v.Partition, segment, s.Workers())
				// The check doesn't look for lost records if the user named an index. Look for them here if it
				// points outside the log, because the log may be at fault, and rebuilding the index would be the wrong
				// advice.
				if err == nil && t.File != nil && suggestsLongerLog(x) {
					x.Lost = assess.In(s).MissingIn(v.Partition, v.Partition.OffsetsOf(segment.BaseOffset)).Proved()
				}
				if err != nil || !yieldReports(t, v, segment, x, settings, yield) {
					return
				}
				if t.File == nil { // another named index may need the same log
					v.Release(segment.Log)
				}
			}
		}
		sawAllSegments := complete && !s.Filter().ChoosesSegments() && ctx.Err() == nil
		if indexes == 0 && sawAllSegments && len(s.Targets()) > 0 {
			yield(nil, fmt.Errorf("%s: contains no index file", strings.Join(s.GivenPaths(), ", ")))
		}
	}
}

// suggestsLongerLog reports whether a log looks intact, but an index has entries outside of it.
func suggestsLongerLog(x *checks.Indexes) bool {
	return x.Log != nil && len(x.Damage) == 0 && slices.ContainsFunc(x.Findings, finding.SuggestsLongerLog)
}

// requestedSegments returns the segments whose indexes the user has asked for with a target. If the target is a file,
// segments has just that file's segment. If that file is an index, the result omits the other indexes.
func requestedSegments(s *store.Store, t *logdir.Target, segments []logdir.Segment) ([]logdir.Segment, error) {
	switch {
	case t.FoundBySearch && !hasIndex(segments):
		// The user didn't name this target; kafsck found it below a PATH. That its logs weren't
		// checked is reported at the end of the run.
		return nil, nil
	case t.Partition != nil && len(segments) == 0 && len(t.Partition.Segments) > 0: // the selection excludes them all
		return nil, nil
	case t.Partition != nil && !hasIndex(segments):
		return nil, fmt.Errorf("%s: contains no index file", t.Path)
	case t.File == nil:
		return segments, nil
	case t.File.ParsedName.Kind == logdir.KindLog && !hasIndex(segments):
		return nil, fmt.Errorf("%s: this segment has no index file", t.Path)
	case t.File.ParsedName.Kind == logdir.KindLog:
		return segments, nil
	case s.IsNamed(segments[0].Log): // the .log was named too, as by a shell pattern, and already lists this index
		return nil, nil
	case t.File.ParsedName.Kind.IsIndex():
		return []logdir.Segment{segments[0].Only(t.File.ParsedName.Kind)}, nil
	}
	return nil, fmt.Errorf("%s: not an .index, .timeindex or .txnindex; pass one of those, a .log, or a partition directory", t.Path)
}

// indexSettings are the settings with which a broker writes the indexes of a partition.
type indexSettings struct{ maxIndexSize, interval store.Setting[int64] }

func settingsOf(s *store.Store, p *logdir.Partition) indexSettings {
	config := s.Config(p)
	_, isGuess := s.ConfiguredInterval(p)
	config.IndexInterval.Known = !isGuess
	return indexSettings{config.MaxIndexSize, config.IndexInterval}
}

// yieldReports yields a report for each index of a checked segment, and returns whether to continue.
func yieldReports(t *logdir.Target, v *logdir.View, segment *logdir.Segment, x *checks.Indexes, settings indexSettings, yield func(*Report, error) bool) bool {
	reports := reportsOf(segment, x)
	for i, r := range reports {
		r.Named = t.File != nil && !t.FoundBySearch
		r.MaxIndexSize, r.ConfiguredInterval = settings.maxIndexSize, settings.interval
		r.Full = r.causedRoll(v.Partition)
		if i == len(reports)-1 {
			r.Findings = slices.Concat(r.Findings, x.Damage, x.Lost)
		}
		if !yield(r, nil) {
			return false
		}
	}
	return true
}

// reportsOf returns a report for each index that a segment has or lacks, in the order of their names.
func reportsOf(segment *logdir.Segment, x *checks.Indexes) (reports []*Report) {
	for _, file := range segment.Indexes() {
		reports = append(reports, newReport(file, x))
	}
	for _, f := range x.Faults() {
		i := slices.IndexFunc(reports, func(r *Report) bool { return r.Path == f.File })
		switch {
		case i < 0:
			reports = append(reports, &Report{Path: f.File, Findings: []finding.Finding{f}})
		case reports[i].IsMissing():
			reports[i].Findings = append(reports[i].Findings, f)
		}
	}
	slices.SortStableFunc(reports, func(a, b *Report) int { return strings.Compare(a.Path, b.Path) })
	return reports
}

// IsMissing reports whether the index doesn't exist, although its segment needs it.
func (r *Report) IsMissing() bool { return r.File == nil }

// IsHealthy reports whether the whole index was compared with its log, and has neither a warning nor an error.
func (r *Report) IsHealthy() bool {
	wasCompared := r.Checker != nil && r.Log != nil && r.Count.Unchecked == 0
	return wasCompared && !r.HasGarbage() && !slices.ContainsFunc(r.Findings, func(f finding.Finding) bool {
		return f.File == r.Path && f.Severity > finding.Info
	})
}

// CoversSeveralPartitions reports whether the user has named a log dir, or more than one partition.
func CoversSeveralPartitions(s *store.Store) bool {
	partitions := 0
	for _, t := range s.Targets() {
		if t.LogDir != nil {
			return true
		}
		if t.Partition != nil {
			partitions++
		}
	}
	return partitions > 1
}

func newReport(file *logdir.Entry, x *checks.Indexes) *Report {
	r := &Report{Path: file.Path, File: file, Log: x.Log, LogSize: x.LogSize, Spacing: indexcheck.NoSpacing}
	for _, f := range x.Findings {
		// Findings of severity info are only shown if they are about the entries.
		aboutOneEntry := f.Slot >= 0 && f.Detail.EntryOffset != nil
		aboutEntries := aboutOneEntry || f.Code == finding.IndexSparse
		if f.File == file.Path && (f.Severity > finding.Info || aboutEntries) {
			r.Findings = append(r.Findings, f)
		}
	}
	r.Kind, _ = indexcheck.KindOf(file.ParsedName.Kind)
	switch {
	case r.Kind == indexfile.Offset && x.Offsets != nil:
		r.Checker, r.Layout = x.Offsets, x.Offsets.Layout
		r.Spacing.Low, r.Spacing.High = x.Offsets.Interval()
	case r.Kind == indexfile.Time && x.Times != nil:
		r.Checker, r.Layout = x.Times, x.Times.Layout
	case r.Kind == indexfile.Txn && x.Txns != nil:
		r.Checker, r.Layout = x.Txns, x.Txns.Layout
	default:
		return r
	}
	r.Count = r.Checker.Count()
	return r
}

// Interval returns an index.interval.bytes with which the index could have been written. That is the configured one
// if it fits.
func (r *Report) Interval() (int64, bool) {
	if r.HasGarbage() {
		return 0, false
	}
	return r.Spacing.Suggest(r.ConfiguredInterval.Value)
}

// HasGarbage reports whether entries are wrong. Statistics about them would mean nothing.
func (r *Report) HasGarbage() bool { return r.Count.Wrong > 0 }

// Visitor gets each entry with the one that follows it, nil for the last.
type Visitor struct {
	Offset func(slot int, e indexfile.OffsetEntry, next *indexfile.OffsetEntry)
	Time   func(slot int, e indexfile.TimeEntry, next *indexfile.TimeEntry)
	Txn    func(slot int, e indexfile.TxnEntry, next *indexfile.TxnEntry)
}

// Entries reads the entries in order.
func (r *Report) Entries(v Visitor) error {
	f, size, err := r.File.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	base, n := r.File.ParsedName.BaseOffset, r.Layout.Entries
	switch r.Kind {
	case indexfile.Offset:
		x := indexfile.NewOffsetReader(f, size, base)
		if err = eachEntry(&x.Reader, n, v.Offset); err == nil && !r.HasGarbage() {
			r.Distances, err = x.Distances(n - r.Count.Stale)
		}
	case indexfile.Time:
		x := indexfile.NewTimeReader(f, size, base)
		if err = eachEntry(&x.Reader, n, v.Time); err == nil && !r.HasGarbage() {
			r.Distances, err = x.Distances(n - r.Count.Stale)
		}
	default:
		err = eachEntry(&indexfile.NewTxnReader(f, size, base).Reader, n, v.Txn)
	}
	return err
}

func eachEntry[E any](x *indexfile.Reader[E], entries int, visit func(slot int, entry E, next *E)) error {
	var previous, next E
	slot := -1
	for entry, err := range x.EntriesBetween(0, entries) {
		if err != nil {
			return err
		}
		next = entry
		if slot >= 0 {
			visit(slot, previous, &next)
		}
		previous = entry
		slot++
	}
	if slot >= 0 {
		visit(slot, previous, nil)
	}
	return nil
}
