package evidence

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// reportLogStartLeftBehind reports a partition that was moved from another disk of its broker by hand. The log start
// offset is in a checkpoint of the log dir, and not in the partition's directory, so it stays on the old disk.
//
// An entry there could also be left from a deleted topic of the same name. The partition's own leader epochs rule that
// out, because the broker cuts them to the log start whenever it deletes records. But a move may have left that file behind
// too, so it is also enough that the broker has last used the partition on the other disk.
func (a *stateBuilder) reportLogStartLeftBehind() {
	name := a.partition.ParsedName
	inUse := a.partition.HasName && name.Marker == logdir.NoMarker && a.StartupAction == Stays
	if !inUse || a.logDir.BrokerRunning {
		return
	}
	// A damaged checkpoint has its own finding.
	if own := a.logDir.Listing.Checkpoint(logdir.KindLogStarts); !own.OK() && !own.Absent() {
		return
	}
	for _, other := range a.logDir.Broker.Dirs {
		if other.Has(name.Topic, name.Partition) { // as this log dir does
			continue
		}
		oldStart, listed := other.Checkpoint(logdir.KindLogStarts).Value.Lookup(name.Topic, name.Partition)
		if !listed || !a.confirmsLogStart(oldStart) {
			continue
		}
		start := a.logDir.setup.Bounds(a.partition).LogStart
		if oldStart <= start {
			continue
		}
		f := finding.At(finding.LogStartLeftBehind, a.Path)
		f.Offset = start
		f.LastOffset = oldStart - 1
		f.Message = fmt.Sprintf("%s was moved here from %s, but its log start offset %d is still in the checkpoint of that log dir",
			name, other.Path, oldStart)
		f.Broker = fmt.Sprintf("consumers can read the deleted offsets %d to %d again", f.Offset, f.LastOffset)
		a.Findings = append(a.Findings, f)
		return
	}
}

func (a *stateBuilder) confirmsLogStart(offset int64) bool {
	if len(a.Epochs) > 0 && offset <= a.Epochs[0].StartOffset {
		return true
	}
	epochsMayBeRebuilt := len(a.Epochs) == 0 || a.Epochs[0].StartOffset <= a.StartOffset // a repair takes them from the batches
	return epochsMayBeRebuilt && offset <= a.EndOffset && a.partition.WasMovedHere()
}

// MayComeFromUnseenDisk reports whether a partition may have left its checkpoint lines in a log dir that wasn't given.
func (d *Dir) MayComeFromUnseenDisk(p *logdir.Partition) bool {
	metadataIsElsewhere := d.Broker.Mode == KRaft && d.Cluster == nil && !d.Broker.HasAllDirsFromConfig
	hasUnseenDisks := metadataIsElsewhere || d.DisksToAskFor() > 0
	return hasUnseenDisks && wasUsedByBroker(d.Listing) && !hasWatermark(p)
}
