package groupload

import (
	"errors"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// group is the part of a group's state that determines whether the coordinator can replay its
// records in __consumer_offsets. An error from its methods predicts that Kafka 4 fails to load the partition, as can
// happen on a replica that missed tombstones while it was offline.
type group struct {
	groupType
	// simple means a classic group without a protocol. A group of a newer type may replace it.
	simple        bool
	members       map[string]assignment // the current assignments, by member id
	targets       map[string]bool       // the ids of the members that have a target assignment
	targetDeleted bool                  // whether the epoch of the group's target assignment has a tombstone
	// owned has the epoch of the member that owns each partition of a consumer group.
	owned map[partition]int64
}

// assignment is what a member has now.
type assignment struct {
	epoch      int64
	partitions []partition
}

// leftEpoch is the epoch of a member whose assignment has a tombstone.
const leftEpoch = -1

type partition struct {
	topicID [16]byte
	number  int32
}

func newGroup(t groupType) *group {
	return &group{groupType: t, members: map[string]assignment{}, targets: map[string]bool{}, owned: map[partition]int64{}}
}

// set applies a record that has a value. p is the part of the group that the record describes, and id is the
// member's id if that part belongs to a member.
func (g *group) set(p part, id string, value *message.Message) error {
	switch p {
	case member: // the member's metadata adds a new member, and keeps the assignment of a known one
		return g.assign(id, g.members[id])
	case memberAssignment:
		return g.assign(id, g.assignmentIn(value))
	case memberTarget:
		g.targets[id] = true
	case targetEpoch:
		g.targetDeleted = false
	case metadata, other:
	}
	return nil
}

func (g *group) assignmentIn(value *message.Message) assignment {
	a := assignment{epoch: value.Get("memberEpoch").Int}
	if g.groupType != consumer {
		return a
	}
	for _, field := range []string{"assignedPartitions", "partitionsPendingRevocation"} {
		topics := value.Get(field).Items
		for i := range topics {
			for _, number := range topics[i].Get("partitions").Ints() {
				a.partitions = append(a.partitions, partition{topics[i].Get("topicId").UUID(), number})
			}
		}
	}
	return a
}

// errTakenOver means that a later epoch has taken a partition from another member. The assignment was still applied,
// because only some releases fail at that.
var errTakenOver = errors.New("a member gets a partition before its previous owner has released it")

// assign replaces a member's assignment. Only a later epoch may take a partition from
// another member (ConsumerGroup.addPartitionEpochs).
func (g *group) assign(id string, a assignment) (err error) {
	old := g.members[id]
	for _, p := range old.partitions {
		if g.owned[p] == old.epoch {
			delete(g.owned, p)
		}
	}
	for _, p := range a.partitions {
		switch epoch, taken := g.owned[p]; {
		case taken && epoch >= a.epoch:
			return errors.New("a member gets a partition that another one still owns")
		case taken:
			err = errTakenOver
		}
		g.owned[p] = a.epoch
	}
	g.members[id] = a
	return err
}

// remove applies a tombstone for the part p of the group. It returns an error if an earlier tombstone is missing. The
// coordinator expects a member's assignments to be deleted first, then the member, the target assignment, and finally
// the group's metadata.
func (g *group) remove(p part, id string) error {
	m, isMember := g.members[id]
	switch {
	case p == memberAssignment && isMember:
		return g.assign(id, assignment{epoch: leftEpoch})
	case p == memberTarget:
		delete(g.targets, id)
	case p == member && isMember:
		if m.epoch != leftEpoch || g.targets[id] {
			return errors.New("a member is deleted before its assignments")
		}
		delete(g.members, id)
	case p == targetEpoch:
		if len(g.targets) > 0 {
			return errors.New("the target assignment is deleted while it has members")
		}
		g.targetDeleted = true
	case p == metadata && len(g.members) > 0:
		return errors.New("it is deleted while it has members")
	case p == metadata && g.hasTarget():
		return errors.New("it is deleted before its target assignment")
	}
	return nil
}

// hasTarget reports whether anything of the group's target assignment is left.
func (g *group) hasTarget() bool { return !g.targetDeleted || len(g.targets) > 0 }
