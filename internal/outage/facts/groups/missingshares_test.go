package groups

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// A broker of Kafka 4.4.0 has stored these states in these of its 50 partitions.
func TestTheLogOfAShareState(t *testing.T) {
	for _, c := range []struct {
		group, topicID string
		logs           []int // for each partition of the topic
	}{
		{"audit", "V9yjBvqWSdiH0bNFNVAL6g", []int{37, 38, 39, 40}},
		{"billing", "5heRTOwtS0aVMcCjhMbtsg", []int{3, 4, 5, 6}},
		{"mailer", "aXhcI7w5ROmAzVD5zFmuPg", []int{37, 36, 35, 34}},
	} {
		id, err := statefile.ParseUUID(c.topicID)
		if err != nil {
			t.Fatal(err)
		}
		for number, log := range c.logs {
			if got := stateLogOf(c.group, sharePartition{id, int32(number)}, 50); got != fmt.Sprintf("__share_group_state-%d", log) {
				t.Errorf("%s, partition %d: got %s, want %d", c.group, number, got, log)
			}
		}
	}
}
