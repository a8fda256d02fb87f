package described

import (
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// NoLeader is the leader of an offline partition. Kafka prints it as "none" or -1.
const NoLeader int32 = -1

// Cluster is what the output says. Options such as --topic and --unavailable-partitions
// filter it, so a partition that is absent is unknown, not deleted.
type Cluster struct {
	Topics map[string]*Topic
	// Saved is when its file was written, or zero. The output itself has no time.
	Saved time.Time
	// HasSummaries means that some topic has the line with its id and its settings.
	HasSummaries bool
	// Cut means that the output is incomplete: it ends within a row, which is left out, or
	// the tool failed after some rows.
	Cut bool
	// UncleanUnsetSomewhere means that the summary of some topic lacks unclean.leader.election.enable. The setting
	// then isn't a broker default, so the topics that show it have set it themselves.
	UncleanUnsetSomewhere bool
}

// Topic is a topic for which the output has at least one partition, or the summary. The summary is the line with the
// topic's id, partition count and configs.
type Topic struct {
	Name string
	// ID is zero before Kafka 2.8, and if the output has no summary of the topic.
	ID statefile.UUID
	// PartitionCount and ReplicationFactor are zero if the output has no summary.
	PartitionCount, ReplicationFactor int32
	// Configs are the settings that differ from Kafka's defaults.
	Configs           map[string]string
	MarkedForDeletion bool
	Partitions        map[int32]*Partition
}

// Partition is the state of a partition at the time of the output.
type Partition struct {
	Topic  string
	Number int32
	Leader int32
	*Lists
	// ELRUnknown means that the line lacks ELR or LastKnownELR, has N/A for it, or may be cut
	// short in it. Tools before 3.8 print neither, whatever the cluster keeps.
	ELRUnknown bool
}

// Lists hold broker ids. Partitions share them, so they must not be changed.
type Lists struct {
	Replicas, ISR []int32
	// Adding and Removing belong to a reassignment in progress.
	Adding, Removing []int32
	// ELR and LastKnownELR are the eligible leader replicas of KIP-966.
	ELR, LastKnownELR []int32
}

// Complete reports whether the output has the summary of the topic, and a row for each partition.
func (t *Topic) Complete() bool {
	for number := range t.PartitionCount {
		if t.Partitions[number] == nil {
			return false
		}
	}
	return t.PartitionCount > 0
}

// Incomplete returns the topics that lack a row or their summary, in order. That is all of them
// after --unavailable-partitions and its like, which print only the rows that match.
func (c *Cluster) Incomplete() (topics []string) {
	for name, t := range c.Topics {
		if !t.Complete() {
			topics = append(topics, name)
		}
	}
	slices.Sort(topics)
	return topics
}

// Partition returns a partition, or nil if the output doesn't have it.
func (c *Cluster) Partition(topic string, number int32) *Partition {
	if t := c.Topics[topic]; t != nil {
		return t.Partitions[number]
	}
	return nil
}

// InSync reports whether a broker is in the ISR.
func (p *Partition) InSync(broker int32) bool { return slices.Contains(p.ISR, broker) }
