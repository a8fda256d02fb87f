package elections

import (
	"fmt"
	"strings"
)

// Describe returns what kafka-topics.sh --describe prints for a topic with one partition in this
// state. The id may be empty, as before Kafka 2.8.
func (s *State) Describe(topic, id string) string { return s.DescribeAll(topic, id, 1) }

// DescribeAll is Describe for a topic whose partitions are all in this state.
func (s *State) DescribeAll(topic, id string, partitions int) string {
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
	var answer strings.Builder
	fmt.Fprintf(&answer, "Topic: %s\t%sPartitionCount: %d\tReplicationFactor: %d\tConfigs: %s\n", topic, id, partitions, s.Replicas, configs)
	for number := range partitions {
		fmt.Fprintf(&answer, "\tTopic: %s\tPartition: %d\tLeader: %s\tReplicas: %s\tIsr: %s\t%s\n", topic, number, leader, list(s.Brokers()), list(s.ISR), eligible)
	}
	return answer.String()
}
