package store

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// SelectedDeletedLogs returns the deleted logs of a partition that only its running broker still has, and that the run
// would have read.
func (s *Store) SelectedDeletedLogs(open *logdir.OpenLogs, dir string) []logdir.DeletedLog {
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

// NeedsOnlyFrom tells SelectedDeletedLogs that the command has found its selection in a partition to begin at an offset. No other
// goroutine may use the store meanwhile.
func (s *Store) NeedsOnlyFrom(p *logdir.Partition, offset int64) {
	if s.inventory.firstNeeded == nil {
		s.inventory.firstNeeded = map[string]int64{}
	}
	s.inventory.firstNeeded[filepath.Clean(p.Path)] = offset
}
