package loose

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// Deleting whole segments leaves no line in a checkpoint, but it advances the first leader epoch. That alone proves nothing,
// because a repair or a recovery writes the same file for a directory that has lost its first segments. So records
// before the first segment only count as deleted if retention is due for them too:
//
//	the first leader epoch   retention is due   it isn't due
//	begins after them        MayGo              Ask
//	begins before them       MustReturn         MustReturn
//	is unknown               Ask                Ask
//
// Old message formats have no epochs, so they count like the first row. For a Log.IsFragment, each Ask becomes MustReturn.

// Retention is what a broker deletes from the beginning of a log. With the zero value, it deletes nothing.
type Retention struct {
	// Limits is nil unless the cleanup policy includes delete.
	Limits *retention.Limits
	Now    time.Time
}

// isDueFor reports whether retention would delete a batch that preceded a log of this size.
func (r Retention) isDueFor(batch *intact.Entry, logSize int64) bool {
	if r.Limits == nil {
		return false
	}
	exceedsSize := r.Limits.Bytes >= 0 && logSize >= r.Limits.Bytes
	hasTimestamp := batch.Batch.MaxTimestamp >= 0
	return exceedsSize || hasTimestamp && r.Limits.Expired(batch.Batch.MaxTimestamp, r.Now)
}

// classifyEarlier applies the table above.
func (c *comparison) classifyEarlier(batch *intact.Entry) finding {
	hasEpochs := func(dir *logdir.Partition) bool { return len(dir.ValidEpochs()) > 0 }
	beginsLater := func(dir *logdir.Partition) bool {
		return hasEpochs(dir) && dir.ValidEpochs()[0].StartOffset > batch.Last
	}
	hasNoEpoch := batch.Batch.IsLegacy() || batch.Batch.PartitionLeaderEpoch < 0
	isExplained := hasNoEpoch || slices.ContainsFunc(c.Copies, beginsLater)
	switch {
	case isExplained && c.Retention.isDueFor(batch, c.size):
		return redundant
	case slices.ContainsFunc(c.Copies, hasEpochs) && !isExplained, c.IsFragment:
		return lost
	}
	return possiblyPurged
}

// size returns how many bytes the logs of the largest copy have.
func (l *Log) size() (largest int64) {
	for _, c := range l.Copies {
		var size int64
		for _, log := range c.Logs() {
			size += log.Size
		}
		largest = max(largest, size)
	}
	return largest
}
