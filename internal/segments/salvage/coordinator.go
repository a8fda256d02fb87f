package salvage

import (
	"cmp"
	"sync"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// If a partition has lost the marker of a transaction, __transaction_state may still show the outcome. This file looks
// it up for a stretch. For example, if a producer has batches at 10 to 19 and its next one at 50, and 30 to 39 are
// lost, the marker may have been there.
//
// The lookup needs transaction version 2 (KIP-890), in which every commit or abort raises the producer epoch, so that
// the epoch identifies the transaction.

// coordinatorsOf returns a lookup in the log dirs that the user gave, and in those of the replicas that haven't
// diverged from the salvaged log. Producer ids are only unique within a cluster, so only one cluster counts. If cluster
// is "", that is the first one that a replica's log dir names. The logs are read at the first lookup.
func coordinatorsOf(s *store.Store, cluster string, replicas []witness) outcomeLookup {
	read := sync.OnceValue(func() txnstate.Endings {
		if len(replicas) == 0 && cluster == "" {
			return nil // batches from a disk image may belong to any cluster
		}
		var dirs []*logdir.Dir
		for _, r := range replicas {
			dir := r.LogDir()
			cluster = cmp.Or(cluster, dir.ClusterID())
			diverged := r.divergence != leaderepoch.NoLimit
			if dir != nil && !diverged {
				dirs = append(dirs, dir)
			}
		}
		return s.Endings(cluster, dirs...)
	})
	return func(t *stretch) Outcome {
		switch committed, known := read().Of(t.ProducerID, t.last.ProducerEpoch); {
		case !known:
			return ""
		case committed:
			return Commit
		}
		return Abort
	}
}
