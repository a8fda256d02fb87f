package salvage

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/statefile"
)

// lineage is the history of a partition's leaders.
type lineage struct {
	// history is that of the replica with the highest leader epoch, which the others
	// would follow. authority is its path.
	history   leaderepoch.History
	authority string
}

// contradicts reports whether a batch is one that its replica would truncate as a
// follower: its leader replies with the end offset of the epoch (KIP-101, KIP-279), and it
// removes everything after that. The histories decide, because no checksum covers the
// epoch of a batch. right is the partition's epoch at the offset.
func (l *lineage) contradicts(c *candidate) (right int32, diverged bool) {
	if c.first < c.stream.replica.divergence || c.batch.PartitionLeaderEpoch < 0 {
		return 0, false
	}
	right, _ = l.history.At(c.first)
	return right, right != c.batch.PartitionLeaderEpoch
}

// trace finds the history of the partition, and where each replica leaves it.
func (j *Job) trace(ctx context.Context) (err error) {
	var authority *Replica
	var derived []*Replica
	for i := range j.Replicas {
		r := &j.Replicas[i]
		if r.divergence = math.MaxInt64; r.partition != nil {
			r.history = r.partition.SoundEpochs()
		}
		if len(r.history) == 0 && len(j.Replicas) > 1 {
			if r.history, err = r.readHistory(ctx); err != nil {
				return err
			}
			derived = append(derived, r)
		}
	}
	for i := range j.Replicas {
		r := &j.Replicas[i]
		for _, d := range derived {
			d.history = completed(d.history, r.history)
		}
		if authority == nil || r.history.Latest() > authority.history.Latest() {
			authority = r
		}
	}
	j.lineage = lineage{authority.history, authority.Path}
	for i := range j.Replicas {
		r := &j.Replicas[i]
		for _, e := range slices.Concat(r.history, authority.history) {
			mine, known := r.history.At(e.StartOffset)
			if right, too := authority.history.At(e.StartOffset); known && too && mine != right {
				r.divergence = min(r.divergence, e.StartOffset)
			}
		}
	}
	return nil
}

// completed adds to a history that was read from batches what damage or compaction hides
// there. Two replicas that share an epoch share everything before it.
func completed(h, other leaderepoch.History) leaderepoch.History {
	for i, e := range slices.Backward(other) {
		if _, shared := slices.BinarySearchFunc(h, e, byEpochOnly); !shared {
			continue
		}
		all := slices.Concat(h, other[:i+1])
		slices.SortFunc(all, func(a, b statefile.EpochEntry) int {
			return cmp.Or(byEpochOnly(a, b), cmp.Compare(a.StartOffset, b.StartOffset))
		})
		if all = slices.CompactFunc(all, func(a, b statefile.EpochEntry) bool { return a.Epoch == b.Epoch }); leaderepoch.Sound(all) {
			return all
		}
		break
	}
	return h
}

func byEpochOnly(a, b statefile.EpochEntry) int { return cmp.Compare(a.Epoch, b.Epoch) }

// readHistory reads a replica's history from the headers of all its batches.
func (r *Replica) readHistory(ctx context.Context) (leaderepoch.History, error) {
	var h leaderepoch.Builder
	s := newStream(ctx, r, r.logs(), &Options{Heal: true}, new(reporter))
	defer s.stop()
	for {
		c, err := s.next()
		if c == nil || err != nil {
			return h.History(), err
		}
		h.Add(&c.batch)
		c.release()
	}
}

// checkpointFor returns the leader-epoch-checkpoint of the result: the history,
// restricted to the kept offsets, if it agrees with the batches; otherwise the
// epochs of the batches.
func checkpointFor(h, batches leaderepoch.History, start, end int64) []statefile.EpochEntry {
	if !agrees(h, batches) {
		h = batches
	}
	epochs := leaderepoch.NewCache(h)
	for _, e := range batches {
		if latest, known := epochs.Latest(); !known || e.Epoch > latest.Epoch {
			epochs.Assign(e.Epoch, e.StartOffset)
		}
	}
	epochs.TruncateFromEnd(end)
	epochs.TruncateFromStart(start)
	return epochs.Entries
}

// agrees reports whether the epochs of the batches match a history, as far as
// it reaches.
func agrees(h, batches leaderepoch.History) bool {
	if !leaderepoch.Sound(h) {
		return false
	}
	for _, e := range batches {
		if epoch, known := h.At(e.StartOffset); known && epoch != e.Epoch && e.Epoch <= h.Latest() {
			return false
		}
	}
	return true
}
