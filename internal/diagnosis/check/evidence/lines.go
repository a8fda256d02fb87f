package evidence

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// A checkpointed offset past the end of a log suggests that records were lost. This file decides whether it
// proves that. After a crash, the checkpoint may predate a truncation, or refer to a "namesake": a deleted topic
// of the same name.

// checkpointed returns the evidence in the checkpoints for offsets past the end of the log. If it
// doesn't prove a loss, caveat says why, and without other evidence the loss is only reported as unverified.
//
// A clean shutdown rewrites the recovery points and the high watermarks. After a crash they are
// seconds or a minute old. The line in cleaner-offset-checkpoint may be of any age, so it proves nothing.
func (a *stateBuilder) checkpointed(end int64) (evidence []finding.Claim, caveat string) {
	committed := logcheck.VotesOf(a.partition, logdir.KindHighWatermarks)
	if a.known.WatermarkReadFirst && committed.Reach() > end {
		return committed.ClaimsPast(end), ""
	}
	// A running broker may have appended to the log since it was read. For an archive, the caller knows the files' ages.
	hasNoSegmentFiles := len(a.partition.Segments) == 0 && len(a.partition.Leftovers) == 0
	hasNothingToAppendTo := a.lacksNewestLog() || hasNoSegmentFiles
	if a.logDir.BrokerRunning && !isPackedRunning(a.partition) && !hasNothingToAppendTo {
		return nil, ""
	}
	flushed := logcheck.VotesOf(a.partition, logdir.KindRecoveryPoints)
	// If neither checkpoint lists the partition, fall back on the lines of unknown age, which only suggest a loss.
	if flushed == nil && committed == nil {
		_, onEmptiedDisks := logcheck.FormerVotes(a.partition, logdir.KindHighWatermarks)
		cleaned := logcheck.VotesOf(a.partition, logdir.KindCleanerOffsets)
		return slices.Concat(onEmptiedDisks, cleaned).ClaimsPast(end), namesakesLine
	}
	evidence = slices.Concat(flushed, committed).ClaimsPast(end)
	switch {
	case evidence == nil:
		return nil, ""
	case a.logDir.CleanShutdown, a.endsInDamage(): // the lines are current after a clean shutdown, and damage confirms them
		return evidence, ""
	case a.mayHaveHadNamesake(flushed):
		return evidence, namesakesLine
	// For example, the log ends at 80 and the high watermark is 80, so only the recovery point of 100 is past the end.
	case committed != nil && committed.Reach() <= end:
		return evidence, "the follower may have truncated them since then, and no high watermark shows that they were committed"
	case a.mayHaveFollowedUncleanLeader(flushed, end):
		return evidence, "the follower may have truncated them since then, because the topic allows unclean elections"
	}
	return evidence, ""
}

// lacksNewestLog reports whether the newest segment has only indexes. No append explains that, because a broker creates
// the log first.
func (a *stateBuilder) lacksNewestLog() bool {
	if len(a.partition.Segments) == 0 {
		return false
	}
	newest := a.partition.Segments[len(a.partition.Segments)-1]
	return newest.Log == nil && !a.partition.WasBeingRemoved(newest.BaseOffset)
}

// mayHaveFollowedUncleanLeader reports whether the replica may have truncated committed records just
// before a crash. A truncation rewrites the recovery points at once, but not the high watermarks.
func (a *stateBuilder) mayHaveFollowedUncleanLeader(flushed logcheck.Votes, end int64) bool {
	if a.partition.ParsedName.IsMetadata() || a.partition.Newest() == nil || flushed.Reach() > end {
		return false
	}
	// A truncation leaves a file that ends with a complete batch.
	newest := a.partition.Newest()
	if a.SegmentEnds[newest.BaseOffset].Position != newest.Log.Size {
		return false
	}
	return !a.followsNobody() && a.logDir.setup.Settings(a.partition).UncleanElections
}

// followsNobody reports whether the replica is the only one, or has led in the newest epoch of its
// leader-epoch-checkpoint (a.Epochs). It returns false if the cluster's metadata (a.Topic) lacks the partition.
func (a *stateBuilder) followsNobody() bool {
	if a.Topic == nil || a.Topic.Partitions[a.partition.ParsedName.Partition] == nil {
		return false
	}
	state := a.Topic.Partitions[a.partition.ParsedName.Partition]
	leads := state.Leader == a.logDir.NodeID() && state.LeaderEpoch == leaderepoch.History(a.Epochs).Latest()
	return len(state.Replicas) == 1 || leads
}

const namesakesLine = "that checkpoint line may refer to a deleted topic of the same name"

// endsInDamage reports whether the newest log itself shows that it lost something. Zeros
// don't: they may be preallocated.
func (a *stateBuilder) endsInDamage() bool {
	newest := a.partition.Newest()
	if newest == nil {
		return false
	}
	end := a.SegmentEnds[newest.BaseOffset]
	return slices.ContainsFunc(end.Trailing(), func(h logcheck.Hole) bool { return h.Finding.Code != finding.LogZeroTail })
}

// mayHaveHadNamesake reports whether the directory may have replaced another one of its name just before a crash, when
// the broker hadn't yet rewritten its checkpoints. The directory must still be in its first segment, and there must be
// one of three signs: a -delete or -stray directory of the same partition, a log that was never written, or a missing
// recovery point.
func (a *stateBuilder) mayHaveHadNamesake(flushed logcheck.Votes) bool {
	if slices.ContainsFunc(a.partition.Segments, func(s logdir.Segment) bool { return s.BaseOffset > 0 }) {
		return false // it is old enough to have rolled
	}
	hasOldDirectory := slices.ContainsFunc(a.logDir.Listing.Partitions, func(ref logdir.PartitionRef) bool {
		return ref.ParsedName.Marker.IsDeleteOrStray() && ref.ParsedName.Topic == a.partition.ParsedName.Topic &&
			ref.ParsedName.Partition == a.partition.ParsedName.Partition
	})
	if hasOldDirectory || a.partition.Newest() == nil {
		return hasOldDirectory
	}
	// A broker records a leader epoch before it appends the first batch.
	neverWritten := !a.hasBatches() && len(a.Epochs) == 0 && a.partition.LeaderEpochs != nil
	// The deletion of a partition removes its recovery point at once, but not its high watermark.
	recoveryPoints := a.logDir.Listing.Checkpoint(logdir.KindRecoveryPoints).Value
	unlisted := flushed == nil && len(recoveryPoints.Lines) > 0
	return neverWritten || unlisted
}

// hasWatermark reports whether replication-offset-checkpoint lists the partition.
func hasWatermark(p *logdir.Partition) bool {
	return logcheck.VotesOf(p, logdir.KindHighWatermarks) != nil
}
