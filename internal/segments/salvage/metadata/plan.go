package metadata

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file plans the records that restore lost cluster metadata from the brokers' log dirs.

// Options configure the new metadata.
type Options struct {
	// Version is the release of the controllers. It is only used if there is no
	// copy.
	Version kafkaversion.Version
	// Settings returns configs of topics that are known from another source. It may be nil. Retention limits among them
	// are overridden for an ordinary topic, so that the brokers delete nothing.
	Settings func(topic string) map[string]string
}

// NewMetadata is the new metadata of a cluster.
type NewMetadata struct {
	ClusterID string
	Dirs      []*LogDir
	Copies    []*Copy // the copies of the metadata log that survive in the log dirs
	BaseCopy  *Copy   // nil if everything is made from the log dirs
	Topics    []Topic
	// Renames must be done before the brokers start.
	Renames []Rename
	// Conflicts are topics that can't be restored because another one has their
	// name.
	Conflicts []Conflict
	// Nameless are directories without a partition.metadata, which no cluster
	// accepts.
	Nameless []string
	// OutDir is where Rebuild has written it; "" after a dry run.
	OutDir string
	// Again is the command that writes the metadata, to be suggested after a dry run.
	Again advice.Step

	options Options
	records []cluster.Record
	removed []UUID // the topics of the copy that the records delete
}

// Topic is a topic with directories in the log dirs.
type Topic struct {
	Name       string
	ID         UUID
	Added      bool // whether the copy lacks it
	Partitions []Partition
}

// Rename is the new name of a stray directory.
type Rename struct{ From, To string }

// Conflict is a topic that has the same name as another one.
type Conflict struct {
	Name  string
	ID    UUID
	Paths []string // its directories
}

// New plans the metadata of the cluster with these log dirs.
func New(dirs []*LogDir, o Options) (*NewMetadata, error) {
	p := &NewMetadata{Dirs: dirs, options: o}
	for _, d := range dirs {
		switch {
		case d.ClusterID == "" || d.ClusterID == p.ClusterID:
		case p.ClusterID != "":
			return nil, fmt.Errorf("%s belongs to the cluster %q, but an earlier path belongs to %q; give only the log dirs of one cluster", d.Path, d.ClusterID, p.ClusterID)
		default:
			p.ClusterID = d.ClusterID
		}
		if d.Copy != nil {
			p.Copies = append(p.Copies, d.Copy)
		}
		p.Nameless = append(p.Nameless, d.Nameless...)
	}
	topics := gather(dirs) // one for each topic id, with its directories by partition number
	dirsByTopic := map[UUID]int{}
	for _, f := range topics {
		_, dirsByTopic[f.id] = f.directories() // including the stray ones
	}
	// Build on the newest usable copy. If the controllers began a new log after the loss, its offsets say nothing
	// about its age, so chooseBase also compares how many of the directories belong to each copy's topics.
	p.BaseCopy = chooseBase(p.Copies, dirsByTopic)
	if p.BaseCopy == nil && len(topics) == 0 {
		return nil, errors.New("there is neither a copy of the metadata log nor a partition with a topic id")
	}
	// A release that needs ZooKeeper has no metadata.version.
	if p.BaseCopy == nil && metadataVersionOf(o.Version) == 0 {
		return nil, fmt.Errorf("rebuild-metadata only supports KRaft clusters of Kafka 3.3 or newer, not Kafka %s or ZooKeeper; check --kafka-version", o.Version.Name())
	}
	p.begin()
	if err := p.addTopics(topics, dirsByTopic); err != nil {
		return nil, err
	}
	p.records = append(p.records, cluster.ProducerIDsRecord(p.nextProducerID(dirs)))
	return p, nil
}

// begin writes the records that precede the topic records.
func (p *NewMetadata) begin() {
	switch {
	case p.BaseCopy == nil:
		p.records = append(p.records, cluster.FeatureRecord(kafkaversion.MetadataVersion, metadataVersionOf(p.options.Version)))
	case p.BaseCopy.OpenTransaction != nil:
		// The copy ends inside a metadata transaction, which must be aborted before the new records.
		p.records = append(p.records, cluster.AbortTransactionRecord("its controller is lost"))
	}
}

// nextProducerID returns the first producer id to allocate. It skips a large range of ids, because only
// snapshots and the last segments were read, and older segments may contain higher ids.
func (p *NewMetadata) nextProducerID(dirs []*LogDir) int64 {
	const safetyMargin = 1_000_000_000_000
	highest := int64(-1)
	for _, d := range dirs {
		highest = max(highest, d.ProducerID)
	}
	for _, c := range p.Copies {
		highest = max(highest, c.NextProducerID)
	}
	return min(highest, math.MaxInt64/2) + 1 + safetyMargin
}

// mostMissing is how many partitions of a topic may lack a directory before New fails. Each of them is
// created again, so a single directory with an absurd number would otherwise create millions.
const mostMissing = 100_000

// addTopics adds the topics found in the log dirs. Several can have the same name, as when a topic was recreated while
// a broker was down. The one that the brokers used last comes first and gets the name, unless the copy has a topic of
// that name that still has directories. The others become Conflicts.
func (p *NewMetadata) addTopics(topics []*topicOnDisk, dirsByTopic map[UUID]int) error {
	taken := map[string]UUID{}
	if p.BaseCopy != nil {
		for _, t := range p.BaseCopy.Topics {
			taken[t.Name] = t.ID
		}
	}
	for _, f := range topics {
		if missing := int(f.highest()) - len(f.partitions); missing > mostMissing {
			return fmt.Errorf("%s-%d can't be a partition: %d partitions before it are missing", f.name, f.highest(), missing+1)
		}
		var known *cluster.Topic
		if p.BaseCopy != nil {
			known = p.BaseCopy.Topics[f.id]
		}
		other, occupied := taken[f.name]
		switch {
		case known != nil:
			f.name = known.Name
		case occupied && dirsByTopic[other] > 0: // the other topic with this name has directories too
			p.Conflicts = append(p.Conflicts, conflict(f))
			continue
		case occupied: // it was deleted and created again after the copy was made
			p.records = append(p.records, cluster.RemoveTopicRecord(other))
			p.removed = append(p.removed, other)
		}
		taken[f.name] = f.id
		p.addTopic(f, known)
	}
	return nil
}

func conflict(f *topicOnDisk) Conflict {
	c := Conflict{Name: f.name, ID: f.id}
	for _, number := range slices.Sorted(maps.Keys(f.partitions)) {
		for _, r := range f.partitions[number] {
			c.Paths = append(c.Paths, r.Path)
		}
	}
	return c
}

// addTopic adds a topic, or the partitions of it that the copy lacks.
// known is the topic in the copy, or nil.
func (p *NewMetadata) addTopic(f *topicOnDisk, known *cluster.Topic) {
	t := Topic{Name: f.name, ID: f.id, Added: known == nil}
	count := f.highest() + 1
	if known == nil {
		known = &cluster.Topic{}
		// An internal topic may have had more partitions than were found. Its keys show that, because each
		// group or transactional id is stored in the partition given by its hash modulo the number of
		// partitions.
		count = partitionsOf(p.keys(f.name), count)
		p.records = append(p.records, cluster.TopicRecord(f.name, f.id))
	} else if len(known.Partitions) > 0 {
		count = max(count, slices.Max(slices.Collect(maps.Keys(known.Partitions)))+1)
	}
	replicas := 0
	// A partition without a directory goes to the brokers of the last partition that had one.
	last := f.partitions[slices.Min(slices.Collect(maps.Keys(f.partitions)))]
	for number := range count {
		held := f.partitions[number] // its replicas in the log dirs
		// state.Partition has the replicas, the leader and the ISR. It starts as the copy's state, or nil.
		state := Partition{Number: number, Partition: known.Partitions[number], GivenReplicas: held}
		switch {
		case state.Partition == nil && held == nil:
			// Neither the copy nor a log dir has this partition, so it is created again without records.
			state.Partition = emptyState(number, last)
			state.Written = true
		case state.Partition == nil:
			// Assign it to the brokers that have it, with the complete replicas as the ISR.
			state.Partition = stateFromLogs(number, held)
			state.Written = true
		default:
			// The logs override the copy if they have a newer leader epoch, if an electable replica lacks records, or
			// if a directory id has changed. Otherwise the same pointer is returned.
			now := correctedState(state.Partition, held)
			state.Written = now != state.Partition
			state.Partition = now
		}
		if held != nil {
			last = held
		}
		replicas = max(replicas, len(state.Replicas))
		for _, r := range held {
			if r.Stray {
				p.Renames = append(p.Renames, Rename{r.Path, filepath.Join(filepath.Dir(r.Path), fmt.Sprintf("%s-%d", f.name, number))})
			}
		}
		if state.Written {
			p.records = append(p.records, cluster.PartitionRecord(f.id, number, p.recorded(*state.Partition)))
		}
		t.Partitions = append(t.Partitions, state)
	}
	switch {
	case t.Added:
		p.configure(f, replicas)
	case p.SuspendsRetention():
		p.addConfigs(f.name, unlimitedRetention)
	}
	p.Topics = append(p.Topics, t)
}

// keys returns the group ids or transactional ids that were found in an internal topic. Other topics have none.
func (p *NewMetadata) keys(topic string) (keys []Key) {
	for _, d := range p.Dirs {
		keys = append(keys, d.Keys[topic]...)
	}
	return keys
}

// recorded returns the state of a partition as the new log has it.
func (p *NewMetadata) recorded(state cluster.Partition) *cluster.Partition {
	level := metadataVersionOf(p.options.Version)
	if p.BaseCopy != nil {
		level = p.BaseCopy.Features[kafkaversion.MetadataVersion]
	}
	if level < withDirectories {
		state.Directories = nil
	}
	if !p.mayNameLeader(state.Leader) {
		state.Leader = -1
	}
	return &state
}

// mayNameLeader reports whether a partition can begin with this broker as its leader. Otherwise it begins offline, and
// the controller elects the first member of the ISR that starts.
//
// A follower only looks up the address of its leader when the leader epoch changes. So if broker 3 starts while its
// leader, broker 2, is unknown to the controller, it never fetches, even after broker 2 has started. With eligible leader
// replicas, the controller changes the epoch when broker 2 registers, and needs its name as the last known leader.
func (p *NewMetadata) mayNameLeader(node int32) bool {
	if p.BaseCopy == nil {
		return false
	}
	broker := p.BaseCopy.Brokers[node]
	isActive := broker != nil && !broker.Fenced
	return isActive || p.BaseCopy.Features[kafkaversion.EligibleLeaderReplicas] > 0
}

// configure adds the configs of a new topic. An ordinary topic gets unlimited retention, so that the brokers delete
// nothing, and an internal topic gets the configs with which Kafka creates it. These come from the function settings,
// and override the caller's Options.Settings.
func (p *NewMetadata) configure(f *topicOnDisk, replicas int) {
	topic := f.name
	values := map[string]string{}
	if p.options.Settings != nil {
		maps.Copy(values, p.options.Settings(topic))
	}
	maps.Copy(values, settings(topic, replicas))
	if f.tiered() { // otherwise the brokers move the log start past the remote segments
		values["remote.storage.enable"] = "true"
	}
	p.addConfigs(topic, values)
}

func (p *NewMetadata) addConfigs(topic string, values map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		p.records = append(p.records, cluster.TopicConfigRecord(topic, name, values[name]))
	}
}

// SuspendsRetention reports whether the topics of the copy get unlimited retention too. If only a snapshot is left, its limits
// may be long out of date, and the brokers would delete records by them right after startup.
func (p *NewMetadata) SuspendsRetention() bool {
	isWithoutLog := func(f finding.Finding) bool { return f.Code == finding.MetadataLogMissing }
	return p.BaseCopy != nil && slices.ContainsFunc(p.BaseCopy.Damage, isWithoutLog)
}

// Count returns how many topics and partitions the cluster has afterwards.
func (p *NewMetadata) Count() (topics, partitions int) {
	known := map[UUID]int{}
	if p.BaseCopy != nil {
		for id, t := range p.BaseCopy.Topics {
			known[id] = len(t.Partitions)
		}
	}
	for _, t := range p.Topics {
		known[t.ID] = len(t.Partitions)
	}
	for _, id := range p.removed {
		delete(known, id)
	}
	for _, n := range known {
		partitions += n
	}
	return len(known), partitions
}

// LeavesReplicasOutOfSync reports whether the new records put a replica outside the ISR.
func (p *NewMetadata) LeavesReplicasOutOfSync() bool {
	isPartlyInSync := func(state Partition) bool { return state.Written && len(state.ISR) < len(state.Replicas) }
	return slices.ContainsFunc(p.Topics, func(t Topic) bool { return slices.ContainsFunc(t.Partitions, isPartlyInSync) })
}

// Missing returns the kinds of settings that are lost.
func (p *NewMetadata) Missing() []string {
	if p.BaseCopy == nil {
		return []string{"configs", "acls", "quotas", "scram"}
	}
	if slices.ContainsFunc(p.Topics, func(t Topic) bool { return t.Added }) {
		return []string{"configs"}
	}
	return nil
}
