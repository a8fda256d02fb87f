package groups

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// This file compares the committed offsets of groups with the logs that they consume.

// Extent is the log start offset and the log end offset of a partition. A consumer can fetch at both.
type Extent struct{ Start, End int64 }

// OutOfRange reports whether a fetch at the offset fails, even if it is pending. Progress.In says what that means for
// the group.
func (o *Offset) OutOfRange() bool {
	return o.Log != nil && (int64(o.Offset) < o.Log.Start || int64(o.Offset) > o.Log.End)
}

// Lag returns the distance to the log end as Kafka's tool shows it, which is negative
// past the end. It is nil if the partition is absent or unreadable.
func (o *Offset) Lag() *int64 {
	if o.Log == nil {
		return nil
	}
	return new(o.Log.End - int64(o.Offset))
}

// consumedTopics looks up the topics that groups consume in the given log dirs, to compute the lag.
type consumedTopics struct {
	store           *store.Store
	replicas        map[partition][]logdir.PartitionRef
	names           map[statefile.UUID]string // nil until a name is needed
	partitionCounts map[string]int            // by topic, according to replicas; nil until one is needed
	hasAllGroups    bool                      // see Result.Complete
}

// replica is a consumed partition during one view of it, in which all its commits are compared with the log.
type replica struct {
	view    *logdir.View
	topicID statefile.UUID
	extent  *Extent
	place   situation.Place
	// common has the fields of a Progress that are the same for all groups.
	common Progress
}

// commit is an offset of a consumer group or of a share group. One of offset and share is nil.
type commit struct {
	group  *Group
	offset *Offset
	share  *ShareOffset
}

func newConsumedTopics(s *store.Store) *consumedTopics {
	t := &consumedTopics{store: s, replicas: map[partition][]logdir.PartitionRef{}}
	for _, d := range s.Dirs() {
		for _, ref := range d.Partitions {
			if ref.ParsedName.Marker == logdir.NoMarker { // not a -delete, -stray or -future directory
				key := partition{ref.ParsedName.Topic, ref.ParsedName.Partition}
				t.replicas[key] = append(t.replicas[key], ref)
			}
		}
	}
	return t
}

// partitionsOf returns how many partitions a topic has at least, or 0 if the log dirs don't show it.
func (t *consumedTopics) partitionsOf(topic string) int {
	if t.partitionCounts == nil {
		t.partitionCounts = map[string]int{}
		for p := range t.replicas {
			t.partitionCounts[p.topic] = max(t.partitionCounts[p.topic], int(p.number)+1)
		}
	}
	return max(t.partitionCounts[topic], t.partitionsInMetadata(topic))
}

// partitionsInMetadata returns the number of partitions of a topic, or 0 if no metadata log has it.
func (t *consumedTopics) partitionsInMetadata(name string) int {
	var byNameOnly statefile.UUID
	for _, d := range t.store.Dirs() {
		if c := t.store.Cluster(d); c != nil {
			if topic := c.Topic(name, byNameOnly); topic != nil {
				return len(topic.Partitions)
			}
		}
	}
	return 0
}

// DefaultOffsetsPartitions is the default of offsets.topic.num.partitions.
const DefaultOffsetsPartitions = 50

// configuredOffsetsPartitions returns the number of partitions with which the broker creates __consumer_offsets.
func (t *consumedTopics) configuredOffsetsPartitions() int {
	if config := t.store.Properties(); config != nil {
		if n, err := strconv.Atoi(config.Settings["offsets.topic.num.partitions"]); err == nil {
			return n
		}
	}
	return DefaultOffsetsPartitions
}

// name returns the name of a topic id from the partition.metadata files, or "".
func (t *consumedTopics) name(id statefile.UUID) string {
	if t.names == nil {
		t.names = map[statefile.UUID]string{}
		for key, refs := range t.replicas {
			if p, _ := refs[0].Open(); p.TopicID().OK() {
				t.names[p.TopicID().Value] = key.topic
			}
		}
	}
	return t.names[id]
}

// addProgress compares the offsets of the groups with their logs, one partition after the other.
func (t *consumedTopics) addProgress(ctx context.Context, groups []Group) {
	commits := map[partition][]commit{}
	for i := range groups {
		g := &groups[i]
		for j := range g.Offsets {
			o := &g.Offsets[j]
			key := partition{o.Topic, o.Partition}
			commits[key] = append(commits[key], commit{group: g, offset: o})
		}
		for j := range g.ShareOffsets {
			o := &g.ShareOffsets[j]
			key := partition{o.Topic, o.Partition}
			commits[key] = append(commits[key], commit{group: g, share: o})
		}
	}
	byName := func(a, b partition) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.number, b.number))
	}
	for _, key := range slices.SortedFunc(maps.Keys(commits), byName) {
		t.viewFurthest(ctx, key, func(r *replica) {
			for _, c := range commits[key] {
				r.addProgress(c)
			}
		})
	}
}

// addProgress compares an offset with the log, unless it belongs to a deleted topic with the same name.
func (r *replica) addProgress(c commit) {
	if o := c.share; o != nil && r.isOfTopic(&o.TopicID) {
		o.Progress = r.newProgress(c.group, o.StartOffset)
		o.Progress.Share = true
		// The broker rewrites the state with the current epoch and time, so those don't show where the log was cut.
		if o.StartOffset > r.extent.End {
			o.Progress.FirstUnread = r.extent.Start
		}
	}
	if o := c.offset; o != nil && r.isOfTopic(o.TopicID) && o.Offset >= 0 { // a negative offset is no real commit
		o.Log = r.extent
		if !o.Pending {
			o.Progress = r.newProgress(c.group, int64(o.Offset))
			o.Progress.FirstUnread, o.Progress.HasNewRecords = r.firstUnread(o)
		}
	}
}

func (r *replica) newProgress(g *Group, offset int64) *Progress {
	p := r.common
	p.Group, p.LoadFails = g.Name, g.LoadFailure != nil
	p.Offset, p.FirstUnread = offset, offset
	return &p
}

// isOfTopic reports whether the replica has a topic id. If either id is unknown, the name has to do.
func (r *replica) isOfTopic(id *statefile.UUID) bool {
	return id == nil || r.topicID == statefile.ZeroUUID || r.topicID == *id
}

// dropDeletedShares removes the offsets of a share group in topics that the cluster has deleted.
// Their records may outlive the topic, but no coordinator shows them.
func (t *consumedTopics) dropDeletedShares(g *Group) {
	g.ShareOffsets = slices.DeleteFunc(g.ShareOffsets, func(o ShareOffset) bool { return t.isDeleted(o.TopicID) })
}

// isDeleted reports whether there are intact copies of the metadata, and none has the topic id.
func (t *consumedTopics) isDeleted(id statefile.UUID) (deleted bool) {
	var byNameOnly statefile.UUID
	for _, d := range t.store.Dirs() {
		c := t.store.Cluster(d)
		// Only a Current copy counts, which is one that is neither damaged nor cut short. It must also have the
		// topic __share_group_state, or it says nothing about the records that were read from that topic.
		if c == nil || !c.Current() || c.Topic(topics.ShareGroupState.String(), byNameOnly) == nil {
			continue
		}
		if c.Topics[id] != nil {
			return false
		}
		deleted = true
	}
	return deleted
}

// viewFurthest calls compare with the replica that is furthest ahead, unless none can be read.
func (t *consumedTopics) viewFurthest(ctx context.Context, key partition, compare func(*replica)) {
	p := furthest(ctx, t.replicas[key])
	if p == nil {
		return
	}
	_ = p.View(ctx, func(v *logdir.View) error { // a partition that the broker has just deleted counts as absent
		if end := topiclog.EndOf(ctx, v.Partition); end.After(unreadableEnd) {
			compare(t.newReplica(v, end.Offset))
		}
		return nil
	})
}

var unreadableEnd = topiclog.End{Epoch: -1, Offset: -1}

// furthest returns the replica whose log ends in the highest leader epoch and, among these, at the highest offset.
// One that can't be read counts as absent.
func furthest(ctx context.Context, replicas []logdir.PartitionRef) (best *logdir.Partition) {
	bestEnd := unreadableEnd
	for _, ref := range replicas {
		p, err := ref.Follow()
		if err != nil {
			continue
		}
		if len(replicas) == 1 {
			return p
		}
		if end := topiclog.EndOf(ctx, p); end.After(bestEnd) {
			best, bestEnd = p, end
		}
	}
	return best
}

func (t *consumedTopics) newReplica(v *logdir.View, end int64) *replica {
	p := v.Partition
	start := t.store.Bounds(p).LogStart
	r := &replica{view: v, topicID: p.TopicID().Value, extent: &Extent{start, max(start, end)}, place: situation.PlaceOf(p).Value}
	r.common = Progress{
		Topic: p.ParsedName.Topic, Partition: p.ParsedName.Partition, Log: *r.extent,
		MayLag: !t.hasAllReplicas(p), LogMayBeOlder: r.place == situation.PackedRunning, Crashed: situation.HasCrashed(p),
	}
	return r
}
