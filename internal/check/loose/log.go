package loose

import (
	"slices"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/check/intact"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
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
	// IsNoSuccessor means that the files aren't an earlier state of this log, so that it can't have purged their records.
	IsNoSuccessor bool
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

// hasSameSegment reports whether the log has an undamaged segment that begins and ends where a loose one does, and has
// its size and its first batch. That spares reading the closed segments of a copied directory.
func (l *Log) hasSameSegment(f *file, nextBase int64) bool {
	base := f.ParsedName.BaseOffset
	isClosedAndIntact := nextBase > base && !l.Lost.Touches(offsets.Span{First: base, Last: nextBase - 1})
	return isClosedAndIntact && slices.ContainsFunc(l.Copies, func(c *logdir.Partition) bool {
		if !f.hasLookalikeIn(c) || c.NextBaseOffset(base) != nextBase {
			return false
		}
		own, other := c.SegmentFor(base).Log.FirstHeader(), f.FirstHeader()
		return own != nil && other != nil && own.CRC == other.CRC
	})
}
