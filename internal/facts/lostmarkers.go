package facts

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/check/crash"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// The checkpoints are some seconds old at a power cut, so they often don't show that a log has lost its end. But if a
// coordinator has completed a transaction that is still open at the end of the log, the marker was there.

// LostMarker is a transaction marker that a crash has taken from the end of all replicas.
type LostMarker struct {
	ProducerID int64
	txnstate.Completion
}

// clockTolerance is how far a producer's clock may be ahead before its records count as written after a marker.
const clockTolerance = 5 * time.Second

// logTail is what the last batches of a replica show about its open transactions.
type logTail struct {
	replica       *Replica
	open          []txnstate.Open
	lastTimestamp int64
}

// findLostMarkers sets Replica.LostMarkers, and reports the lost ends for which they are the only proof.
func (s *Report) findLostMarkers(ctx context.Context) {
	suspects := s.mayHaveLostMarkers(ctx)
	byCluster := map[string][]logTail{}
	for _, r := range suspects {
		cluster := evidence.ClusterID(r.Partition.LogDir())
		byCluster[cluster] = append(byCluster[cluster], r.readTail(ctx, len(suspects)))
	}
	for cluster, tails := range byCluster {
		var open []txnstate.Open
		for _, tail := range tails {
			open = append(open, tail.open...)
		}
		completions := txnstate.ReadCompletions(ctx, s.store.Dirs(), cluster, open)
		for _, tail := range tails {
			tail.replica.LostMarkers = tail.lostMarkers(completions)
			tail.replica.PreparedCommits = tail.preparedCommits(completions)
			s.reportLostMarkers(tail.replica)
		}
	}
}

// mayHaveLostMarkers returns the replicas in which a power cut has left a transaction open, and which no replica is ahead of.
func (s *Report) mayHaveLostMarkers(ctx context.Context) (suspects []*Replica) {
	if s.BrokerRunning {
		return nil
	}
	showsPowerCut := map[*LogDir]bool{}
	for _, replicas := range s.Partitions() {
		open, allReplicasGiven := openAfterCrash(replicas)
		if !allReplicasGiven {
			continue
		}
		for _, r := range open {
			if _, decided := showsPowerCut[r.LogDir]; !decided {
				showsPowerCut[r.LogDir] = r.LogDir.showsPowerCut(ctx)
			}
			if showsPowerCut[r.LogDir] {
				suspects = append(suspects, r)
			}
		}
	}
	return suspects
}

// openAfterCrash returns the crashed replicas of a partition that are furthest ahead, and have an open transaction. It
// returns none if other damage may hide the marker.
func openAfterCrash(replicas []*Replica) (open []*Replica, allReplicasGiven bool) {
	mayHideMarker := func(r *Replica) bool { return r.loadedAsPartition() && r.logNeedsRepair() && !r.LostEnd }
	if slices.ContainsFunc(replicas, mayHideMarker) {
		return nil, false
	}
	ahead, allReplicasGiven := furthestLoaded(replicas)
	for _, r := range replicas {
		isAhead := r.loadedAsPartition() && compareEpochThenEnd(r, ahead) == 0
		if isAhead && r.HasOpenTransaction() && crash.HasCrashed(r.Partition) {
			open = append(open, r)
		}
	}
	return open, allReplicasGiven
}

// showsPowerCut tells a crashed log dir from a copy of a running broker, which lacks markers too if the coordinator's log was
// copied last.
func (d *LogDir) showsPowerCut(ctx context.Context) bool {
	hasTornLog := slices.ContainsFunc(d.Replicas, (*Replica).endsInTornBatch) && !d.isCopyOrArchive()
	return hasTornLog || !d.mayBeCopiedWhileRunning(ctx)
}

// endsInTornBatch is false for mere zeros, which a running broker has too with log.preallocate.
func (r *Replica) endsInTornBatch() bool {
	isTorn := func(f *finding.Finding) bool { return crash.MayBeLostEnd(f) && f.Code != finding.LogZeroTail }
	return r.LostEnd && slices.ContainsFunc(r.Findings, isTorn)
}

// readTail reads the end of one of so many logs.
func (r *Replica) readTail(ctx context.Context, logs int) logTail {
	type begun struct {
		producerEpoch int16
		leaderEpoch   int32
	}
	tail := logTail{replica: r}
	open := map[int64]begun{}
	markerTimes := map[int64]int64{}
	var nextOffset int64
	isWholeHistory := true
	lastEpoch := r.lastEpoch()
	r.eachBatch(ctx, r.TailOffset(logs), r.State.EndOffset, func(b *recordbatch.Batch) {
		isWholeHistory = isWholeHistory && b.BaseOffset() == nextOffset
		nextOffset = b.LastOffset() + 1
		lastEpoch = max(lastEpoch, b.PartitionLeaderEpoch) // the checkpoint of the epochs may be behind
		tail.lastTimestamp = b.MaxTimestamp
		switch _, isOpen := open[b.ProducerID]; {
		case b.IsControl():
			delete(open, b.ProducerID)
			markerTimes[b.ProducerID] = brokerTimeOf(b)
		case b.IsTransactional() && b.Count > 0 && !isOpen:
			open[b.ProducerID] = begun{b.ProducerEpoch, b.PartitionLeaderEpoch}
		}
	})
	if nextOffset != r.State.EndOffset { // the unread batches may have the markers
		return tail
	}
	for _, producer := range slices.Sorted(maps.Keys(open)) {
		if wentOnAfterRestart := open[producer].leaderEpoch < lastEpoch; wentOnAfterRestart {
			continue
		}
		previousMarker, hasMarker := markerTimes[producer]
		if !hasMarker && !isWholeHistory {
			previousMarker = txnstate.UnknownTime
		}
		tail.open = append(tail.open, txnstate.Open{
			Topic:              r.Name.Topic,
			Partition:          r.Name.Partition,
			ProducerID:         producer,
			Epoch:              open[producer].producerEpoch,
			PreviousMarker:     previousMarker,
			OnCoordinatorClock: r.isOnOnlyBroker(),
		})
	}
	return tail
}

func (r *Replica) isOnOnlyBroker() bool {
	cluster := r.LogDir.Evidence.Cluster
	return cluster != nil && len(cluster.Brokers) <= 1 && len(r.Copies.Others) == 0
}

// brokerTimeOf returns when a broker wrote a marker. A repair dates its markers by the producer's clock.
func brokerTimeOf(marker *recordbatch.Batch) int64 {
	if logcheck.SubstitutesLostData(marker) {
		return txnstate.UnknownTime
	}
	return marker.MaxTimestamp
}

// lostMarkers leaves out a transaction if the log went on after its completion, because that marker wasn't at the end.
func (tail logTail) lostMarkers(completions map[txnstate.Open]txnstate.Completion) (lost []LostMarker) {
	for _, t := range tail.open {
		completion, found := completions[t]
		isComplete := found && !completion.OnlyPrepared
		if isComplete && tail.lastTimestamp <= completion.Timestamp+clockTolerance.Milliseconds() {
			lost = append(lost, LostMarker{t.ProducerID, completion})
		}
	}
	return lost
}

func (tail logTail) preparedCommits(completions map[txnstate.Open]txnstate.Completion) (producerIDs []int64) {
	for _, t := range tail.open {
		if c := completions[t]; c.OnlyPrepared && c.Committed && !c.MayBeLater {
			producerIDs = append(producerIDs, t.ProducerID)
		}
	}
	return producerIDs
}

// reportLostMarkers reports one lost offset for each lost marker, unless other files have already proved a loss.
func (s *Report) reportLostMarkers(r *Replica) {
	if r.LostMarkers == nil || r.State.Missing != nil {
		return
	}
	claim := finding.Claim{
		File:       r.LostMarkers[0].Path,
		Says:       "this log lacks the marker of " + text.Count(len(r.LostMarkers), "completed transaction"),
		LastOffset: r.State.EndOffset + int64(len(r.LostMarkers)) - 1,
	}
	known := len(r.State.Findings)
	r.State = r.LogDir.Evidence.WithLostEnd(r.Partition, r.State, claim)
	for _, f := range r.State.Findings[known:] {
		r.Findings = append(slices.Clip(r.Findings), &f)
		s.Add(r.problemOf(&f))
	}
	r.noteLostEnd()
}
