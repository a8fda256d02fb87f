package chaos

import (
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// lastCalm returns the number of the last batch before which no transaction is open.
func (h *history) lastCalm() int { return h.calm[len(h.calm)-1] }

// lag lets a follower miss the last batches, which are then not committed. It stays in sync,
// or it has led an epoch without a record and then left. lag returns how many batches it has.
func (d *Day) lag(follower *Replica) (shared int) {
	p := follower.partition
	shared = p.lastCalm()
	lastEpoch := p.batches[len(p.batches)-1].LeaderEpoch
	if shared == 0 || p.batches[shared-1].LeaderEpoch != lastEpoch || d.dice.IntN(3) == 0 {
		return len(p.batches)
	}
	follower.log, p.committed = p.batches[:shared], p.batches[shared].BaseOffset
	ledBefore := slices.ContainsFunc(p.Replicas, func(r *Replica) bool { return r.emptyEpoch > 0 })
	if !ledBefore && d.dice.IntN(2) == 0 {
		follower.InSync, follower.emptyEpoch = false, lastEpoch+1
	}
	return shared
}

// addLeftovers adds what remains of a deleted topic of the same name, or of a replica that was
// moved while its broker was down. The broker cleans these up at startup.
func (d *Day) addLeftovers(p *Partition) {
	if !p.Compacted {
		// Kafka keeps the cleaner's line of a topic that was deleted while the broker was down.
		disk := pick(d.dice, p.Replicas).disk
		disk.stale = append(disk.stale, batchtest.TopicPartitionOffset{Topic: p.Topic, Offset: 1 + d.dice.Int64N(3*int64(len(p.records)))})
	}
	away := slices.IndexFunc(d.Nodes, func(n *Node) bool {
		return !slices.ContainsFunc(p.Replicas, func(r *Replica) bool { return r.disk.node == n })
	})
	if away < 0 || d.ZooKeeper { // without metadata, a leftover looks like a replica
		return
	}
	former, shared := p, len(p.batches)/2
	if d.dice.IntN(2) == 0 {
		former = &Partition{Topic: p.Topic, history: newHistory(d.dice, false), id: d.newID(), committed: math.MaxInt64}
		shared = len(former.batches)
	}
	disk := pick(d.dice, d.Nodes[away].disks)
	left := &Replica{Path: filepath.Join(disk.path, p.Name()), partition: former, disk: disk, log: former.batches[:shared], divergence: math.MaxInt64}
	p.left, disk.replicas = left, append(disk.replicas, left)
	d.writeReplica(left, 0)
}
