package facts

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file decides, once for all rules, whether a crash has taken records from a log dir. Only a power cut does that. A
// broker that was killed, or has halted on a full disk, has lost nothing that it had acknowledged. In a copy of a running
// broker, the logs only contradict each other because they were copied at different moments.

// PowerCut says how clearly a log dir has lost power since a broker last ran on it.
type PowerCut uint8

// The degrees.
const (
	NoPowerCut PowerCut = iota
	// PossiblePowerCut means that some logs end in bytes which may also have a harmless cause.
	PossiblePowerCut
	// LostPower means that any log may lack its last records, even if none of its own files shows that.
	LostPower
)

// powerCutOf returns the value of LogDir.PowerCut.
func (s *Report) powerCutOf(ctx context.Context, d *LogDir) PowerCut {
	if d.Place != situation.Crashed {
		return NoPowerCut
	}
	replicas := d.knownReplicas()
	isRepaired := func(r *Replica) bool { return r.endWasGivenUp(ctx) }
	hasRemnant := func(r *Replica) bool { return r.remnant != noRemnant }
	lacksMarker := func(r *Replica) bool { return s.allReplicasLackMarker(ctx, r) }
	switch {
	case slices.ContainsFunc(replicas, (*Replica).HasProvedLostEnd), d.remnantsShowPowerCut(), slices.ContainsFunc(replicas, isRepaired):
		return LostPower
	case !slices.ContainsFunc(replicas, hasRemnant):
		return NoPowerCut
	case slices.ContainsFunc(d.Replicas, lacksMarker):
		return LostPower
	}
	return PossiblePowerCut
}

// remnantsShowPowerCut reports whether several logs are incomplete, and one of them in a way that no interrupted write
// explains. A broker halts as soon as a write fails, so a full disk tears all its logs at the last moment.
func (d *LogDir) remnantsShowPowerCut() bool {
	incomplete := slices.DeleteFunc(d.knownReplicas(), func(r *Replica) bool { return !r.endsIncomplete() })
	crashedAt := d.lastBrokerTimestamp()
	return len(incomplete) > 1 && slices.ContainsFunc(incomplete, func(r *Replica) bool {
		if r.remnant == unwrittenData {
			return true
		}
		tornAt := r.tornAt(crashedAt)
		newest := max(tornAt, r.newestBatches().MaxTimestamp) // another producer's clock may be more exact
		return tornAt > 0 && newest < crashedAt-clockTolerance.Milliseconds()
	})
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

// endWasGivenUp reports whether a repair has given up the end of the log, and no leader epoch has begun since.
func (r *Replica) endWasGivenUp(ctx context.Context) (found bool) {
	if epochs := r.State.Epochs; len(epochs) > 0 && epochs[len(epochs)-1].StartOffset >= r.State.EndOffset {
		return false
	}
	if end := r.newestBatches(); end.PlaceholderBytes > 0 || end.Transactional {
		r.eachBatch(ctx, r.State.EndOffset-1, r.State.EndOffset, func(b *recordbatch.Batch) {
			found = logcheck.SubstitutesLostData(b) && !logcheck.IsAppendedMarker(b)
		})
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
