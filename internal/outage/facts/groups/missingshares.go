package groups

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// A share group has a state for each partition that it reads, and each is in another partition of __share_group_state.
// If one is lost, the group coordinator still takes it for initialized, and the share coordinator refuses to serve it.

// addMissingShares adds an entry for each such state. It says nothing about those whose log wasn't replayed, which is
// usually on another broker. stateLogs is the number of partitions of __share_group_state, or 0 if that is unknown.
func (im *image) addMissingShares(replayed []topiclog.Replayed, stateLogs int) {
	if stateLogs == 0 {
		return
	}
	wasReplayed := map[string]bool{}
	for _, log := range replayed {
		wasReplayed[log.Partition] = true
	}
	for _, s := range im.groups {
		for _, p := range s.initialized {
			if _, hasState := s.shares[p]; hasState || !wasReplayed[stateLogOf(s.Name, p, stateLogs)] {
				continue
			}
			s.setShare(p, ShareOffset{
				TopicID: p.topicID, Partition: p.number, StateMissing: true,
				StartOffset: -1, SnapshotEpoch: -1, StateEpoch: -1, LeaderEpoch: -1, DeliveryComplete: -1,
			})
		}
	}
}

// stateLogOf returns the name of the partition that stores a state (SharePartitionKey.asCoordinatorKey).
func stateLogOf(group string, p sharePartition, stateLogs int) string {
	key := fmt.Sprintf("%s:%s:%d", group, p.topicID, p.number)
	return fmt.Sprintf("%s-%d", topics.ShareGroupState, int(topics.CoordinatorHash(key))%stateLogs)
}

// MissingShares returns the partitions from which a share group gets no records, because their state is missing.
func (g *Group) MissingShares() (missing []ShareOffset) {
	for _, o := range g.ShareOffsets {
		if o.StateMissing {
			missing = append(missing, o)
		}
	}
	return missing
}
