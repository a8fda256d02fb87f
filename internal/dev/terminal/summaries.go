package terminal

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var partitionRow = regexp.MustCompile(`Topic: (\S+)\s+Partition: (\d+)`)

// WithSummaries makes rows of kafka-topics.sh --describe a whole answer: it adds a summary without
// any settings for each of their topics.
func WithSummaries(rows string) string {
	var topics []string
	partitions := make(map[string]int)
	for _, row := range partitionRow.FindAllStringSubmatch(rows, -1) {
		topic := row[1]
		if partitions[topic] == 0 {
			topics = append(topics, topic)
		}
		number, _ := strconv.Atoi(row[2])
		partitions[topic] = max(partitions[topic], number+1)
	}
	var summaries strings.Builder
	for _, topic := range topics {
		fmt.Fprintf(&summaries, "Topic: %s PartitionCount: %d ReplicationFactor: 3 Configs: \n", topic, partitions[topic])
	}
	return summaries.String() + rows
}
