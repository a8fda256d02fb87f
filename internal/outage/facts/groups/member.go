package groups

import (
	"strconv"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// These functions replay the records of consumer, share and streams groups. An apply function stores a
// record's value in the group or its member, and a drop function handles a tombstone.
//
// All apply functions have the same parameters, so that the replay can choose one by the record's type.

const stable = "STABLE"

// Kafka's names of a member's state, by number; 127 is UNKNOWN.
var (
	memberStates  = map[int64]string{0: stable, 1: "UNREVOKED_PARTITIONS", 2: "UNRELEASED_PARTITIONS", 127: "UNKNOWN"}
	streamsStates = map[int64]string{1: stable, 2: "UNREVOKED_TASKS", 3: "UNRELEASED_TASKS", 127: "UNKNOWN"}
)

func stateName(names map[int64]string, n int64) string {
	if name, ok := names[n]; ok {
		return name
	}
	return strconv.FormatInt(n, 10)
}

func applyGroupEpoch(_ *image, s *state, _ *Member, v *message.Message) {
	s.Epoch = int32(v.Get("epoch").Int)
}

// dropGroup clears a group's type, members and epochs. Its committed offsets stay, as they have their own tombstones.
func dropGroup(s *state, _ string) { s.resetKeepingOffsets("") }

func applyAssignmentEpoch(_ *image, s *state, _ *Member, v *message.Message) {
	s.AssignmentEpoch = int32(v.Get("assignmentEpoch").Int)
}

func dropAssignmentEpoch(s *state, _ string) { s.AssignmentEpoch = -1 }

// applyConsumer stores a member of a consumer group, which also has all the fields of a share group's member.
func applyConsumer(im *image, s *state, m *Member, v *message.Message) {
	m.InstanceID, m.SubscribedRegex = v.Get("instanceId").TextOrNil(), v.Get("subscribedTopicRegex").TextOrNil()
	applyShareMember(im, s, m, v)
}

func applyShareMember(_ *image, _ *state, m *Member, v *message.Message) {
	applyClient(m, v)
	m.Subscribed = v.Get("subscribedTopicNames").Texts()
}

func applyStreamsMember(_ *image, _ *state, m *Member, v *message.Message) {
	m.InstanceID = v.Get("instanceId").TextOrNil()
	applyClient(m, v)
}

func applyClient(m *Member, v *message.Message) {
	m.RackID, m.ClientID, m.ClientHost = v.Get("rackId").TextOrNil(), v.Get("clientId").Text(), v.Get("clientHost").Text()
}

func dropMember(s *state, member string) { delete(s.members, member) }

func applyTargetAssignment(_ *image, _ *state, m *Member, v *message.Message) {
	m.Target = partitionsOf(v.Get("topicPartitions"))
}

func dropTargetAssignment(s *state, member string) {
	if m := s.members[member]; m != nil {
		m.Target = []TopicPartitions{}
	}
}

// applyMemberEpochs sets one member's current and previous epoch, and its state.
func applyMemberEpochs(m *Member, v *message.Message, states map[int64]string) {
	m.Epoch, m.PreviousEpoch = int32(v.Get("memberEpoch").Int), int32(v.Get("previousMemberEpoch").Int)
	m.State = stateName(states, v.Get("state").Int)
}

func applyCurrentAssignment(_ *image, _ *state, m *Member, v *message.Message) {
	applyMemberEpochs(m, v, memberStates)
	m.Assigned = partitionsOf(v.Get("assignedPartitions"))
	m.Revoking = []TopicPartitions{}
	if revoking := v.Find("partitionsPendingRevocation"); revoking != nil {
		m.Revoking = partitionsOf(revoking)
	}
}

func dropCurrentAssignment(s *state, member string) {
	if m := s.members[member]; m != nil {
		m.Epoch, m.PreviousEpoch, m.State, m.Assigned, m.Revoking = -1, -1, "", []TopicPartitions{}, []TopicPartitions{}
	}
}

func partitionsOf(v *message.Value) []TopicPartitions {
	list := make([]TopicPartitions, len(v.Items))
	for i := range v.Items {
		id := uuidOf(v.Items[i].Get("topicId"))
		list[i] = TopicPartitions{TopicID: &id, Partitions: v.Items[i].Get("partitions").Ints()}
	}
	return list
}

// applyStreamsTarget sets the target of a member of a streams group. Only its active
// tasks count: these are the partitions that it reads.
func applyStreamsTarget(_ *image, _ *state, m *Member, v *message.Message) {
	m.Target = tasksOf(v.Get("activeTasks"))
}

func applyStreamsCurrent(_ *image, _ *state, m *Member, v *message.Message) {
	applyMemberEpochs(m, v, streamsStates)
	m.Assigned, m.Revoking = tasksOf(v.Get("activeTasks")), tasksOf(v.Get("activeTasksPendingRevocation"))
}

// tasksOf converts the tasks of a streams group. A task has no topic, so Topic gets the id of its subtopology.
func tasksOf(v *message.Value) []TopicPartitions {
	list := make([]TopicPartitions, len(v.Items))
	for i := range v.Items {
		list[i] = TopicPartitions{Topic: v.Items[i].Get("subtopologyId").Text(), Partitions: v.Items[i].Get("partitions").Ints()}
	}
	return list
}

// applyTopology notes that a streams group has a topology, because without one its state is NotReady. Only this record names
// the topics that the group reads.
func applyTopology(im *image, s *state, _ *Member, v *message.Message) {
	s.hasTopology = true
	for _, subtopology := range v.Get("subtopologies").Items {
		im.subscriptions.add(s.Name, subtopology.Get("sourceTopics").Texts()...)
		for _, topic := range subtopology.Get("repartitionSourceTopics").Items {
			im.subscriptions.add(s.Name, topic.Get("name").Text())
		}
	}
}

// applyShareTopics stores the partitions that a share group reads, and the names of their topics, for which other
// records have only ids.
func applyShareTopics(im *image, s *state, _ *Member, v *message.Message) {
	s.initialized = nil
	for _, topic := range v.Get("initializedTopics").Items {
		for _, number := range topic.Get("partitions").Items {
			s.initialized = append(s.initialized, sharePartition{uuidOf(topic.Get("topicId")), int32(number.Int)})
		}
	}
	for _, field := range []string{"initializingTopics", "initializedTopics", "deletingTopics"} {
		list := v.Get(field).Items
		for i := range list {
			im.topicNames[statefile.UUID(list[i].Get("topicId").UUID())] = list[i].Get("topicName").Text()
		}
	}
}
