package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// This file applies the metadata log's records about topics and partitions. Each method that takes a message.Value
// handles one type of record, such as TopicRecord. An error means that the record contradicts the image, for example
// because its topic doesn't exist.

// The values of Kafka's LeaderRecoveryState.
const (
	leaderRecovered  = 0
	leaderRecovering = 1
)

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
	number := int32(v.Get("partitionId").Int)
	t.Partitions[number] = p
	im.trackELR(t.ID, p)
	return cmp.Or(t.checkDirectories(number, p.Replicas, p.Directories), t.checkRecoveryState(number, v.Get("leaderRecoveryState").Int))
}

// checkDirectories checks that a partition has a directory for each replica, or none as before Kafka 3.7.
func (t *Topic) checkDirectories(number int32, replicas []int32, dirs []UUID) error {
	if len(dirs) == 0 || len(dirs) == len(replicas) {
		return nil
	}
	return fmt.Errorf("partition %d of topic %q has a different number of replicas (%d) and directories (%d)", number, t.Name, len(replicas), len(dirs))
}

func (t *Topic) checkRecoveryState(number int32, state int64) error {
	if state == leaderRecovered || state == leaderRecovering {
		return nil
	}
	return fmt.Errorf("partition %d of topic %q has the unknown leader recovery state %d", number, t.Name, state)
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
	err = im.changeReplicas(t, number, v.Get("replicas"), v.Get("directories"))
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
		err = cmp.Or(err, t.checkRecoveryState(number, state))
	}
	p.PartitionEpoch++
	return err
}

// changeReplicas applies the replicas and the directories of a change, each of which is null if it stays as it is.
func (im *Image) changeReplicas(t *Topic, number int32, newReplicas, newDirs *message.Value) (err error) {
	p := t.Partitions[number]
	replicas := p.Replicas
	if !newReplicas.Null {
		replicas = newReplicas.Ints()
		im.retire(t.ID, number, p, replicas) // records that the other replicas were removed
	}
	dirs := p.Directories
	if !newDirs.Null {
		dirs = uuids(newDirs)
	}
	// If all directories are unknown, Kafka adjusts their number, unless the record has both lists.
	hasBoth := !newReplicas.Null && !newDirs.Null
	knowsDirectory := slices.ContainsFunc(dirs, func(id UUID) bool { return id != UUID{} })
	if hasBoth || knowsDirectory {
		err = t.checkDirectories(number, replicas, dirs)
	}
	if newDirs.Null && len(dirs) != len(replicas) {
		dirs = directories(p, replicas)
	}
	p.Replicas = replicas
	p.Directories = dirs
	return err
}

// directories returns the directories of the new replicas. Replicas that stay keep
// theirs. For a new one it is unknown, which Kafka stores as the zero id.
func directories(p *Partition, replicas []int32) []UUID {
	if len(p.Directories) == 0 {
		return p.Directories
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
	if id, ok := im.topicIDs[name]; name != "" && (!ok || im.Topics[id] == nil) {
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
