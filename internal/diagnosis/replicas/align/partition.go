package align

import (
	"context"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// This file has the input of a merge, and finds out whose leader epochs are authoritative, so that records which a
// later leader has replaced can be left out.

// Partition is the input of a merge: the replicas of one partition. The caller must keep their
// files open with a logdir.View while it is in use.
type Partition struct {
	Replicas []Replica
	Policy   evidence.Policy // the cleanup policy: compact, delete or unknown
	// LogStart is the offset below which the records were deleted.
	LogStart int64
	// DeleteRetentionMs is the topic's delete.retention.ms, after which compaction may remove a tombstone.
	DeleteRetentionMs int64
	// Partial means that the partition may have more replicas than these. Compaction may then have gone further than
	// the cleaner checkpoints of these replicas show.
	Partial bool
	// Lineage says whose leader epochs are authoritative, and where each replica diverges. Trace
	// sets it.
	Lineage leaderepoch.Lineage

	// causes says for each gap in a replica whether compaction or a loss caused it. It is nil until a
	// merge needs it.
	causes *seamCauses
}

// Replica is one copy of a partition.
type Replica struct {
	Path string
	Logs []*intact.Log // its .log files, oldest first
	// Listing is nil if the user gave single files instead of a directory.
	Listing    *logdir.Partition
	Compaction evidence.Compaction // how far its cleaner may have come; CleanedTo is the checkpointed offset
	// Swaps are the .swap files that take the place of segments which are already deleted.
	Swaps []logdir.Entry
	// Further means that these are additional files of the previous replica, so they get no vote of
	// their own in a conflict.
	Further bool
	// KeepsHead means that no retention applies, so the broker never deletes the oldest segments.
	KeepsHead bool
}

// Trace determines the partition's leader epoch history, and where each replica diverges from it. The history comes
// from the replica with the latest epoch in which a record was written. Trace must be called before Merge.
func (p *Partition) Trace(ctx context.Context) (err error) {
	logs := make([]leaderepoch.Log, len(p.Replicas))
	for i := range p.Replicas {
		logs[i] = leaderepoch.Log{Epochs: p.Replicas[i].epochs(), End: math.MaxInt64}
	}
	// The checkpoints are enough if all replicas have one, and all end with the same epoch. Otherwise the logs
	// have to be read.
	disagrees := func(l leaderepoch.Log) bool {
		return len(l.Epochs) == 0 || l.Epochs.Latest() != logs[0].Epochs.Latest()
	}
	if len(logs) > 1 && slices.ContainsFunc(logs, disagrees) {
		for i := range p.Replicas {
			if logs[i], err = p.Replicas[i].readEpochs(ctx); err != nil {
				return err
			}
		}
	}
	p.Lineage = leaderepoch.Choose(logs)
	return nil
}

// readEpochs returns the replica's leader epochs. It reads the end of the log to see whether the
// last epoch has a record, or the whole log if there is no leader-epoch-checkpoint.
func (r *Replica) readEpochs(ctx context.Context) (leaderepoch.Log, error) {
	// Inferred epochs come from the batches instead of the checkpoint, so damage may hide one of them.
	log := leaderepoch.Log{Epochs: r.epochs(), Inferred: len(r.epochs()) == 0}
	var batches leaderepoch.Builder
	endsDamaged := false
	// Heal corrects damage where a checksum proves the result. OnLeft gets each range of bytes that the reader leaves
	// out because it has no usable batch.
	options := intact.Options{Heal: true, MayBeCompacted: r.Compaction.Possible(), OnLeft: func(l *intact.Left) {
		// This asks how far the log went, and not whether it is damaged. So a torn batch counts even if a crash excuses it.
		preallocated := l.Reason == intact.BeingWritten || l.Reason == string(finding.LogZeroTail)
		endsDamaged = endsDamaged || !preallocated
	}}
	if !log.Inferred {
		options.From = math.MaxInt64 // read only the end of the log
	}
	reader := intact.NewReader(ctx, r.Logs, options)
	defer reader.Close()
	for {
		e, err := reader.Next()
		if err != nil {
			return log, err
		}
		if e == nil {
			break
		}
		log.Runs = extended(log.Runs, e)
		endsDamaged = false // an intact batch follows any damage so far
		batches.Add(&e.Batch)
		e.Release()
	}
	// The log went at least as far as its last intact batch, its newest segment and its high watermark.
	log.End = max(reader.Expected(), r.newestBase())
	if endsDamaged {
		log.End++ // the damaged bytes had at least one record
	}
	log.End = max(log.End, r.checkpointed(logdir.KindHighWatermarks))
	if log.Inferred {
		log.Epochs = batches.History()
	} else {
		log.Runs = log.Epochs.Runs(log.End)
	}
	return log, nil
}

// extended returns runs, the offset ranges of a log's leader epochs, with the batch e added.
// A batch after skipped damage (AfterLoss) begins a new run, because the epochs of the damaged batches are
// unknown.
func extended(runs []leaderepoch.Run, e *intact.Entry) []leaderepoch.Run {
	epoch := e.Batch.PartitionLeaderEpoch
	if n := len(runs); n > 0 && runs[n-1].Epoch == epoch && !e.AfterLoss {
		runs[n-1].Last = e.Last
		return runs
	}
	return append(runs, leaderepoch.Run{First: e.First, Last: e.Last, Epoch: epoch})
}

// epochs returns the leader-epoch-checkpoint, or nil.
func (r *Replica) epochs() leaderepoch.History {
	if r.Listing == nil {
		return nil
	}
	return r.Listing.ValidEpochs()
}

// checkpointed returns the replica's offset in one of the log dir's checkpoint files, or 0.
func (r *Replica) checkpointed(kind logdir.Kind) (offset int64) {
	if r.Listing != nil {
		offset, _ = r.Listing.Checkpointed(kind)
	}
	return offset
}

// newestBase returns the base offset of the newest segment, or 0.
func (r *Replica) newestBase() int64 {
	if n := len(r.Logs); n > 0 {
		return r.Logs[n-1].BaseOffset
	}
	return 0
}

// start returns the first offset that the replica must cover. That is normally the base offset of its first
// segment. If no retention applies (KeepsHead) and the first leader epoch begins earlier, it is the start of that
// epoch: a broker that deletes records moves the first epoch too, so the earlier offsets should still be there.
func (r *Replica) start() int64 {
	if len(r.Logs) == 0 || !r.Logs[0].Named { // a file that isn't named like a segment has no base offset
		return math.MaxInt64
	}
	if epochs := r.epochs(); r.KeepsHead && len(epochs) > 0 {
		return min(r.Logs[0].BaseOffset, epochs[0].StartOffset)
	}
	return r.Logs[0].BaseOffset
}

// segmentAt returns the segment to which an offset belongs, or nil.
func (r *Replica) segmentAt(offset int64) *logdir.Segment {
	if r.Listing == nil {
		return nil
	}
	all := r.Listing.Segments
	if i := sort.Search(len(all), func(i int) bool { return all[i].BaseOffset > offset }); i > 0 {
		return &all[i-1]
	}
	return nil
}

// lostLogAt reports whether the segment that contains an offset has lost its .log, but not its
// indexes.
func (r *Replica) lostLogAt(offset int64) bool {
	s := r.segmentAt(offset)
	return s != nil && s.Log == nil
}

// swappedAt reports whether a .swap takes the place of the segment with an offset.
func (r *Replica) swappedAt(offset int64) bool {
	return slices.ContainsFunc(r.Swaps, func(e logdir.Entry) bool {
		return e.ParsedName.BaseOffset <= offset && r.segmentAt(e.ParsedName.BaseOffset) == r.segmentAt(offset)
	})
}

// MayBeCleaning reports whether compaction may be in progress or interrupted. The log can then be
// compacted beyond its checkpoint, which the cleaner writes last. dir may be nil.
func MayBeCleaning(dir *logdir.Partition) bool {
	if dir == nil {
		return false
	}
	isLog := func(e logdir.Entry) bool { return e.ParsedName.Kind == logdir.KindLog }
	// Either the broker is running, or a log with a suffix such as .cleaned, .swap or .deleted is left over.
	return situation.IsRunning(dir) || slices.ContainsFunc(dir.Leftovers, isLog)
}

// cleanerOffsetLowered reports whether a truncation or a repair has lowered the checkpointed
// cleaner offset, so that the log may be compacted further. The cleaner itself always stops at a
// segment boundary.
func (r *Replica) cleanerOffsetLowered() bool {
	offset := r.Compaction.CleanedTo
	beginsThere := func(l *intact.Log) bool { return l.BaseOffset == offset }
	return offset > 0 && !slices.ContainsFunc(r.Logs, beginsThere)
}
