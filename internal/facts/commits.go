package facts

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/facts/groups"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
)

// CommitPastEnd is the highest offset that a group has committed in a partition, if no replica's log reaches it.
// The group's consumers then reset their position, or skip the next records. kafsck doesn't count that as a reason
// not to start the broker, because only a running broker can change a committed offset.
type CommitPastEnd struct {
	Replica        *Replica // one of those that are furthest ahead
	Offset, LogEnd int64
}

// findCommitsPastEnd reads the committed offsets from __consumer_offsets, and compares them with the log ends. That
// also works while a broker is running, because the ends are read after the commits.
func (s *Report) findCommitsPastEnd(ctx context.Context) {
	compared := make(map[topicPartition]*Replica)
	var offsetsSize int64
	offsetsPartitions := 0
	for _, replicas := range s.Partitions() {
		if replicas[0].Name.Topic == topics.ConsumerOffsets.String() {
			offsetsSize += largestStoredSize(replicas)
			offsetsPartitions++
			continue
		}
		// ahead are the replicas with the most advanced log. There are none if any replica's log has a problem.
		ahead, allReplicasGiven := furthest(replicas)
		// If the metadata shows replicas that weren't given, the given ones may only be lagging.
		if len(ahead) > 0 && (allReplicasGiven || !ahead[0].Copies.Known) {
			compared[topicPartition{ahead[0].Name.Topic, ahead[0].Name.Partition}] = ahead[0]
		}
	}
	isSmallSingleBroker := s.mayBeOnlyBroker(offsetsPartitions) && offsetsSize <= FullUpTo
	affordable := isSmallSingleBroker || s.canAffordReplay(offsetsSize)
	if len(compared) == 0 || offsetsSize == 0 || !affordable {
		return
	}
	// The check has already reported any damage. The broker can't load a damaged commit either, so the others count.
	result, err := groups.Load(ctx, s.store, groups.All, func(finding.Finding) {})
	if err != nil {
		return // a later commit may be unread; the check has reported why
	}
	for _, group := range result.Groups {
		for _, o := range group.Offsets {
			// A Pending commit belongs to a transaction that is still open, and hasn't taken effect.
			isPastEnd := o.Truncation != nil && o.Truncation.Certain && !o.Pending
			if r := compared[topicPartition{o.Topic, o.Partition}]; r != nil && isPastEnd {
				s.addCommitPastEnd(CommitPastEnd{Replica: r, Offset: int64(o.Offset), LogEnd: o.Log.End})
			}
		}
	}
}

// mayBeOnlyBroker reports whether the log dirs may be the whole cluster. A single broker is the usual place for commits
// past the end, so even a quick check reads more for it. Without the cluster's metadata, the sign is that the broker has
// as many partitions of __consumer_offsets as Kafka creates by default.
func (s *Report) mayBeOnlyBroker(offsetsPartitions int) bool {
	if s.BrokerID < 0 || len(s.Unseen()) > 0 {
		return false
	}
	return s.Dirs[0].Evidence.Cluster != nil || offsetsPartitions >= groups.DefaultOffsetsPartitions
}

// largestStoredSize returns the storedSize of the largest replica.
func largestStoredSize(replicas []*Replica) (size int64) {
	for _, r := range replicas {
		if r.Partition != nil {
			size = max(size, storedSize(r.Partition))
		}
	}
	return size
}

// addCommitPastEnd records c, and keeps only the highest commit for each replica.
func (s *Report) addCommitPastEnd(c CommitPastEnd) {
	i := slices.IndexFunc(s.CommitsPastEnd, func(o CommitPastEnd) bool { return o.Replica == c.Replica })
	if i < 0 {
		s.CommitsPastEnd = append(s.CommitsPastEnd, c)
	} else if c.Offset > s.CommitsPastEnd[i].Offset {
		s.CommitsPastEnd[i] = c
	}
}

// mostReplayed is the size of the coordinators' logs, in bytes, up to which a quick check
// replays them.
const mostReplayed = 4 << 20

// canAffordReplay reports whether the check may read and replay so many bytes of coordinators' logs. A full check reads
// everything anyway, so only a quick one has a limit.
func (s *Report) canAffordReplay(size int64) bool {
	return s.options.Depth == Full || size <= mostReplayed
}

// storedSize returns the size of a partition's logs in bytes, without the holes of sparse files.
func storedSize(p *logdir.Partition) (size int64) {
	for _, log := range p.Logs() {
		size += log.AllocatedBytes
	}
	return size
}
