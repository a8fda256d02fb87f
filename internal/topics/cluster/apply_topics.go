package cluster

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/topics/message"
)

// This file applies the metadata log's records about topics and partitions. Each method that takes a message.Value
// handles one type of record, such as TopicRecord. An error means that the record contradicts the image, for example
// because its topic doesn't exist.

const leaderRecovering = 1 // Kafka's LeaderRecoveryState.RECOVERING

func (im *Image) topic(v *message.Value) error {
	t := &Topic{Name: v.Get("name").Text(), ID: v.Get("topicId").UUID(), Partitions: map[int32]*Partition{}}
	old, exists := im.topicIDs[t.Name]
	im.Topics[t.ID], im.topicIDs[t.Name] = t, t.ID
	if exists {
		return fmt.Errorf("topic %q already exists, with id %s", t.Name, old)
	}
	return nil
}

func (im *Image) topicByID(v *message.Value) (*Topic, error) {
	id := UUID(v.Get("topicId").UUID())
	if t := im.Topics[id]; t != nil {
		return t, nil
	}
	return nil, fmt.Errorf("there is no topic with id %s", id)
}

// removeTopic also removes the topic's configs.
func (im *Image) removeTopic(v *message.Value) error {
	t, err := im.topicByID(v)
	if err != nil {
		return err
	}
	for number, p := range t.Partitions {
		var noReplicaStays []int32
		im.retire(t.ID, number, p, noReplicaStays) // records that its replicas were removed on purpose
	}
	delete(im.Topics, t.ID)
	if im.topicIDs[t.Name] == t.ID {
		delete(im.topicIDs, t.Name)
		delete(im.Configs, Resource{resourceTopic, t.Name})
	}
	return nil
}

func (im *Image) partition(v *message.Value) error {
	t, err := im.topicByID(v)
	if err != nil {
		return err
	}
	p := &Partition{
		Leader: int32(v.Get("leader").Int), LeaderEpoch: int32(v.Get("leaderEpoch").Int), PartitionEpoch: int32(v.Get("partitionEpoch").Int),
		Replicas: v.Get("replicas").Ints(), ISR: v.Get("isr").Ints(),
		Adding: v.Get("addingReplicas").Ints(), Removing: v.Get("removingReplicas").Ints(),
		ELR: v.Get("eligibleLeaderReplicas").Ints(), LastKnownELR: v.Get("lastKnownElr").Ints(),
		Directories: uuids(v.Get("directories")), Recovering: v.Get("leaderRecoveryState").Int == leaderRecovering,
	}
	t.Partitions[int32(v.Get("partitionId").Int)] = p
	im.trackELR(t.ID, p)
	return nil
}

// changePartition applies the fields that are set in a change
// (PartitionRegistration.merge). If the leader is set, even to the same one, a new
// leader epoch begins. Every change begins a new partition epoch.
func (im *Image) changePartition(v *message.Value) error {
	t, err := im.topicByID(v)
	if err != nil {
		return err
	}
	number := int32(v.Get("partitionId").Int)
	p := t.Partitions[number]
	if p == nil {
		return fmt.Errorf("topic %q has no partition %d", t.Name, number)
	}
	hadNoELR := len(p.ELR)+len(p.LastKnownELR) == 0
	// A change record uses these values for a field that it leaves unchanged.
	const sameLeader, sameState = -2, -1
	if leader := v.Get("leader").Int; leader != sameLeader {
		p.Leader = int32(leader)
		p.LeaderEpoch++
	}
	if replicas := v.Get("replicas"); !replicas.Null {
		list := replicas.Ints()
		im.retire(t.ID, number, p, list) // records that the replicas outside of list were removed
		p.Directories = directories(p, list)
		p.Replicas = list
	}
	oldISR := p.ISR
	for _, change := range []struct {
		field string
		to    *[]int32
	}{
		{"isr", &p.ISR}, {"addingReplicas", &p.Adding}, {"removingReplicas", &p.Removing},
		{"eligibleLeaderReplicas", &p.ELR}, {"lastKnownElr", &p.LastKnownELR},
	} {
		if list := v.Get(change.field); !list.Null {
			*change.to = list.Ints()
		}
	}
	im.noteShutdowns(t.ID, number, oldISR, p.ISR)
	if hadNoELR && len(p.ELR)+len(p.LastKnownELR) > 0 {
		im.trackELR(t.ID, p)
	}
	if state := v.Get("leaderRecoveryState").Int; state != sameState {
		p.Recovering = state == leaderRecovering
	}
	if list := v.Get("directories"); !list.Null {
		p.Directories = uuids(list)
	}
	p.PartitionEpoch++
	return nil
}

// directories returns the directories of the new replicas. Replicas that stay keep
// theirs. For a new one it is unknown, which Kafka stores as the zero id.
func directories(p *Partition, replicas []int32) []UUID {
	if p.Directories == nil {
		return nil
	}
	list := make([]UUID, len(replicas))
	for i, id := range replicas {
		if at := slices.Index(p.Replicas, id); at >= 0 && at < len(p.Directories) {
			list[i] = p.Directories[at]
		}
	}
	return list
}

// clearELR removes the eligible leader replicas of one topic, or of all.
func (im *Image) clearELR(v *message.Value) error {
	name := v.Get("topicName").Text()
	if _, ok := im.topicIDs[name]; name != "" && !ok {
		return fmt.Errorf("there is no topic %q", name)
	}
	cleared := im.withELR
	if name != "" {
		id := im.topicIDs[name]
		cleared = map[UUID][]*Partition{id: im.withELR[id]}
		delete(im.withELR, id)
	} else {
		im.withELR = nil
	}
	for _, partitions := range cleared {
		for _, p := range partitions {
			p.ELR, p.LastKnownELR = []int32{}, []int32{}
		}
	}
	return nil
}

// trackELR remembers a partition that may have eligible leader replicas, so that clearELR needn't visit all
// partitions.
func (im *Image) trackELR(topic UUID, p *Partition) {
	if im.withELR == nil {
		im.withELR = make(map[UUID][]*Partition)
	}
	im.withELR[topic] = append(im.withELR[topic], p)
}
