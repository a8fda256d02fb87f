package groups

import (
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// This file applies records of __consumer_offsets and __share_group_state to the image. If a record is for another type
// of group than the state has, ensureGroup converts the group and keeps only its offsets, whereas applyTombstone
// ignores the record.

const (
	anyGroupType = "" // for a record that applies to groups of every type
	noGroupType  = "" // of a group without metadata, which is deleted unless it has offsets
)

// Kafka's numbers for the record types of offset commits and classic groups. The newer types are in kinds.
const (
	legacyOffsetCommit = 0
	offsetCommit       = 1
	groupMetadata      = 2
)

// kinds describes the records of consumer, share and streams groups, by Kafka's number for the record type. apply
// stores a record's value, and drop handles a tombstone. m is nil if the record's key names no member.
var kinds = map[int16]struct {
	kind  Type
	apply func(im *image, s *state, m *Member, v *message.Message)
	drop  func(s *state, member string)
}{
	3:  {Consumer, applyGroupEpoch, dropGroup},
	5:  {Consumer, applyConsumer, dropMember},
	6:  {Consumer, applyAssignmentEpoch, dropAssignmentEpoch},
	7:  {Consumer, applyTargetAssignment, dropTargetAssignment},
	8:  {Consumer, applyCurrentAssignment, dropCurrentAssignment},
	10: {Share, applyShareMember, dropMember},
	11: {Share, applyGroupEpoch, dropGroup},
	12: {Share, applyAssignmentEpoch, dropAssignmentEpoch},
	13: {Share, applyTargetAssignment, dropTargetAssignment},
	14: {Share, applyCurrentAssignment, dropCurrentAssignment},
	15: {Share, applyShareTopics, func(s *state, _ string) { s.initialized = nil }},
	17: {Streams, applyGroupEpoch, dropGroup},
	19: {Streams, applyStreamsMember, dropMember},
	20: {Streams, applyAssignmentEpoch, dropAssignmentEpoch},
	21: {Streams, applyStreamsTarget, dropTargetAssignment},
	22: {Streams, applyStreamsCurrent, dropCurrentAssignment},
	23: {Streams, applyTopology, func(s *state, _ string) { s.hasTopology = false }},
}

// applyOffsetsRecord applies any record of __consumer_offsets.
func (im *image) applyOffsetsRecord(r *topiclog.Record) {
	switch r.TypeID {
	case legacyOffsetCommit, offsetCommit:
		im.applyCommit(r)
		return
	case groupMetadata:
		im.applyClassicGroup(r)
		return
	}
	k, ok := kinds[r.TypeID]
	if !ok {
		return // a group's topics and regular expressions, which aren't shown
	}
	name, member := r.Key.Get("groupId").Text(), ""
	if v := r.Key.Find("memberId"); v != nil {
		member = v.Text()
	}
	if r.Value == nil {
		im.applyTombstone(name, k.kind, func(s *state) { k.drop(s, member) })
		return
	}
	s := im.ensureGroup(name, k.kind)
	var m *Member
	if member != "" {
		m = s.member(member)
	}
	k.apply(im, s, m, r.Value)
	if m != nil {
		im.subscriptions.addMember(name, m)
	}
}

// reuseText returns the text of v. If that equals *last, it returns the same string, to save an allocation.
func reuseText(v *message.Value, last *string) string {
	if string(v.Bytes) != *last {
		*last = v.Text()
	}
	return *last
}

func (im *image) applyCommit(r *topiclog.Record) {
	o := Offset{
		Topic: reuseText(r.Key.Get("topic"), &im.lastTopic), Partition: int32(r.Key.Get("partition").Int),
		LeaderEpoch: -1, ExpireTimestamp: -1, RecordOffset: r.Offset, ProducerID: r.Batch.ProducerID,
	}
	name := reuseText(r.Key.Get("group"), &im.lastGroup)
	key := partition{o.Topic, o.Partition}
	if r.Value == nil { // a tombstone: the offset was deleted, or has expired
		o.Offset = -1
		o.CommitTimestamp = r.Timestamp
		im.addToHistory(name, o)
		im.applyTombstone(name, anyGroupType, func(s *state) { im.deleteOffset(s, key) })
		return
	}
	o.Offset, o.Metadata = jsonvalue.Offset(r.Value.Get("offset").Int), r.Value.Get("metadata").Text()
	if v := r.Value.Find("leaderEpoch"); v != nil {
		o.LeaderEpoch = int32(v.Int)
	}
	o.CommitTimestamp = r.Value.Get("commitTimestamp").Int
	if v := r.Value.Find("expireTimestamp"); v != nil {
		o.ExpireTimestamp = v.Int
	}
	if v := r.Value.Find("topicId"); v != nil && v.UUID() != [16]byte{} {
		id := uuidOf(v)
		o.TopicID = &id
		im.topicNames[id] = o.Topic
	}
	if o.ProducerID >= 0 { // a commit in a transaction only takes effect with the commit marker
		im.pending[o.ProducerID] = append(im.pending[o.ProducerID], pendingOffset{group: name, Offset: o})
		return
	}
	im.addToHistory(name, o)
	im.setOffset(name, &o)
}

// applyClassicGroup applies the metadata of a classic group, which includes its members.
func (im *image) applyClassicGroup(r *topiclog.Record) {
	name := r.Key.Get("group").Text()
	if r.Value == nil {
		im.applyTombstone(name, Classic, func(s *state) { s.resetKeepingOffsets(noGroupType) })
		return
	}
	s := im.ensureGroup(name, Classic)
	s.resetKeepingOffsets(Classic)
	v := r.Value
	s.ProtocolType = v.Get("protocolType").Text()
	s.Protocol = v.Get("protocol").TextOrNil()
	s.Leader = v.Get("leader").TextOrNil()
	s.Epoch, s.StateTimestamp = int32(v.Get("generation").Int), v.Get("currentStateTimestamp").Int
	members := v.Get("members").Items
	for i := range members {
		from := &members[i]
		m := s.member(from.Get("memberId").Text())
		m.InstanceID = from.Get("groupInstanceId").TextOrNil()
		m.ClientID, m.ClientHost = from.Get("clientId").Text(), from.Get("clientHost").Text()
		if s.ProtocolType != topics.ConsumerProtocol {
			continue // other protocols, such as Kafka Connect's, have their own formats
		}
		if sub, err := topics.ReadSubscription(from.Get("subscription").Bytes); err == nil {
			m.Subscribed, m.RackID = sub.Get("topics").Texts(), sub.Get("rackId").TextOrNil()
			im.subscriptions.addMember(name, m)
		}
		if a, err := topics.ReadAssignment(from.Get("assignment").Bytes); err == nil {
			list := a.Get("assignedPartitions").Items
			for j := range list {
				m.Assigned = append(m.Assigned, TopicPartitions{Topic: list[j].Get("topic").Text(), Partitions: list[j].Get("partitions").Ints()})
			}
		}
	}
}

// applyShareState applies a record of __share_group_state: a snapshot replaces the state of a
// partition, an update changes it.
func (im *image) applyShareState(r *topiclog.Record) {
	const snapshot = 0 // Kafka's number for the record type ShareSnapshot
	name := r.Key.Get("groupId").Text()
	key := sharePartition{uuidOf(r.Key.Get("topicId")), int32(r.Key.Get("partition").Int)}
	if r.Value == nil {
		im.applyTombstone(name, anyGroupType, func(s *state) { delete(s.shares, key) })
		return
	}
	s := im.ensureGroup(name, anyGroupType)
	o, known := s.shares[key]
	if !known || r.TypeID == snapshot {
		o = ShareOffset{TopicID: key.topicID, Partition: key.number, StateEpoch: -1, StartOffset: -1, DeliveryComplete: -1}
	}
	o.SnapshotEpoch, o.LeaderEpoch = int32(r.Value.Get("snapshotEpoch").Int), int32(r.Value.Get("leaderEpoch").Int)
	if v := r.Value.Find("stateEpoch"); v != nil {
		o.StateEpoch = int32(v.Int)
	}
	// In an update, −1 means that the value is unchanged.
	if start := r.Value.Get("startOffset").Int; r.TypeID == snapshot || start != -1 {
		o.StartOffset = start
	}
	if done := int32(r.Value.Get("deliveryCompleteCount").Int); r.TypeID == snapshot || done != -1 {
		o.DeliveryComplete = done
	}
	s.setShare(key, o)
}
