package facts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Every KRaft node has a copy of the metadata log, __cluster_metadata-0. This file compares those copies, and adds a
// finding to the Report if they have diverged unnoticed.

// findDivergedMetadataLogs finds copies of the metadata log that differ from the controllers' copy at the same offset
// and epoch. That happens when a leader loses its last records and writes new ones. Raft considers such copies
// equal, so it never truncates them.
func (s *Report) findDivergedMetadataLogs(ctx context.Context) {
	// Group the undamaged copies by cluster.
	clusters := map[*evidence.Cluster][]*Replica{}
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			isMetadataLog := r.Name.IsMetadata() && r.loadedAsPartition() && d.Evidence.Cluster != nil
			if isMetadataLog && !slices.ContainsFunc(r.Findings, (*finding.Finding).DamagesLog) {
				clusters[d.Evidence.Cluster] = append(clusters[d.Evidence.Cluster], r)
			}
		}
	}
	for _, copies := range clusters {
		// Compare the copy of each other stopped node with the one that is most likely the leader's.
		leader := slices.MaxFunc(copies, likelierLeader)
		for _, r := range copies {
			if r.LogDir.Evidence.NodeID() != leader.LogDir.Evidence.NodeID() && !r.LogDir.Evidence.BrokerRunning {
				s.compareWithLeader(ctx, r, leader)
			}
		}
	}
}

// loadedAsPartition reports whether the broker loads this directory as the partition: it has no suffix such as -delete,
// and startup neither deletes it nor renames it to -stray.
func (r *Replica) loadedAsPartition() bool {
	wasRead := r.Partition != nil && r.State != nil
	return wasRead && r.Name.Marker == logdir.NoMarker && r.State.StartupAction == evidence.Stays
}

// likelierLeader is positive if a is more likely the leader's copy than b. It prefers a controller, and then the copy
// that would win an election.
func likelierLeader(a, b *Replica) int {
	votes := func(r *Replica) bool { return r.LogDir.Evidence.Broker.Role == evidence.RoleController }
	return cmp.Or(order.TrueFirst(votes(b), votes(a)), compareEpochThenEnd(a, b))
}

// compareEpochThenEnd orders replicas by the epoch of their last record, and then by their end.
func compareEpochThenEnd(a, b *Replica) int {
	return cmp.Or(cmp.Compare(a.lastEpoch(), b.lastEpoch()), cmp.Compare(a.State.EndOffset, b.State.EndOffset))
}

func (r *Replica) lastEpoch() int32 {
	for _, e := range slices.Backward(r.State.Epochs) {
		if e.StartOffset < r.State.EndOffset {
			return e.Epoch
		}
	}
	return -1
}

// compareWithLeader compares the offsets that both copies have. A quick check takes only
// the last one: that is where the node's next fetch fails.
func (s *Report) compareWithLeader(ctx context.Context, r, leader *Replica) {
	from, end := max(r.State.StartOffset, leader.State.StartOffset), min(r.State.EndOffset, leader.State.EndOffset)
	if from < 0 || from >= end {
		return
	}
	if s.options.Depth != Full {
		from = end - 1
	}
	own, ofLeader := r.headers(ctx, from, end), leader.headers(ctx, from, end)
	for len(own) > 0 && len(ofLeader) > 0 && own[0] == ofLeader[0] {
		own, ofLeader = own[1:], ofLeader[1:]
	}
	if len(own) == 0 || len(ofLeader) == 0 || own[0].epoch != ofLeader[0].epoch {
		return // the logs are equal, or their epochs differ, which Raft notices and fixes by truncating
	}
	f := finding.At(finding.ReplicaDiverged, r.Path)
	f.Offset, f.LastOffset = max(own[0].first, ofLeader[0].first), r.State.EndOffset-1
	f.Message = fmt.Sprintf("the metadata log differs from node %d's copy at offset %d, although both have epoch %d there", leader.LogDir.Evidence.NodeID(), f.Offset, own[0].epoch)
	f.Broker = "the node keeps metadata that the cluster doesn't have"
	// If the node's log ends in the middle of one of the leader's batches, it can't continue from there.
	endsInsideBatch := ofLeader[len(ofLeader)-1].last >= r.State.EndOffset
	if endsInsideBatch {
		f.Broker = "the node crashes at its first fetch"
	}
	r.Findings = append(r.Findings, &f)
	p := r.NewProblem(&f)
	p.FailsStartup = endsInsideBatch
	s.Add(p)
}

// header identifies a batch.
type header struct {
	first, last int64
	epoch       int32
	crc         uint32
}

func (r *Replica) headers(ctx context.Context, from, end int64) (all []header) {
	r.eachBatch(ctx, from, end, func(b *recordbatch.Batch) {
		all = append(all, header{b.BaseOffset(), b.LastOffset(), b.PartitionLeaderEpoch, b.CRC})
	})
	return all
}

// eachBatch visits the headers of the batches with offsets from from to before end. It stops
// at whatever can't be read: the check of the files reports that.
func (r *Replica) eachBatch(ctx context.Context, from, end int64, visit func(*recordbatch.Batch)) {
	_ = r.Partition.View(ctx, func(v *logdir.View) error {
		// From and OnlyFrom only let the scan skip batches before and after that offset, so the range is
		// checked again here.
		for b, err := range v.Batches(logdir.ScanOptions{From: from, OnlyFrom: end == from+1, Headers: true}) {
			if err != nil || b.BaseOffset() >= end {
				break
			}
			if b.LastOffset() >= from {
				visit(b)
			}
		}
		return nil
	})
}
