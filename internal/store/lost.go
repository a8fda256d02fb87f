package store

import (
	"path/filepath"
	"slices"
	"sort"
	"sync"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
)

// If a segment was deleted, or a log was cut between two batches, every remaining batch is intact.
// Only the other files of the partition show the loss. This file gives a command that reads single
// segments the same answer as a check of the whole partition.

// LostRecords returns a finding for each proven loss that overlaps a range of offsets. It reads
// the cluster's metadata and the end of every log, so call it only for a partition that is
// suspect, for example with a gap from [evidence.GapsAround].
func (s *Store) LostRecords(p *logdir.Partition, span offsets.Span) (lost []finding.Finding) {
	// The losses of each partition are computed once, and cached by its path.
	k := s.cache.Load()
	all := loadOrStore(k, k.losses, p.Path, sync.OnceValue(func() []finding.Finding { return s.findLosses(p.Path) }))
	return append(lost, lossesIn(all(), span)...)
}

// lossesIn returns the losses that overlap span. The losses must be in offset order, and must not
// overlap each other. It uses a binary search, because callers ask once for each gap, and a
// partition may have lost thousands of segments.
func lossesIn(losses []finding.Finding, span offsets.Span) []finding.Finding {
	from := sort.Search(len(losses), func(i int) bool { return losses[i].LastOffset >= span.First })
	rest := losses[from:]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Offset > span.Last })]
}

// findLosses returns the losses of a partition in offset order. Files that can't be read prove no loss. View keeps the
// files open while its function runs, and repeats the function if a running broker changes them. The caller may have
// printed output already and must not be repeated, so findLosses uses a listing and a view of its own.
func (s *Store) findLosses(path string) (lost []finding.Finding) {
	p, err := s.fs.Partition(path)
	if err != nil {
		return nil
	}
	err = p.View(s.ctx, func(v *logdir.View) error {
		// Compare the ends of the logs with the partition's other files, and with the cluster's metadata.
		state, _ := s.Evidence(v.Partition).Partition(v.Partition, evidence.Known{})
		lost = slices.DeleteFunc(state.Findings, func(f finding.Finding) bool {
			// Keep only missing records. They aren't lost if they may be in a file that the broker ignores,
			// such as a .log.gz; the command's list of unchecked files names that file instead.
			return f.Code != finding.RecordsMissing || len(v.IgnoredLogs(f.Offset, f.LastOffset)) > 0
		})
		if len(lost) == 0 {
			return nil
		}
		return v.Confirm() // View tries again if a running broker has changed the files meanwhile
	})
	if err != nil {
		return nil
	}
	return lost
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
