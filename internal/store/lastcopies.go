package store

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
)

// If somebody deletes the oldest segments beside a running broker, the remaining files look as they do after retention. But
// the broker still has the deleted logs open, which proves the loss without a wait.

// LastCopies returns a finding for each chosen partition with deleted logs that only its running broker still has, if the
// result of the run depends on their offsets. A file that the user has named depends on no other log.
func (s *Store) LastCopies(isNeeded func(logdir.PartitionDir) bool) (found []finding.Finding) {
	if s.ctx.Err() != nil {
		return nil
	}
	for _, t := range s.targets {
		d := t.EnclosingLogDir()
		if t.File != nil || !d.Locked() {
			continue
		}
		open := d.OpenLogs()
		for _, dirName := range open.PartitionsWithDeleted() {
			name, _ := logdir.ParsePartitionDir(dirName)
			dir := filepath.Join(t.Path, dirName)
			isChosen := s.Filter().Match(name)
			if t.Partition != nil {
				dir, isChosen = t.Path, name == t.Partition.ParsedName
			}
			if !isChosen || !isNeeded(name) {
				continue
			}
			if logs := s.selectedLogs(open, dir); len(logs) > 0 {
				found = append(found, evidence.LastCopiesFinding(dir, logs))
			}
		}
	}
	return found
}

// selectedLogs returns the last copies of a partition that the run would have read.
func (s *Store) selectedLogs(open *logdir.OpenLogs, dir string) []logdir.DeletedLog {
	from := s.inventory.firstNeeded[filepath.Clean(dir)]
	if s.Filter().ChoosesSegments() {
		p, _ := s.fs.Partition(dir) // its reader has reported the error
		if chosen := s.Filter().Segments(p.Segments); len(chosen) < len(p.Segments) {
			from = max(from, p.Segments[len(p.Segments)-len(chosen)-1].BaseOffset+1)
		}
	}
	a := audit{store: s, scope: &s.options.Scope, inventory: &s.inventory, needed: s.inventory.needed}
	return slices.DeleteFunc(open.LastCopiesIn(dir), func(log logdir.DeletedLog) bool {
		span := offsets.Span{First: log.BaseOffset, Last: offsets.All.Last}
		if next := open.NextBaseOffset(log); next >= 0 {
			span.Last = next - 1
		}
		return span.Last < from || !a.matters(filepath.Join(dir, filepath.Base(log.Place)), span)
	})
}

// NeedsOnlyFrom tells LastCopies that the command has found its selection in a partition to begin at an offset. No other
// goroutine may use the store meanwhile.
func (s *Store) NeedsOnlyFrom(p *logdir.Partition, offset int64) {
	if s.inventory.firstNeeded == nil {
		s.inventory.firstNeeded = map[string]int64{}
	}
	s.inventory.firstNeeded[filepath.Clean(p.Path)] = offset
}
