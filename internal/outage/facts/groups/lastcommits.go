package groups

// This file finds the groups that may go back to older offsets, because __consumer_offsets has lost records. Nobody knows
// what those were, so a group is only safe if it has committed each of its partitions again afterwards:
//
//	the log    a0 a1 b0 b1 ?? ?? a0 a1 b0
//
// Group a is safe, whereas b may have lost a commit of its partition 1.

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// LastCommits says where in one partition of __consumer_offsets each group last committed each partition that it may read.
type LastCommits struct {
	consumed *consumedTopics
	// byGroup has the offsets of the records. A transaction's records only count once it is committed.
	byGroup map[string]map[partition]int64
}

// neverCommitted is for a partition without a valid commit in the intact records.
const neverCommitted = -1

// NewLastCommits returns a LastCommits that has no group yet.
func NewLastCommits(s *store.Store) *LastCommits {
	return &LastCommits{consumed: newConsumedTopics(s), byGroup: map[string]map[partition]int64{}}
}

// Add replays the intact batches of a replica up to an offset, or topiclog.All. One replica may have what another has lost.
func (c *LastCommits) Add(ctx context.Context, replica *logdir.Partition, last int64) error {
	logs, err := topiclog.Logs(ctx, []*logdir.Target{{Path: replica.Path, Partition: replica}}, topics.ConsumerOffsets)
	im := newImage(c.consumed.store.Version())
	im.aborted = map[groupPartition]bool{}
	im.subscriptions = subscriptions{}
	const predictsLoad = false
	budget := int64(mostHealed)
	noteDamage := func(f finding.Finding) {
		if size := min(f.EndPosition-f.Position, budget/2); f.Code.Class() == finding.BrokenBytes && size > 0 {
			budget -= max(size, leastCharged)
			c.addDamaged(ctx, replica, &f, size)
		}
	}
	_, readErr := topiclog.Replay(ctx, logs, last, withAllMembers(im.visitor(typed.Newest, predictsLoad, topiclog.Unrated(noteDamage))))
	for _, g := range im.list(c.consumed.name) {
		if g.mayCommitOffsets() {
			c.addGroup(&g)
		}
	}
	for s := range im.subscriptions {
		c.addSubscription(s)
	}
	for key := range im.aborted {
		c.note(key.group, key.partition, neverCommitted)
	}
	return errors.Join(err, readErr)
}

// mostHealed limits the damaged bytes of a replica in which commits are looked for. Each place counts as leastCharged.
const (
	mostHealed   = 8 << 20
	leastCharged = 4 << 10
)

// addDamaged notes the commits that can still be read in the first bytes of a fault.
func (c *LastCommits) addDamaged(ctx context.Context, replica *logdir.Partition, f *finding.Finding, size int64) {
	log, _, err := replica.OpenFile(f.File)
	if err != nil {
		return // the replay has just read it, and reports if that fails
	}
	defer log.Close()
	data := make([]byte, size)
	n, _ := log.ReadAt(data, f.Position)
	for _, commit := range commitsInDamage(ctx, data[:n], max(0, f.Offset)) {
		c.note(commit.group, commit.partition, neverCommitted)
	}
}

// mayCommitOffsets is false for a share group, and for one that only coordinates, such as the workers of Kafka Connect.
func (g *Group) mayCommitOffsets() bool {
	hasOtherProtocol := g.Type == Classic && g.ProtocolType != "" && g.ProtocolType != topics.ConsumerProtocol
	return len(g.Offsets) > 0 || g.Type != Share && !hasOtherProtocol
}

func (c *LastCommits) addGroup(g *Group) {
	if c.byGroup[g.Name] == nil {
		c.byGroup[g.Name] = map[partition]int64{}
	}
	for _, o := range g.Offsets {
		if o.Pending {
			o.RecordOffset = neverCommitted
		}
		c.note(g.Name, partition{o.Topic, o.Partition}, o.RecordOffset)
	}
	if g.Type == Streams { // its assignments name tasks
		return
	}
	for _, m := range g.Members {
		for _, assigned := range m.Assigned {
			for _, number := range assigned.Partitions {
				c.note(g.Name, partition{assigned.Topic, number}, neverCommitted)
			}
		}
	}
}

// addSubscription ignores a group or a topic that has been deleted since.
func (c *LastCommits) addSubscription(s subscription) {
	topic := s.topic
	if topic == "" {
		topic = c.consumed.name(s.topicID)
	}
	if c.byGroup[s.group] != nil && c.consumed.partitionsOf(topic) > 0 {
		c.note(s.group, partition{topic, 0}, neverCommitted)
	}
}

func (c *LastCommits) note(group string, p partition, recordOffset int64) {
	if p.topic == "" { // only its id is known, so its commits can't be matched
		return
	}
	commits := c.byGroup[group]
	if commits == nil {
		commits = map[partition]int64{}
		c.byGroup[group] = commits
	}
	if known, isKnown := commits[p]; !isKnown || recordOffset > known {
		commits[p] = recordOffset
	}
}

// NoneAfter returns the groups that may have had their last commit of some partition at or before an offset, in order.
func (c *LastCommits) NoneAfter(offset int64) []string {
	isSafe := func(group string) bool { return c.hasAllAfter(c.byGroup[group], offset) }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.byGroup)), isSafe)
}

// hasAllAfter requires a commit for every partition of the group's topics. Compaction leaves only one record for each, so
// a loss can take the only sign that the group reads it.
func (c *LastCommits) hasAllAfter(commits map[partition]int64, offset int64) bool {
	committed := map[string]int{}
	highest := map[string]int{}
	for p, recordOffset := range commits {
		if recordOffset <= offset {
			return false
		}
		committed[p.topic]++
		highest[p.topic] = max(highest[p.topic], int(p.number))
	}
	for topic, count := range committed {
		if count < max(highest[topic]+1, c.consumed.partitionsOf(topic)) {
			return false
		}
	}
	return len(commits) > 0
}
