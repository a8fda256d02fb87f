package elections

import (
	"fmt"
	"strings"
)

// Describe returns what kafka-topics.sh --describe prints for a topic with one partition in this
// state. The id may be empty, as before Kafka 2.8.
func (s *State) Describe(topic, id string) string {
	list := func(brokers []int32) string {
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(brokers), "[]"), " ", ",")
	}
	if id != "" {
		id = "TopicId: " + id + "\t"
	}
	configs := fmt.Sprint("min.insync.replicas=", s.MinISR)
	if s.Unclean {
		configs += ",unclean.leader.election.enable=true"
	}
	leader := "none"
	if s.Leader > 0 {
		leader = fmt.Sprint(s.Leader)
	}
	eligible := fmt.Sprintf("Elr: %s\tLastKnownElr: %s", list(s.ELR), list(s.LastKnownELR))
	if s.Kafka3 {
		eligible = "Elr: N/A\tLastKnownElr: N/A"
	}
	return fmt.Sprintf("Topic: %s\t%sPartitionCount: 1\tReplicationFactor: %d\tConfigs: %s\n", topic, id, s.Replicas, configs) +
		fmt.Sprintf("\tTopic: %s\tPartition: 0\tLeader: %s\tReplicas: %s\tIsr: %s\t%s\n", topic, leader, list(s.Brokers()), list(s.ISR), eligible)
}
