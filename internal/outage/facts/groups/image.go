package groups

import (
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file rebuilds the state of consumer, share and streams groups by replaying the records of __consumer_offsets and
// __share_group_state. The user may ask for the state at an earlier time (the requested time); commits after it are
// only noted in image.laterCommits.

// image is the state of all groups so far in the replay. apply needs the records of each
// partition of the two topics in order. A group never spans several partitions of
// __consumer_offsets.
type image struct {
	groups map[string]*state
	// offsets are the committed offsets of all groups. A map for each group would
	// take several times the memory.
	offsets map[offsetKey]*Offset
	// pending are the offset commits of open transactions in the partition that is being replayed, by producer id.
	pending map[int64][]pendingOffset
	// unfinished are the offset commits whose transactions were still open at the end of their partition.
	unfinished []pendingOffset
	// aborted has the partitions with a commit in an aborted transaction. It is nil unless the caller needs them.
	aborted map[groupPartition]bool
	// subscriptions is nil unless the caller needs them.
	subscriptions subscriptions
	// topicNames are the names of topic ids, as far as the records contain them.
	topicNames map[statefile.UUID]string
	// historyOf is the group whose commits are collected in history, or "" for none.
	historyOf string
	history   []Offset
	// laterCommits has the partitions of each group with commits after the requested time.
	laterCommits map[string]map[partition]bool
	// skipped counts records that could not be decoded or have a newer type.
	skipped int64
	// coordinator belongs to the partition that is being replayed.
	coordinator *coordinator
	// The names in the last commit, which the next commit usually repeats.
	lastGroup, lastTopic string
}

type pendingOffset struct {
	group string
	Offset
}

// partition identifies a partition by the name of its topic.
type partition struct {
	topic  string
	number int32
}

type groupPartition struct {
	group string
	partition
}

// state is a group during the replay. The embedded Group is the result for the caller, whose lists of members and
// offsets stay empty until image.list fills them in a copy.
type state struct {
	Group            // Type is "" until a record shows it
	hasTopology bool // the topology record of a streams group was seen
	// The maps are nil while they are empty, since there may be many groups.
	members map[string]*Member
	shares  map[sharePartition]ShareOffset
	offsets int // number of its offsets in the image
	// initialized are the partitions for which the share coordinator has confirmed that it has stored a state.
	initialized []sharePartition
	// coordinator belongs to the partition with the group's first record. __consumer_offsets is replayed first.
	coordinator *coordinator
}

type offsetKey struct {
	group *state
	partition
}

// setOffset sets a committed offset.
func (im *image) setOffset(group string, o *Offset) {
	key := offsetKey{im.ensureGroup(group, anyKind), partition{o.Topic, o.Partition}}
	to := im.offsets[key]
	if to == nil {
		to = new(Offset)
		im.offsets[key] = to
		key.group.offsets++
	}
	*to = *o
}

func (im *image) deleteOffset(s *state, p partition) {
	if key := (offsetKey{s, p}); im.offsets[key] != nil {
		delete(im.offsets, key)
		s.offsets--
	}
}

func (s *state) setShare(key sharePartition, o ShareOffset) {
	if s.shares == nil {
		s.shares = make(map[sharePartition]ShareOffset, 1)
	}
	s.shares[key] = o
}

type sharePartition struct {
	topicID statefile.UUID
	number  int32
}

// newImage returns an empty image. release is the Kafka release that the coordinators run, or zero for the newest.
func newImage(release kafkaversion.Version) *image {
	return &image{
		groups: map[string]*state{}, offsets: map[offsetKey]*Offset{}, pending: map[int64][]pendingOffset{}, topicNames: map[statefile.UUID]string{},
		laterCommits: map[string]map[partition]bool{}, coordinator: newCoordinator(release),
	}
}

// anyKind makes ensureGroup and applyTombstone accept a group of any kind.
const anyKind = ""

// ensureGroup returns the group with that name, and creates it if necessary. If the group has another kind, it is
// converted, and keeps only its offsets.
func (im *image) ensureGroup(name string, kind Type) *state {
	s := im.groups[name]
	if s == nil {
		s = &state{Name: name, coordinator: im.coordinator}
		const kindNotYetKnown = ""
		s.resetKeepingOffsets(kindNotYetKnown)
		im.groups[name] = s
	}
	if kind != anyKind && s.Type != kind {
		s.resetKeepingOffsets(kind)
	}
	return s
}

// resetKeepingOffsets changes the kind of a group, and clears its members and epochs.
func (s *state) resetKeepingOffsets(kind Type) {
	s.Group = Group{Name: s.Name, Type: kind, Epoch: -1, AssignmentEpoch: -1, StateTimestamp: -1}
	s.hasTopology, s.members, s.initialized = false, nil, nil
}

// applyTombstone applies a tombstone by calling remove, and deletes the group if nothing is left of it. It ignores a
// tombstone for another kind of group.
func (im *image) applyTombstone(name string, kind Type, remove func(s *state)) {
	s := im.groups[name]
	if s == nil || kind != anyKind && s.Type != kind {
		return
	}
	remove(s)
	if s.Type == "" && s.offsets == 0 && len(s.shares) == 0 {
		delete(im.groups, name)
	}
}

func (s *state) member(id string) *Member {
	m := s.members[id]
	if m == nil {
		m = &Member{
			ID: id, Epoch: -1, PreviousEpoch: -1,
			Subscribed: []string{}, Assigned: []TopicPartitions{}, Revoking: []TopicPartitions{}, Target: []TopicPartitions{},
		}
		if s.members == nil {
			s.members = make(map[string]*Member, 1)
		}
		s.members[id] = m
	}
	return m
}

// addToHistory records a commit or a deletion of an offset, if the history of this group was requested.
func (im *image) addToHistory(group string, o Offset) {
	if im.historyOf == group && group != "" {
		im.history = append(im.history, o)
	}
}

// noteLaterCommit records a commit after the requested time.
func (im *image) noteLaterCommit(r *topiclog.Record) {
	hasCommitType := r.TypeID == legacyOffsetCommit || r.TypeID == offsetCommit
	isCommit := r.Topic == topics.ConsumerOffsets && hasCommitType
	isTombstone := r.Value == nil
	if r.Err != nil || isTombstone || !isCommit {
		return
	}
	name := r.Key.Get("group").Text()
	if im.laterCommits[name] == nil {
		im.laterCommits[name] = map[partition]bool{}
	}
	im.laterCommits[name][committedPartition(r.Decoded)] = true
}

func committedPartition(commit *topics.Decoded) partition {
	return partition{commit.Key.Get("topic").Text(), int32(commit.Key.Get("partition").Int)}
}

// endLog ends the records of one partition: markers in other partitions don't
// affect its open transactions.
func (im *image) endLog() {
	for _, id := range slices.Sorted(maps.Keys(im.pending)) {
		im.unfinished = append(im.unfinished, im.pending[id]...)
	}
	clear(im.pending)
	im.coordinator = newCoordinator(im.coordinator.loader.Release)
}

// sharesGroupWith reports whether two images have a group in common, as they can after partitions were added to
// __consumer_offsets.
func (im *image) sharesGroupWith(other *image) bool {
	for name := range other.groups {
		if im.groups[name] != nil {
			return true
		}
	}
	return false
}

// merge adds the image of another partition, whose log has ended, and which has other groups.
func (im *image) merge(other *image) {
	maps.Copy(im.groups, other.groups)
	maps.Copy(im.offsets, other.offsets)
	maps.Copy(im.topicNames, other.topicNames)
	im.unfinished = append(im.unfinished, other.unfinished...)
	im.skipped += other.skipped
}

// apply applies a record.
func (im *image) apply(r *topiclog.Record) {
	switch {
	case r.Err != nil:
		im.skipped++
	case r.Topic == topics.ShareGroupState:
		im.applyShareState(r)
	case r.Topic == topics.ConsumerOffsets:
		im.applyOffsetsRecord(r)
	}
}

// endTransaction applies a marker. On a commit, the offsets of the producer take
// effect unless there are newer ones; on an abort they are dropped.
func (im *image) endTransaction(b *recordbatch.Batch, c recordbatch.Control) {
	if !c.IsEndTransaction {
		return
	}
	pending := im.pending[b.ProducerID]
	delete(im.pending, b.ProducerID)
	if c.Type != recordbatch.ControlCommit {
		im.noteAborted(pending)
		return
	}
	for _, p := range pending {
		im.addToHistory(p.group, p.Offset)
		key := partition{p.Topic, p.Partition}
		s := im.ensureGroup(p.group, anyKind)
		if old := im.offsets[offsetKey{s, key}]; old == nil || p.RecordOffset > old.RecordOffset {
			im.setOffset(p.group, &p.Offset)
		}
	}
}

func (im *image) noteAborted(commits []pendingOffset) {
	if im.aborted == nil {
		return
	}
	for _, p := range commits {
		im.aborted[groupPartition{p.group, partition{p.Topic, p.Partition}}] = true
	}
}

// list returns the groups, sorted by name, and moves the offsets from the image into them. named looks up the topic ids whose
// names no record contains.
func (im *image) list(named func(statefile.UUID) string) []Group {
	topicName := func(id statefile.UUID) string {
		if name, ok := im.topicNames[id]; ok {
			return name
		}
		return named(id)
	}
	im.endLog()
	open := map[string][]Offset{}
	for _, p := range im.unfinished {
		p.Pending = true
		im.addToHistory(p.group, p.Offset)
		im.ensureGroup(p.group, anyKind) // a group may consist of only pending offsets
		open[p.group] = append(open[p.group], p.Offset)
	}
	// Count the partitions that only have commits after the requested time. Their earlier commits were
	// removed by compaction, or never existed.
	later := map[string]int{}
	for name, partitions := range im.laterCommits {
		for key := range partitions {
			if im.offsets[offsetKey{im.groups[name], key}] == nil {
				later[name]++
			}
		}
	}
	committed := make(map[*state][]Offset, len(im.groups))
	for key, o := range im.offsets {
		if committed[key.group] == nil {
			committed[key.group] = make([]Offset, 0, key.group.offsets)
		}
		committed[key.group] = append(committed[key.group], *o)
	}
	im.offsets = nil // makes room for the groups
	groups := make([]Group, 0, len(im.groups))
	for _, name := range slices.Sorted(maps.Keys(im.groups)) {
		s := im.groups[name]
		g := s.group()
		g.Offsets, g.Later = append(committed[s], open[name]...), later[name]
		g.resolve(topicName)
		g.sort()
		groups = append(groups, g)
	}
	return groups
}

// group returns the group with its members and the offsets of a share group.
func (s *state) group() Group {
	g := s.Group
	g.State = s.stateName()
	g.LoadFailure = s.coordinator.failure
	if g.Type == "" {
		// No record has shown the type, so infer it from the kind of offsets that the group has.
		g.Type = Classic
		if len(s.shares) > 0 && s.offsets == 0 {
			g.Type = Share
		}
	}
	for _, m := range s.members {
		g.Members = append(g.Members, *m)
	}
	for _, o := range s.shares {
		g.ShareOffsets = append(g.ShareOffsets, o)
	}
	return g
}

// resolve adds names for topic ids.
func (g *Group) resolve(name func(statefile.UUID) string) {
	for i := range g.Members {
		m := &g.Members[i]
		for _, list := range [][]TopicPartitions{m.Assigned, m.Revoking, m.Target} {
			for j := range list {
				if id := list[j].TopicID; id != nil {
					list[j].Topic = name(*id)
				}
			}
		}
	}
	for i := range g.ShareOffsets {
		g.ShareOffsets[i].Topic = name(g.ShareOffsets[i].TopicID)
	}
}

// stateName returns the group state that a coordinator would report, such as Stable.
func (s *state) stateName() string {
	if len(s.members) == 0 {
		return "Empty"
	}
	switch s.Type {
	case Streams:
		if !s.hasTopology {
			return "NotReady"
		}
	case Consumer: // the epochs below decide
	default: // classic and share groups with members
		return "Stable"
	}
	// The group epoch rises first, then the coordinator computes a target assignment for it, and then each member
	// catches up with that assignment.
	if s.Epoch > s.AssignmentEpoch {
		return "Assigning"
	}
	for _, m := range s.members {
		if m.State != stable || m.Epoch != s.AssignmentEpoch {
			return "Reconciling"
		}
	}
	return "Stable"
}

func uuidOf(v *message.Value) statefile.UUID { return statefile.UUID(v.UUID()) }
