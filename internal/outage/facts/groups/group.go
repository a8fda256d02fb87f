package groups

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Type is the kind of a group, as Kafka's tools call it.
type Type string

// The types of groups. A group that only has committed offsets is Classic.
const (
	Classic  Type = "Classic"
	Consumer Type = "Consumer"
	Share    Type = "Share"
	Streams  Type = "Streams"
)

// Group is one group.
type Group struct {
	Name string `json:"group"`
	Type Type   `json:"groupType"`
	// State is the state that a coordinator derives from these records when it
	// loads them: Empty, Assigning, Reconciling, Stable, NotReady.
	State        string  `json:"state"`
	ProtocolType string  `json:"protocolType"` // for classic groups, such as "consumer"; "" without metadata
	Protocol     *string `json:"protocol"`     // the assignor of a classic group
	Leader       *string `json:"leader"`       // of a classic group
	// Epoch is the group epoch, or the generation of a classic group. AssignmentEpoch is the epoch of the target
	// assignment. −1 means none.
	Epoch           int32         `json:"epoch"`
	AssignmentEpoch int32         `json:"assignmentEpoch"`
	StateTimestamp  int64         `json:"stateTimestamp"` // of a classic group's last state, −1 if unknown
	Members         []Member      `json:"-"`
	Offsets         []Offset      `json:"-"`
	ShareOffsets    []ShareOffset `json:"-"`
	// Later counts the partitions for which all commits in the log are after the time up to which the user wants the
	// log replayed (Options.At). Their earlier commits were removed by compaction, or never existed.
	Later int `json:"-"`
	// LoadFailure is nil if the coordinator loads the group.
	LoadFailure *LoadFailure `json:"loadFailure,omitempty"`
}

// OutcomeOfExport returns what it means for the exit code if only the committed offsets of the groups are wanted.
func OutcomeOfExport(list []Group) outcome.Outcome {
	for _, g := range list {
		if slices.ContainsFunc(g.Offsets, func(o Offset) bool { return !o.Pending }) {
			return outcome.Fine
		}
	}
	return outcome.NotFound
}

// Member is a member of a group. Its lists are never nil.
type Member struct {
	ID            string  `json:"memberId"`
	InstanceID    *string `json:"instanceId"`
	RackID        *string `json:"rackId"`
	ClientID      string  `json:"clientId"`
	ClientHost    string  `json:"clientHost"`
	Epoch         int32   `json:"epoch"` // −1 for classic members; −2 for a static member that left temporarily
	PreviousEpoch int32   `json:"previousEpoch"`
	State         string  `json:"state"` // as Kafka's MemberState; "" for classic members
	// Subscribed are topics; SubscribedRegex is a pattern for topics.
	Subscribed      []string          `json:"subscribed"`
	SubscribedRegex *string           `json:"subscribedRegex"`
	Assigned        []TopicPartitions `json:"assigned"` // current partitions
	Revoking        []TopicPartitions `json:"revoking"` // partitions that it must give up
	Target          []TopicPartitions `json:"target"`   // intended partitions; empty for classic members
}

// TopicPartitions are partitions of one topic, or tasks of one subtopology. Records
// contain either the name of the topic or its id.
type TopicPartitions struct {
	Topic      string          `json:"topic"` // or subtopology; "" if only the id is known
	TopicID    *statefile.UUID `json:"topicId"`
	Partitions []int32         `json:"partitions"`
}

// Offset is a committed offset, or with Pending one that takes effect at the end of
// its transaction.
//
// The type is also used for a history, which lists all commits of one group. There, the field Offset is −1 where a
// commit was deleted or had expired. Log has the log start and end offsets of the consumed partition.
type Offset struct {
	Topic           string           `json:"topic"`
	Partition       int32            `json:"partition"`
	TopicID         *statefile.UUID  `json:"topicId"`
	Offset          jsonvalue.Offset `json:"offset"` // −1 is null in JSON
	LeaderEpoch     int32            `json:"leaderEpoch"`
	Metadata        string           `json:"metadata"`
	CommitTimestamp int64            `json:"commitTimestamp"`
	ExpireTimestamp int64            `json:"expireTimestamp"` // −1 for none
	RecordOffset    int64            `json:"recordOffset"`    // of the record in __consumer_offsets
	Pending         bool             `json:"pending"`
	ProducerID      int64            `json:"producerId"` // −1 outside of transactions
	Log             *Extent          `json:"-"`          // nil if the partition is absent or unreadable
	Progress        *Progress        `json:"-"`          // nil without a Log, or if the commit is Pending
}

// ShareOffset is the position of a share group in a partition.
type ShareOffset struct {
	Topic         string         `json:"topic"` // "" if only the id is known
	Partition     int32          `json:"partition"`
	TopicID       statefile.UUID `json:"topicId"`
	StartOffset   int64          `json:"startOffset"`
	SnapshotEpoch int32          `json:"snapshotEpoch"`
	StateEpoch    int32          `json:"stateEpoch"`
	LeaderEpoch   int32          `json:"leaderEpoch"`
	// DeliveryComplete is the number of offsets from StartOffset on that are
	// completely processed, −1 if unknown.
	DeliveryComplete int32 `json:"deliveryComplete"`
	// StateMissing means that __share_group_state has lost the group's state, so that the group gets no records from
	// this partition. The numbers above are then −1.
	StateMissing bool `json:"stateMissing,omitempty"`
	// Progress is nil if the partition is absent or unreadable.
	Progress *Progress `json:"-"`
}

// sort puts all lists of a group into a fixed order.
func (g *Group) sort() {
	slices.SortFunc(g.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(g.Offsets, func(a, b Offset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition),
			compareBool(a.Pending, b.Pending), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	slices.SortFunc(g.ShareOffsets, func(a, b ShareOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.TopicID.String(), b.TopicID.String()), cmp.Compare(a.Partition, b.Partition))
	})
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
