package remotelog

import (
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// Broker is the broker whose local segments are in question. It has read __remote_log_metadata from that topic's
// leaders, so it may have deleted a segment whose upload a lagging replica doesn't list, even if that replica is its own.
type Broker struct {
	Node int32
	// Metadata is the end of its own metadata log, and Topic is __remote_log_metadata there. They show the ISRs at the
	// end of its last run. If Topic is nil, no replica is known to lag.
	Metadata *cluster.Image
	Topic    *cluster.Topic
}

// mayKnowMoreThan reports whether a node's replica of __remote_log_metadata was out of sync when the broker last ran.
func (b Broker) mayKnowMoreThan(node, partition int32) bool {
	if b.Topic == nil || b.Topic.Partitions[partition] == nil || node < 0 {
		return false
	}
	state := b.Topic.Partitions[partition]
	hasAllCommitted := slices.Contains(state.ISR, node) || slices.Contains(state.ELR, node)
	stoppedWithBroker := node == b.Node && b.Metadata.LeftISRInShutdown(cluster.Replica{Topic: b.Topic.ID, Partition: partition, Node: node})
	return !hasAllCommitted && !stoppedWithBroker
}
