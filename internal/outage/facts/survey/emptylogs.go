package survey

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The cleaner keeps the first segments of a log even if it removes all their records. Only their names then show that the log
// hasn't lost its beginning, so a replica can need files that have no records.

// EmptyLogsIn returns the paths of the logs in another directory of the partition, without which r seems to have lost offsets. It
// expects that r needs no records from there.
func (r *Replica) EmptyLogsIn(other *logdir.Partition) (paths []string) {
	if !r.mayBeCompacted() {
		return nil
	}
	// An older copy that ends within a loss doesn't show what was written later. A part of a move has no leader epochs of its own.
	showsAllOf := func(lost offsets.Span) bool { return other.NewestBase() > lost.Last || other.LeaderEpochs == nil }
	for _, log := range other.Logs() {
		base := log.ParsedName.BaseOffset
		explains := func(lost offsets.Span) bool { return lost.Has(base) && lost.Last < r.IntactEnd() && showsAllOf(lost) }
		if log.Size == 0 && r.Logs[base] == nil && slices.ContainsFunc(r.Missing, explains) {
			paths = append(paths, log.Path)
		}
	}
	return paths
}
