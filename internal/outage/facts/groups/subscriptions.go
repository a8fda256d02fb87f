package groups

// This file collects the topics that each group has read at any time of a log. Consumers are often stopped before their
// broker, so the members at the end of the log don't show them.

import (
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// subscriptions is a set. A nil one collects nothing.
type subscriptions map[subscription]bool

// subscription has either the name or the id of a topic.
type subscription struct {
	group   string
	topic   string
	topicID statefile.UUID
}

func (all subscriptions) add(group string, names ...string) {
	if all == nil {
		return
	}
	for _, topic := range names {
		all[subscription{group: group, topic: topic}] = true
	}
}

// addMember also takes the ids in the assignment, because a member that subscribes to a pattern names no topic.
func (all subscriptions) addMember(group string, m *Member) {
	if all == nil {
		return
	}
	all.add(group, m.Subscribed...)
	for _, assigned := range m.Assigned {
		if assigned.TopicID != nil {
			all[subscription{group: group, topicID: *assigned.TopicID}] = true
		}
	}
}

// withAllMembers makes a visitor that skips replaced records decode those with the members of classic groups.
func withAllMembers(v topiclog.Visitor) topiclog.Visitor {
	skips := v.Undecoded
	v.Undecoded = func(topic topics.Topic, b *recordbatch.Batch, r *recordbatch.Record) bool {
		return !topics.IsClassicGroup(r.Key) && skips(topic, b, r)
	}
	return v
}
