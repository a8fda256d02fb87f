package align

import (
	"context"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// Result is the outcome of comparing the replicas of a compacted partition.
type Result struct {
	Replicas []Difference // in the order in which the replicas were given
	// CleanedTo is the offset below which any replica may have been compacted. It is math.MaxInt64
	// if the checkpoints don't bound it.
	CleanedTo int64
}

// Difference lists the records that one replica wrongly lacks or wrongly keeps. Each span reaches
// from the first offset of a batch to the last offset of one.
type Difference struct {
	// Lost are gaps without visible damage in which another replica has records that compaction
	// can't remove. They never include offsets outside the replica's log, or losses that an earlier
	// repair has marked with a placeholder batch. For example, compaction can't remove the latest value of a key.
	Lost offsets.Spans
	// Unproved is the part of Lost that could also be deleted keys, if the other replica missed
	// their tombstones. There is no evidence that it did.
	Unproved offsets.Spans
	// Damaged are batches that other replicas have, where this one has damaged bytes or no .log.
	Damaged offsets.Spans
	// Differs are batches whose records differ from the majority. On a tie, they are listed for all
	// replicas.
	Differs offsets.Spans
	// Deleted are batches in which this replica still has keys that the others have deleted,
	// because it was offline for longer than delete.retention.ms.
	Deleted offsets.Spans
}

// Lost compares the replicas of a compacted partition, and finds the gaps that compaction can't
// explain. It fails if a file can't be read, or records that matter can't be decoded.
func Lost(ctx context.Context, s *store.Store, replicas []*logdir.Partition) (result *Result, err error) {
	p := &Partition{LogStart: situation.SharedLogStartOf(replicas), DeleteRetentionMs: math.MaxInt64}
	// A view keeps a replica's files open, so that they are read as of one moment. It is only valid inside its
	// callback, so the callbacks are nested.
	var openViews func(rest []*logdir.Partition) error
	openViews = func(rest []*logdir.Partition) error {
		if len(rest) == 0 {
			result, err = p.difference(ctx)
			return err
		}
		return rest[0].View(ctx, func(v *logdir.View) error {
			if err := v.Unread(); err != nil { // some of its files can't be read
				return err
			}
			p.add(s, v, len(replicas))
			return openViews(rest[1:])
		})
	}
	err = openViews(replicas)
	return result, err
}

// add adds the replica v to the comparison, with the files that it has after the broker's next startup. s supplies the
// topic's settings, and replicas is the total number of replicas that will be added.
func (p *Partition) add(s *store.Store, v *logdir.View, replicas int) {
	config := s.Config(v.Partition)
	r := Replica{
		Path: v.Path, Logs: intact.Served(v), Listing: v.Loaded(), Compaction: s.Compaction(v.Partition),
		KeepsHead: s.KeepsHead(v.Partition), // the topic is only compacted, so retention deletes no segments
	}
	p.Replicas = append(p.Replicas, r)
	// If the replicas disagree about the cleanup policy, compact wins over delete, and both win over unknown.
	p.Policy = max(p.Policy, r.Compaction.Policy)
	p.DeleteRetentionMs = min(p.DeleteRetentionMs, config.DeleteRetentionMs.Value)
	// Partial means that the partition may have more replicas than those that are compared.
	p.Partial = p.Partial || replicas < replicationFactor(config.Topic, v.ParsedName.Partition)
}

// replicationFactor returns how many replicas a partition has. Without metadata, it assumes
// the usual number. Two given replicas then count as Partial, so that a gap beyond both cleaner offsets isn't taken for
// a loss: a third broker may have compacted further, and a follower copies its leader's gaps.
func replicationFactor(topic *cluster.Topic, partition int32) int {
	if topic == nil || topic.Partitions[partition] == nil {
		return 3
	}
	return len(topic.Partitions[partition].Replicas)
}

// difference compares the replicas that were added. It finds the seams, which are places without visible damage where a
// replica has fewer records than another replica, the holder. Each seam goes into the result by its cause. For example,
// only the holder has the value of key k at offset 10:
//
//	k occurs again at 20, which the cleaner has reached    compaction, which isn't reported
//	the holder was offline, and missed a tombstone for k   Deleted, for the holder
//	neither                                                Lost, for the replica without the value
func (p *Partition) difference(ctx context.Context) (*Result, error) {
	result := &Result{Replicas: make([]Difference, len(p.Replicas))}
	if len(p.Replicas) < 2 {
		return result, nil
	}
	// Trace finds where each replica diverges from the partition's leader epochs. Heal lets findSeams use damaged
	// batches that can be corrected with proof.
	if err := p.Trace(ctx); err != nil {
		return nil, err
	}
	s, err := p.findSeams(ctx, intact.Options{Heal: true})
	if err != nil {
		return nil, err
	}
	if s.err != nil { // some records couldn't be decoded
		return nil, s.err
	}
	causes := classifySeams(s)
	result.CleanedTo = s.cleaners.reach() // the offset below which records may have been compacted
	for id, cause := range causes.bySeam {
		at := s.seams[id]
		diff := &result.Replicas[id.replica]
		if cause == lost || cause == likelyLost {
			diff.Lost = append(diff.Lost, at.Span)
		}
		if cause == likelyLost { // only tombstones that have since expired could explain the gap
			diff.Unproved = append(diff.Unproved, at.Span)
		}
		// If tombstones have deleted the records, the fault is with the holders. cause sums up all holders, so each one
		// is only blamed if its own records lead to the same conclusion.
		for holder, held := range at.byHolder {
			if cause.meansDeleted() && causes.causeAccordingTo(holder, at).meansDeleted() {
				result.Replicas[holder].Deleted = append(result.Replicas[holder].Deleted, held.batches...)
			}
		}
	}
	belowLogStart := offsets.Between(0, p.LogStart) // deleted records aren't needed
	for i := range result.Replicas {
		diff := &result.Replicas[i]
		diff.Lost = offsets.Union(diff.Lost...)
		diff.Unproved = offsets.Union(diff.Unproved...)
		diff.Deleted = offsets.Union(diff.Deleted...)
		diff.Damaged = s.damaged[i].Minus(belowLogStart)
		diff.Differs = s.differs[i].Minus(belowLogStart)
	}
	return result, nil
}
