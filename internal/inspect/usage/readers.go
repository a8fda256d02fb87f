package usage

import (
	"context"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// This file finds out how far the consumer groups have read, so that the records which they still need are deleted last.

// Reader is a group that consumes a topic, and how many records of a Proposal it hasn't read.
type Reader struct {
	Group  string `json:"group"`
	Unread int64  `json:"unread"`
}

// progress has the first offset that a group hasn't read, by partition. A partition without a commit counts as unread.
type progress map[int32]int64

// consumers has the progress of each group that consumes a topic, by topic and then by group.
type consumers map[string]map[string]progress

// loadConsumers replays the groups. complete means that no group can be missing from the result.
func loadConsumers(ctx context.Context, s *store.Store) (all consumers, complete bool) {
	if dirs := s.Dirs(); len(dirs) == 1 && dirs[0].ReadOffset().OK() { // Graylog is the only reader of its journal
		lastProcessed := dirs[0].ReadOffset().Value
		return consumers{logdir.GraylogTopic: {"Graylog": {0: lastProcessed + 1}}}, true
	}
	damaged := false
	result, err := groups.Load(ctx, s, groups.Options{At: typed.Newest, WholeLogDirs: true}, topiclog.Unrated(func(f finding.Finding) {
		damaged = damaged || f.Severity == finding.Error && !f.Code.IsTail()
	}))
	all = consumers{}
	for i := range result.Groups {
		all.add(&result.Groups[i])
	}
	// An error is no failure of usage: it mostly means that the paths have no partition of __consumer_offsets.
	return all, result.Complete && result.Skipped == 0 && !damaged && err == nil
}

func (c consumers) add(g *groups.Group) {
	for _, m := range g.Members { // they may not have committed anything yet
		for _, topic := range m.Subscribed {
			c.register(topic, g.Name)
		}
		for _, assigned := range m.Assigned {
			c.register(assigned.Topic, g.Name)
		}
	}
	for i := range g.Offsets {
		c.register(g.Offsets[i].Topic, g.Name)
	}
	for i := range g.ShareOffsets {
		c.register(g.ShareOffsets[i].Topic, g.Name)
	}
	for _, p := range g.Progress() {
		c.register(p.Topic, g.Name)[p.Partition] = p.Now().At
	}
}

// register notes that a group consumes a topic, and returns its progress there.
func (c consumers) register(topic, group string) progress {
	if c[topic] == nil {
		c[topic] = map[string]progress{}
	}
	if c[topic][group] == nil {
		c[topic][group] = progress{}
	}
	return c[topic][group]
}

// readers returns the groups that consume a partition's topic, by name, with what they haven't read of the offsets
// from first to before end.
func (c consumers) readers(name logdir.PartitionDir, first, end int64) (list []Reader) {
	for _, group := range slices.Sorted(maps.Keys(c[name.Topic])) {
		next := max(first, c[name.Topic][group][name.Partition])
		list = append(list, Reader{Group: group, Unread: max(0, end-next)})
	}
	return list
}

// IsUnread reports whether a group hasn't read all records of the proposal.
func (p *Proposal) IsUnread() bool { return lossRank(p.Readers) == rankUnread }

// lossRank returns the rank of unexpired records that have these readers.
func lossRank(readers []Reader) int {
	switch {
	case len(readers) == 0:
		return rankNoGroup
	case slices.ContainsFunc(readers, func(r Reader) bool { return r.Unread > 0 }):
		return rankUnread
	}
	return rankRead
}
