package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// hasUnfinishedRepair reports whether a killed repair has left new files in a partition. Only its journal can finish or
// undo it, and any other change to the log dir ends that chance.
func (s *Report) hasUnfinishedRepair() bool {
	isPrepared := func(e logdir.Entry) bool { return logdir.IsRepairTemp(e.Name) }
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Partition != nil && slices.ContainsFunc(r.Partition.Leftovers, isPrepared) {
				return true
			}
		}
	}
	return false
}
