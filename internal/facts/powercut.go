package facts

import (
	"context"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file decides, once for all rules, whether a log dir has lost power. A killed broker has lost nothing. In a copy of
// a running broker, the logs only contradict each other because they were copied at different moments.

// PowerCut says how clearly a log dir has lost power since a broker last ran on it.
type PowerCut uint8

// The degrees.
const (
	NoPowerCut PowerCut = iota
	// PossiblePowerCut means that one log is torn, which killing a broker can do too. It takes a contradiction between a
	// partition and a transaction coordinator to show a loss.
	PossiblePowerCut
	// LostPower means that any log may lack its last records, even if none of its own files shows that.
	LostPower
)

// PowerCutOf decides for a log dir without checking it. It reads only the ends of the logs.
func PowerCutOf(ctx context.Context, s *store.Store, listing *logdir.Dir) PowerCut {
	d := (&Report{store: s}).dirOf(listing, listing.Path)
	d.readEnds(ctx, func(logdir.PartitionDir) bool { return d.Place == situation.Crashed })
	d.decidePowerCut(ctx)
	return d.PowerCut
}

// decidePowerCut sets ProvedLoss and PowerCut.
func (d *LogDir) decidePowerCut(ctx context.Context) {
	replicas := d.knownReplicas()
	torn := slices.DeleteFunc(slices.Clone(replicas), func(r *Replica) bool { return !r.isTorn() })
	d.ProvedLoss = slices.ContainsFunc(replicas, (*Replica).HasProvedLostEnd)
	isRepaired := func(r *Replica) bool { return r.endWasGivenUp(ctx) }
	switch {
	case d.Place != situation.Crashed:
		d.PowerCut = NoPowerCut
	case d.ProvedLoss, len(torn) > 1, slices.ContainsFunc(replicas, isRepaired):
		d.PowerCut = LostPower
	case len(torn) == 1:
		d.PowerCut = PossiblePowerCut
	}
}

func (s *Report) mayHaveLostPower() bool {
	return slices.ContainsFunc(s.Dirs, func(d *LogDir) bool { return d.PowerCut != NoPowerCut })
}

// mayBeCopiedWhileRunning reports whether the logs may show different moments, so that the coordinator's only seems to
// be behind.
func (d *LogDir) mayBeCopiedWhileRunning() bool {
	looksLikeKill := d.Place == situation.Crashed && d.PowerCut == NoPowerCut
	return looksLikeKill || d.Place == situation.PackedRunning
}

// HasProvedLostEnd reports whether a LostEnd has offsets that a repair must give up, unless another copy has them.
func (r *Replica) HasProvedLostEnd() bool { return r.LostEnd && r.State.Missing != nil }

// isTorn reports whether a LostEnd has left bytes that are neither a batch nor unused space.
func (r *Replica) isTorn() bool {
	return r.LostEnd && slices.ContainsFunc(r.Findings, func(f *finding.Finding) bool {
		isUnused := f.Code == finding.LogZeroTail && mayBePreallocated(r.Partition.Newest().Log.Size, f.Position)
		return crash.MayBeLostEnd(f) && !isUnused
	})
}

// mayBePreallocated reports whether the zeros from a position to the end of a log may come from log.preallocate, with
// which a running broker has them too. That setting is often unknown, but people choose round numbers for segment.bytes.
// The zeros of a power cut end where a batch did, or fill up the last page.
func mayBePreallocated(size, zerosFrom int64) bool {
	const pageSize = 4096
	isRound := size%1024 == 0 || size%1000 == 0 || size == math.MaxInt32
	return isRound && size-zerosFrom >= pageSize
}

// endWasGivenUp reports whether a repair has given up the end of the log, and no leader epoch has begun since.
func (r *Replica) endWasGivenUp(ctx context.Context) (found bool) {
	if epochs := r.State.Epochs; len(epochs) > 0 && epochs[len(epochs)-1].StartOffset >= r.State.EndOffset {
		return false
	}
	if end := r.newestBatches(); end.PlaceholderBytes > 0 || end.Transactional {
		r.eachBatch(ctx, r.State.EndOffset-1, r.State.EndOffset, func(b *recordbatch.Batch) { found = logcheck.SubstitutesLostData(b) })
	}
	return found
}

// newestBatches returns what the check has seen of the newest segment with batches.
func (r *Replica) newestBatches() logcheck.Map {
	for _, segment := range slices.Backward(r.Partition.Segments) {
		if end := r.State.SegmentEnds[segment.BaseOffset]; end.Batches > 0 {
			return end
		}
	}
	return logcheck.NewMap(0)
}

// isOnlyReplica reports whether the rules treat a replica as the only one. With ZooKeeper, no file lists the replicas.
// The rules then prepare for a single broker, and a repair changes nothing until the operator has confirmed that.
func (s *Report) isOnlyReplica(r *Replica) bool {
	if r.Copies.Known {
		return len(r.Copies.Others) == 0
	}
	return !r.Name.IsMetadata() && s.BrokerID >= 0 && !s.options.HasPeers
}

// isOnOnlyBroker is like isOnlyReplica for the whole cluster, in which one clock has then dated all markers.
func (s *Report) isOnOnlyBroker(r *Replica) bool {
	cluster := r.LogDir.Evidence.Cluster
	return s.isOnlyReplica(r) && (cluster == nil || len(cluster.Brokers) <= 1)
}
