package loose

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Log is the log of a partition without the loose files, and what is known about the offsets that it lacks.
type Log struct {
	// Copies are the directories that have it, with any .swap files in place. There is at least one.
	Copies []*logdir.Partition
	// DeletedBelow is the checkpointed log start offset, and Start the first offset that the log still has to have.
	DeletedBelow, Start int64
	// Epochs are its leader epochs, or nil.
	Epochs    leaderepoch.History
	Retention Retention
	// IsFragment means that it is no later state of the files' directory, so that it can't have purged their records.
	IsFragment bool
	// MayBeCompacted means that gaps before the newest segment can be normal. CleanedTo is then the offset up to which a
	// cleaner may have looked for the later records of a key.
	MayBeCompacted bool
	CleanedTo      int64
	// Lost are offsets whose records are known to be lost, or were given up.
	Lost offsets.Spans
	// Covered are offsets for which the files aren't needed, for example because another machine has them.
	Covered offsets.Spans
}

// activeBase returns the base offset of the newest segment, which no cleaner touches.
func (l *Log) activeBase() (base int64) {
	for _, c := range l.Copies {
		base = max(base, c.NewestBase())
	}
	return base
}

// needsNothingIn reports whether no record in a span matters. The log may start inside a batch, whose rest is then Covered.
func (l *Log) needsNothingIn(span offsets.Span) bool {
	span.First = max(span.First, l.DeletedBelow)
	return span.Last < span.First || l.Covered.Covers(span)
}

// hasTruncated reports whether a later leader epoch had begun by the offset of a batch, so that Kafka has dropped it.
func (l *Log) hasTruncated(batch *intact.Entry) bool {
	written := batch.Batch.PartitionLeaderEpoch
	epoch, known := l.Epochs.At(batch.First)
	return known && written >= 0 && written < epoch
}

// isNewerThan reports whether all epochs of the log are later than that of a batch. The broker may then have created the
// partition anew while the batch's directory was away. The log must have epochs.
func (l *Log) isNewerThan(batch *intact.Entry) bool {
	return l.Epochs[0].Epoch > batch.Batch.PartitionLeaderEpoch
}

// roomFor returns the offsets that a file may have according to its name.
func (l *Log) roomFor(file *logdir.Entry) offsets.Span {
	base, isNumbered := baseOffsetOf(file)
	if !isNumbered {
		return offsets.All
	}
	return l.Copies[0].OffsetsOf(base)
}

func baseOffsetOf(file *logdir.Entry) (base int64, isNumbered bool) {
	if file.ParsedName.HasOffset {
		return file.ParsedName.BaseOffset, true
	}
	return file.FormerBaseOffset()
}
