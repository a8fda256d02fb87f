package facts

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// The checkpoints are some seconds old at a power cut, so they often don't show that a log has lost its end. This file
// finds the lost ends that only transactions or other partitions show, so that the same repair covers them.

// clockTolerance is how far a producer's clock may be ahead before its records count as written after a marker.
const clockTolerance = 5 * time.Second

// findLostMarkers reports the logs in which a transaction is still open although its coordinator has completed it.
func (s *Report) findLostMarkers(ctx context.Context) {
	for _, replicas := range s.Partitions() {
		open, allReplicasGiven := openAfterCrash(replicas)
		for _, r := range open {
			noneHasMore := allReplicasGiven || s.isOnlyReplica(r)
			if r.LogDir.PowerCut == LostPower && noneHasMore {
				s.reportLostMarkers(r, s.lostMarkers(ctx, r))
			}
		}
	}
}

// findIndexedAbortsPastEnds reports the crashed logs whose .txnindex has outlasted their end. A broker appends an entry after
// its marker, and removes the entry before it truncates the log.
func (s *Report) findIndexedAbortsPastEnds(ctx context.Context) {
	if s.BrokerRunning {
		return
	}
	for _, replicas := range s.Partitions() {
		ahead, allReplicasGiven := aheadAfterCrash(replicas)
		for _, r := range ahead {
			if noneHasMore := allReplicasGiven || s.isOnlyReplica(r); !noneHasMore || r.hasProvedLoss() {
				continue
			}
			if marker, found := r.lastAbortPastEnd(ctx); found {
				s.reportHiddenLoss(r, finding.Claim{
					File:       r.Partition.Newest().TxnIndex.Path,
					Says:       fmt.Sprintf("it has an abort marker at offset %d", marker),
					LastOffset: marker,
				})
			}
		}
	}
}

// lastAbortPastEnd returns the offset of the last marker that the newest .txnindex has after the end of its log. No checksum
// covers that file, so all such entries must fit each other and the log.
func (r *Replica) lastAbortPastEnd(ctx context.Context) (marker int64, found bool) {
	newest := r.Partition.Newest()
	if newest == nil || newest.TxnIndex == nil {
		return 0, false
	}
	end := r.State.EndOffset
	marker = -1
	for _, abort := range abortsInIndex(*newest, end) {
		isOrdered := marker < abort.LastOffset && abort.FirstOffset < abort.LastOffset && abort.LastStableOffset <= abort.LastOffset+1
		if !isOrdered || abort.FirstOffset < end && !r.leavesOpen(ctx, abort) {
			return 0, false
		}
		marker = abort.LastOffset
	}
	return marker, marker >= end
}

// leavesOpen reports whether the log has records of an indexed transaction, and no marker that ends it.
func (r *Replica) leavesOpen(ctx context.Context, abort indexfile.TxnEntry) bool {
	var hasRecords, hasMarker bool
	r.eachBatch(ctx, abort.FirstOffset, r.State.EndOffset, func(b *recordbatch.Batch) {
		if b.ProducerID == abort.ProducerID && b.IsTransactional() {
			hasRecords = hasRecords || !b.IsControl()
			hasMarker = hasMarker || b.IsControl()
		}
	})
	return hasRecords && !hasMarker
}

// allReplicasLackMarker reports whether a replica has lostMarkers, and the files show that no other one has more.
func (s *Report) allReplicasLackMarker(ctx context.Context, r *Replica) bool {
	if !r.loadedAsPartition() {
		return false
	}
	open, allReplicasGiven := openAfterCrash(s.replicas[r.key()])
	return allReplicasGiven && slices.Contains(open, r) && len(s.lostMarkers(ctx, r)) > 0
}

// lostMarkers returns the completed transactions whose markers were at the end of a log, unless another loss covers them.
func (s *Report) lostMarkers(ctx context.Context, r *Replica) []*Unfinished {
	if s.BrokerRunning || r.hasProvedLoss() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Unfinished(ctx, r)), func(t *Unfinished) bool { return !t.hadMarkerInLostEnd() })
}

func (s *Report) reportLostMarkers(r *Replica, lost []*Unfinished) {
	if len(lost) == 0 {
		return
	}
	s.reportHiddenLoss(r, finding.Claim{
		File:       lost[0].Completion.Path,
		Says:       "this log lacks the marker of " + text.Count(len(lost), "completed transaction"),
		LastOffset: r.State.EndOffset + int64(len(lost)) - 1,
	})
}

// hadMarkerInLostEnd is false if the log went on after the completion, because that marker wasn't at the end.
func (t *Unfinished) hadMarkerInLostEnd() bool {
	if !t.isCompleted() {
		return false
	}
	return !t.wentOnAfterRestart() && t.tail.lastTime <= t.Completion.Timestamp+clockTolerance.Milliseconds()
}

// openAfterCrash returns those replicas of aheadAfterCrash that have an open transaction.
func openAfterCrash(replicas []*Replica) (open []*Replica, allReplicasGiven bool) {
	ahead, allReplicasGiven := aheadAfterCrash(replicas)
	return slices.DeleteFunc(ahead, func(r *Replica) bool { return !r.HasOpenTransaction() }), allReplicasGiven
}

// aheadAfterCrash returns the crashed replicas of a partition that are furthest ahead. It returns none if other damage may
// hide a marker.
func aheadAfterCrash(replicas []*Replica) (crashed []*Replica, allReplicasGiven bool) {
	if slices.ContainsFunc(replicas, (*Replica).hasOtherDamage) {
		return nil, false
	}
	ahead, allReplicasGiven := furthestLoaded(replicas)
	for _, r := range replicas {
		isAhead := r.loadedAsPartition() && compareEpochThenEnd(r, ahead) == 0
		if isAhead && situation.HasCrashed(r.Partition) {
			crashed = append(crashed, r)
		}
	}
	return crashed, allReplicasGiven
}

func (r *Replica) hasOtherDamage() bool {
	return r.loadedAsPartition() && r.logNeedsRepair() && !r.LostEnd
}

// lostPowerAlone reports whether a replica has lost power, and no other one can make up for that.
func (s *Report) lostPowerAlone(r *Replica) bool {
	return r.LogDir.PowerCut == LostPower && r.loadedAsPartition() && s.isOnlyReplica(r)
}

// findEndsThatApplicationsNeed reports the only replicas in which a plain restart would harm a group or a transaction.
func (s *Report) findEndsThatApplicationsNeed(ctx context.Context) {
	for _, d := range s.Dirs {
		crashedAt := d.lastBrokerTimestamp()
		for _, r := range d.Replicas {
			switch {
			case !r.loadedAsPartition() || !s.isOnlyReplica(r) || r.hasOtherDamage() || r.Partition.Newest() == nil:
			case s.lostPowerAlone(r):
				s.reportConsumedEnd(r, crashedAt)
				s.reportAbandonedByPowerCut(ctx, r)
			default:
				s.reportAbandonedByCoordinator(ctx, r)
				s.reportAbandonedIfOnlyBroker(ctx, r)
			}
		}
	}
}

// lastBrokerTimestamp returns the newest timestamp in the internal topics. Unlike a file's time, it survives a copy.
func (d *LogDir) lastBrokerTimestamp() (last int64) {
	for _, r := range d.knownReplicas() {
		if topics.ForDirectory(r.Name.String()) != topics.None {
			last = max(last, r.newestBatches().MaxTimestamp)
		}
	}
	return last
}

// reportConsumedEnd sets Replica.Consumed. An old commit past the end has another cause, such as a reset by hand.
func (s *Report) reportConsumedEnd(r *Replica, crashedAt int64) {
	logEnd := r.State.EndOffset
	if r.Prediction != nil && r.Prediction.Loads {
		logEnd = r.Prediction.LogEnd // without a torn batch
	}
	consumedTo := logEnd
	for _, commit := range s.commits[topicPartition{r.Name.Topic, r.Name.Partition}] {
		isRecent := crashedAt-commit.CommitTimestamp <= checkpointPeriod.Milliseconds()
		fitsSegment := int64(commit.Offset)-r.Partition.Newest().BaseOffset <= math.MaxInt32
		if isRecent && fitsSegment {
			consumedTo = max(consumedTo, int64(commit.Offset))
		}
	}
	r.Consumed = offsets.Between(logEnd, consumedTo)
	if r.Consumed != nil && !r.hasProvedLoss() {
		s.reportHiddenLoss(r, finding.Claim{
			File:       topics.ConsumerOffsets.String(),
			Says:       fmt.Sprintf("a group has committed offset %d", consumedTo),
			LastOffset: max(consumedTo-1, r.State.EndOffset),
		})
	}
}

// reportHiddenLoss gives a replica a lost end, and returns the findings about that.
func (s *Report) reportHiddenLoss(r *Replica, claim finding.Claim) (added []*finding.Finding) {
	known := len(r.State.Findings)
	r.State = r.LogDir.Evidence.WithLostEnd(r.Partition, r.State, claim)
	for _, f := range r.State.Findings[known:] {
		added = append(added, &f)
		r.Findings = append(slices.Clip(r.Findings), &f)
		s.Add(r.problemOf(&f))
	}
	s.classifyEnd(r)
	return added
}
