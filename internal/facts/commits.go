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

// findCommitsPastEnd reads the committed offsets from __consumer_offsets, and compares them with the log ends. It
// only considers partitions whose replicas were all given to kafsck, because otherwise the given ones may only be
// lagging.
func (s *Report) findCommitsPastEnd(ctx context.Context) {
	complete := make(map[topicPartition]*Replica)
	var offsetsSize int64
	for _, replicas := range s.Partitions() {
		// ahead are the replicas with the most advanced log. There are none if any replica's log has a problem.
		ahead, allReplicasGiven := furthest(replicas)
		if len(ahead) == 0 {
			continue
		}
		r := ahead[0]
		if r.Name.Topic == topics.ConsumerOffsets.String() {
			offsetsSize += storedSize(r.Partition)
		} else if allReplicasGiven {
			complete[topicPartition{r.Name.Topic, r.Name.Partition}] = r
		}
	}
	// Nothing is compared while a broker is running, because its logs may still grow.
	if s.BrokerRunning || len(complete) == 0 || offsetsSize == 0 || !s.canAffordReplay(offsetsSize) {
		return
	}
	damaged := false
	result, err := groups.Load(ctx, s.store, groups.All, func(f finding.Finding) { damaged = damaged || f.Severity == finding.Error })
	if err != nil || damaged {
		return // a later commit may be unread; the check has reported why
	}
	for _, group := range result.Groups {
		for _, o := range group.Offsets {
			// A Pending commit belongs to a transaction that is still open, and hasn't taken effect.
			if r := complete[topicPartition{o.Topic, o.Partition}]; r != nil && o.PastEnd() && !o.Pending {
				s.addCommitPastEnd(CommitPastEnd{Replica: r, Offset: int64(o.Offset), LogEnd: o.Log.End})
			}
		}
	}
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
