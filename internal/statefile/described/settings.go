package described

import (
	"strconv"
	"strings"
)

// UncleanElections returns the unclean.leader.election.enable of a topic, and whether its
// summary names that setting. Kafka prints only those that somebody has set.
func (t *Topic) UncleanElections() (enabled, named bool) {
	value, named := t.Configs["unclean.leader.election.enable"]
	return named && !strings.EqualFold(strings.TrimSpace(value), "false"), named
}

// MinISR returns the min.insync.replicas of a topic, or 0 if its summary doesn't name it.
func (t *Topic) MinISR() int {
	value, _ := strconv.Atoi(strings.TrimSpace(t.Configs["min.insync.replicas"]))
	return max(value, 0)
}

// LacksSettings reports whether the summary of a topic is missing. Options such as
// --under-replicated-partitions print none.
func (t *Topic) LacksSettings() bool { return t.PartitionCount == 0 }
