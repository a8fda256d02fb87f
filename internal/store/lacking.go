package store

import (
	"cmp"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/outcome"
	"github.com/kafsck/kafsck/internal/situation"
)

// If a segment was deleted, or a log was cut between two batches, every remaining batch is intact.
// Only the other files of the partition show the loss. This file gives a command that reads single
// segments the same answer as a check of the whole partition.

// PartitionState returns what all files of a partition show together. The error is about files that could not be read.
func (s *Store) PartitionState(p *logdir.Partition, known evidence.Known) (*evidence.PartitionState, error) {
	state, err := s.Evidence(p).Partition(p, known)
	// Within the log, compaction could explain the offsets that may be missing, unless the user has ruled that out. The
	// metadata can't do so, because it doesn't show what the policy was earlier.
	for i := range state.Findings {
		f := &state.Findings[i]
		if f.Code == finding.RecordsUncertain && f.LastOffset < state.EndOffset && s.PolicyFromFlag() == evidence.PolicyDelete {
			f.Severity = finding.Warning
		}
	}
	return state, err
}

// Lacks are findings about offsets that a partition has lost or may have lost, in the order of their offsets.
type Lacks []finding.Finding

// Proved returns the findings about offsets that are known to be lost.
func (l Lacks) Proved() (proved Lacks) {
	for _, f := range l {
		if f.Code == finding.RecordsMissing {
			proved = append(proved, f)
		}
	}
	return proved
}

// overlapping uses a binary search, because callers ask once for each gap, and a partition may have lost thousands of segments.
func (l Lacks) overlapping(span offsets.Span) Lacks {
	rest := l[sort.Search(len(l), func(i int) bool { return l[i].LastOffset >= span.First }):]
	return append(Lacks(nil), rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Offset > span.Last })]...)
}

// Lacking returns the findings with which sanity-check fails because a partition lacks offsets in a range. It reads
// the cluster's metadata and the end of every log, so call it only for offsets that no batch has.
func (s *Store) Lacking(p *logdir.Partition, span offsets.Span) Lacks {
	found := s.lacksOf(lacksKey{path: p.Path})
	if found.unexplained.Touches(span) { // only these need a search for traces of compaction
		found = s.lacksOf(lacksKey{path: p.Path, withDoubts: true})
	}
	return found.lacks.overlapping(span)
}

// LackingAround is Lacking for the gaps next to a log that was read up to the offset end. If all logs of a partition are read, each
// finding is returned once. It costs nothing unless there is such a gap.
func (s *Store) LackingAround(p *logdir.Partition, base, end int64) (lacks Lacks) {
	isFirstLog := base == p.NextBaseOffset(-1)
	for _, gap := range evidence.GapsAround(p, base, end) {
		for _, f := range s.Lacking(p, gap) {
			isOfEarlierLog := f.Offset < base && !isFirstLog
			if !isOfEarlierLog && !s.hasSkippedLogOf(p, &f) {
				lacks = append(lacks, f)
			}
		}
	}
	return lacks
}

// hasSkippedLogOf reports whether the missing records may be in a compressed log of a copy, which only a run that writes in place
// leaves packed. Its coverage names that file.
func (s *Store) hasSkippedLogOf(p *logdir.Partition, lack *finding.Finding) bool {
	return s.options.Scope.InPlace && situation.Of(p).InCopy() && len(p.IgnoredLogs(lack.Offset, lack.LastOffset)) > 0
}

type lacksKey struct {
	path       string
	withDoubts bool
}

// partitionLacks is what the store keeps of an evidence.PartitionState.
type partitionLacks struct {
	lacks       Lacks
	unexplained offsets.Spans
}

func (s *Store) lacksOf(key lacksKey) partitionLacks {
	k := s.cache.Load()
	return loadOrStore(k, k.lacks, key, sync.OnceValue(func() partitionLacks { return s.findLacks(key) }))()
}

// findLacks uses a listing and a view of its own, because a view repeats its function if a running broker changes the files,
// and the caller may have printed output already. Files that can't be read prove no loss.
func (s *Store) findLacks(key lacksKey) (found partitionLacks) {
	p, err := s.fs.Partition(key.path)
	if err != nil {
		return found
	}
	err = p.View(s.ctx, func(v *logdir.View) error {
		state, _ := s.PartitionState(v.Partition, evidence.Known{Doubts: key.withDoubts})
		found = partitionLacks{slices.DeleteFunc(state.Findings, isNoLack), state.Unexplained}
		if len(found.lacks) == 0 {
			return nil
		}
		return v.Confirm()
	})
	if err != nil {
		return partitionLacks{}
	}
	slices.SortStableFunc(found.lacks, func(a, b finding.Finding) int { return cmp.Compare(a.Offset, b.Offset) })
	return found
}

func isNoLack(f finding.Finding) bool {
	return !f.Code.IsLack() || finding.OutcomeOf(&f) == outcome.Fine
}

// MissingPartitions returns the chosen partitions that have no directory in a log dir, although its checkpoints show that
// they had records. lost has the findings that sanity-check reports about them. unproven has the partitions about which it
// says nothing, because without the cluster's metadata they may as well have been deleted or moved.
func (s *Store) MissingPartitions(d *logdir.Dir) (lost []finding.Finding, unproven []Omission) {
	suspects := evidence.ListedWithoutDirectory(d, *s.Filter())
	if len(suspects) == 0 || d.Unread() != nil { // the usual case, which needn't read the metadata log
		return nil, nil
	}
	dir := s.DirEvidence(d)
	isAbsent := map[string]bool{}
	for _, state := range dir.Absent(*s.Filter()) {
		lost = append(lost, state.Findings...)
		isAbsent[filepath.Base(state.Path)] = true
	}
	for _, name := range suspects {
		if !isAbsent[name.String()] && dir.MayLack(name) {
			const message = "the result lacks this partition, which the checkpoints list, but which has no directory. If it is on another disk, add that log dir"
			unproven = append(unproven, Omission{Reason: PartitionAbsent, Path: filepath.Join(d.Path, name.String()), Message: message})
		}
	}
	return lost, unproven
}

// LostPartitions returns the findings of MissingPartitions for all log dirs among the targets, and the LostLogs. They are enough
// for a check, which has no result that could lack the records of a partition.
func (s *Store) LostPartitions() (all []finding.Finding) {
	for _, t := range s.Targets() {
		if t.LogDir != nil {
			lost, _ := s.MissingPartitions(t.LogDir)
			all = append(all, lost...)
		}
	}
	return append(all, s.LostLogs()...)
}

// LostLogs returns the proved losses of the chosen partitions that have no .log at all, and so no gap that a reader could meet.
func (s *Store) LostLogs() (all Lacks) {
	isLog := func(name string) bool { return strings.HasSuffix(name, logdir.KindLog.String()) }
	for _, t := range s.Targets() {
		if t.Partition != nil {
			all = append(all, s.lostLogsOf(t.Partition)...)
		}
		if t.LogDir == nil {
			continue
		}
		for _, ref := range s.Filter().Select(t.LogDir.Partitions) {
			if slices.ContainsFunc(s.inventory.names[filepath.Clean(ref.Path)], isLog) { // saves listing it again
				continue
			}
			if p, err := ref.Open(); err == nil {
				all = append(all, s.lostLogsOf(p)...)
			}
		}
	}
	return all
}

func (s *Store) lostLogsOf(p *logdir.Partition) Lacks {
	if len(p.AfterSwaps().Logs()) > 0 || p.Unread() != nil {
		return nil
	}
	return slices.DeleteFunc(s.Lacking(p, offsets.All).Proved(), func(f finding.Finding) bool { return s.hasSkippedLogOf(p, &f) })
}

// WithoutLog rates the error of a command that can't work on a partition because it has no .log. If records are lost there,
// that is damage instead of a failure.
func (s *Store) WithoutLog(p *logdir.Partition, err error) error {
	if p != nil && len(s.lostLogsOf(p)) > 0 {
		return lostLogsError{err}
	}
	return err
}

type lostLogsError struct{ error }

func (lostLogsError) Outcome() outcome.Outcome { return outcome.Damage }

// IndexesOfMissingLogs counts the indexes that are left of the segments whose .log some findings report as missing.
func (s *Store) IndexesOfMissingLogs(findings []finding.Finding) (indexes int64) {
	basesIn := map[string][]int64{}
	for i := range findings {
		if f := &findings[i]; f.Code.IsLack() {
			dir := filepath.Dir(f.File)
			basesIn[dir] = append(basesIn[dir], logdir.ParseName(filepath.Base(f.File)).BaseOffset)
		}
	}
	for dir, bases := range basesIn {
		p, err := s.fs.Partition(dir)
		if err != nil {
			continue
		}
		for _, base := range bases {
			if i, found := p.FindSegment(base); found && p.Segments[i].Log == nil {
				indexes += int64(len(p.Segments[i].Indexes()))
			}
		}
	}
	return indexes
}
