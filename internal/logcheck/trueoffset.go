package logcheck

import (
	"math/bits"
	"sort"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/recordbatch"
)

// No checksum covers a batch's base offset, so it is normally verified against the next batch. This file uses
// segment names, producer snapshots and checkpoints where the next batch doesn't help. For example, the last batch
// has 5 records and should begin at 100, but its header says 4196. If the high watermark is 105, it begins at 100.

// DeclaredOffsets describes a v2 batch that no later batch confirms or contradicts: the offsets in its header
// (Span), and what is known about the log before it.
type DeclaredOffsets struct {
	offsets.Span
	// Expected is the base offset that the batch should have: the offset after the previous batch, or the segment's base
	// offset.
	Expected int64
	// AfterDamage means that damaged bytes are between the previous batch and this one.
	AfterDamage bool
	// SkipsSequence means that the producer's sequence numbers show a missing batch before this
	// one.
	SkipsSequence bool
	// MayBeCompacted means that the log may have gaps.
	MayBeCompacted bool
}

// unlikelyGap is the gap size from which a one-bit difference in the offset is taken as damage.
// Fewer than one in a thousand compaction gaps of that size look like a flipped bit.
const unlikelyGap = 1024

// TrueOffset returns the offset at which the last batch of a log really begins, if the base offset
// in its header is wrong. A snapshot or a checkpoint shows where the log ended. Without one, a
// single flipped bit explains a gap that compaction can't have caused.
func TrueOffset(p *logdir.Partition, last DeclaredOffsets) (first int64, ok bool) {
	switch {
	case last.First == last.Expected || BatchEndsAt(p, last.Last+1):
		return 0, false // the header is confirmed
	// The damage may hide any number of offsets, so count back from the log end instead. The recovery point is
	// only known to be that end after a clean shutdown.
	case last.AfterDamage:
		end, endKnown := situation.Of(p).ClosedEnd()
		first = end - last.Count()
		return first, endKnown && first >= last.Expected && OneBitApart(first, last.First)
	case last.SkipsSequence:
		return 0, false // the gap is real
	case BatchEndsAt(p, last.Expected+last.Count()):
		return last.Expected, true // at the expected offset, it ends exactly where the log ended
	}
	mayBeGap := last.MayBeCompacted && last.First-last.Expected < unlikelyGap
	return last.Expected, OneBitApart(last.First, last.Expected) && !mayBeGap
}

// OneBitApart reports whether one flipped bit turns an offset into another.
func OneBitApart(a, b int64) bool { return bits.OnesCount64(uint64(a^b)) == 1 }

// SkipsSequence reports whether the sequences of a producer show that b isn't the batch after a.
// The sequence 0 proves nothing, because the coordinators of Kafka 4 give it to each of their batches.
func SkipsSequence(a, b *recordbatch.Batch) bool {
	sameProducer := a.ProducerID == b.ProducerID && a.ProducerEpoch == b.ProducerEpoch
	numbered := a.BaseSequence >= 0 && b.BaseSequence > 0
	return sameProducer && numbered && b.BaseSequence != recordbatch.AddSequence(a.LastSequence(), 1)
}

// BatchEndsAt reports whether the name of a segment or snapshot, or a checkpoint shows that a batch
// ended just before an offset. p may be nil.
func BatchEndsAt(p *logdir.Partition, offset int64) bool {
	if p == nil {
		return false
	}
	if i := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset >= offset }); i < len(p.Segments) && p.Segments[i].BaseOffset == offset {
		return true
	}
	for _, kind := range []logdir.Kind{logdir.KindHighWatermarks, logdir.KindRecoveryPoints} {
		if at, ok := p.Checkpointed(kind); ok && at == offset {
			return true
		}
	}
	e := SnapshotFrom(p, offset)
	return e != nil && e.ParsedName.BaseOffset == offset
}

// SnapshotFrom returns the first producer snapshot from an offset on, or nil.
func SnapshotFrom(p *logdir.Partition, offset int64) *logdir.Entry {
	if i := sort.Search(len(p.Snapshots), func(i int) bool { return p.Snapshots[i].ParsedName.BaseOffset >= offset }); i < len(p.Snapshots) {
		return &p.Snapshots[i]
	}
	return nil
}
