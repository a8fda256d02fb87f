package described

import (
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Switch is what the output of `kafka-topics.sh --describe` says about a boolean setting of a topic. In the summary,
// the first line about a topic, Kafka prints the settings that somebody has set, whether for the topic or for the
// broker that answers.
type Switch uint8

// The states of a switch. There are two for "false", because the output doesn't show a controller's settings. If a
// controller has the setting on, only the topic's own value overrides it.
const (
	Unset Switch = iota
	On
	// Off is a "false" that may be the topic's own value, or inherited from a broker.
	Off
	// OffForTopic is the topic's own value: another topic lacks the setting, so it isn't inherited.
	OffForTopic
)

const uncleanKey = "unclean.leader.election.enable"

// UncleanElections returns the unclean.leader.election.enable of a topic in the output.
func (c *Cluster) UncleanElections(topic string) Switch {
	value, isSet := c.Topics[topic].Configs[uncleanKey]
	switch {
	case !isSet:
		return Unset
	case !strings.EqualFold(strings.TrimSpace(value), "false"):
		return On
	case c.UncleanUnsetSomewhere:
		return OffForTopic
	}
	return Off
}

// compareSettings notes whether any summary lacks uncleanKey. A broker's setting would appear in all of them.
func (c *Cluster) compareSettings() {
	for _, t := range c.Topics {
		if _, isSet := t.Configs[uncleanKey]; !isSet && !t.LacksSettings() {
			c.UncleanUnsetSomewhere = true
		}
	}
}

// MinISR returns the min.insync.replicas of a topic, or 0 if its summary doesn't name it.
func (t *Topic) MinISR() int {
	value, _ := strconv.Atoi(strings.TrimSpace(t.Configs["min.insync.replicas"]))
	return max(value, 0)
}

// Tiered reports whether the summary of a topic enables tiered storage.
func (t *Topic) Tiered() bool {
	return strings.EqualFold(strings.TrimSpace(t.Configs["remote.storage.enable"]), "true")
}

// TopicWithSettings returns a topic whose summary is in the output, or nil. If both id and the id in the summary are
// known, they must be equal. c may be nil.
func (c *Cluster) TopicWithSettings(name string, id statefile.UUID) *Topic {
	if c == nil {
		return nil
	}
	t := c.Topics[name]
	if t == nil || t.LacksSettings() {
		return nil
	}
	if id != statefile.ZeroUUID && t.ID != statefile.ZeroUUID && id != t.ID {
		return nil
	}
	return t
}

// LacksSettings reports whether the summary of a topic is missing. Options such as
// --under-replicated-partitions print none.
func (t *Topic) LacksSettings() bool { return t.PartitionCount == 0 }
