package facts

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/facts/groups"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
)

// CommitPastEnd is the highest offset that a group has committed in a partition, if no replica's
// log reaches it. Its consumers then reset their position, or skip the next records. That doesn't
// hold back the startup, because only a running broker can change a committed offset.
type CommitPastEnd struct {
	Replica        *Replica // one of those that are furthest ahead
	Offset, LogEnd int64
}

// findCommitsPastEnd compares the committed offsets with the partitions of which all replicas
// were given. Any other replica may only be lagging.
func (s *Report) findCommitsPastEnd(ctx context.Context) {
	complete := make(map[topicPartition]*Replica)
	var offsetsSize int64
	for _, replicas := range s.Partitions() {
		ahead, seenAll := furthest(replicas)
		if len(ahead) == 0 {
			continue
		}
		r := ahead[0]
		if r.Name.Topic == topics.ConsumerOffsets.String() {
			offsetsSize += storedSize(r.Partition)
		} else if seenAll {
			complete[topicPartition{r.Name.Topic, r.Name.Partition}] = r
		}
	}
	if s.Live || len(complete) == 0 || offsetsSize == 0 || !s.mayReplay(offsetsSize) {
		return
	}
	damaged := false
	result, err := groups.Load(ctx, s.store, groups.All, func(f finding.Finding) { damaged = damaged || f.Severity == finding.Error })
	if err != nil || damaged {
		return // a later commit may be unread; the check has reported why
	}
	for _, group := range result.Groups {
		for _, o := range group.Offsets {
			if r := complete[topicPartition{o.Topic, o.Partition}]; r != nil && o.PastEnd() && !o.Pending {
				s.addCommitPastEnd(CommitPastEnd{Replica: r, Offset: int64(o.Offset), LogEnd: o.Log.End})
			}
		}
	}
}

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

// mayReplay reports whether the depth of the check allows replaying so many bytes of coordinators' logs.
func (s *Report) mayReplay(size int64) bool { return s.options.Depth == Full || size <= mostReplayed }

// storedSize returns the size of a partition's logs in bytes.
func storedSize(p *logdir.Partition) (size int64) {
	for _, log := range p.Logs() {
		size += log.Stored
	}
	return size
}
