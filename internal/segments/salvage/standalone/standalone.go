package standalone

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
)

// node is the id of the only broker.
const node = 1

// TopicID returns an id for a topic whose original id is unknown. It is the same for all
// partitions of the topic, whenever they are salvaged.
func TopicID(topic string) (id statefile.UUID) {
	sum := sha256.Sum256([]byte("topic " + topic))
	copy(id[:], sum[:])
	return id
}

// newID returns a random id. Like Kafka, it avoids ids that begin with "-", which
// tools mistake for a flag.
func newID() (id statefile.UUID) {
	for {
		_, _ = rand.Read(id[:]) // never fails
		if !strings.HasPrefix(id.String(), "-") && !id.ReservedDirectory() {
			return id
		}
	}
}

// names are the files that Write creates, in the order in which an earlier run's files are removed.
// meta.properties goes first, so that no broker can start while the metadata log is missing.
var names = []string{
	logdir.KindMetaProperties.String(), metadata.Directory, logdir.KindCleanShutdown.String(),
	logdir.KindLogStarts.String(), logdir.KindRecoveryPoints.String(), serverProperties, mirrorProperties, readmeText,
}

// Owns reports whether Write creates a file of this name.
func Owns(name string) bool { return slices.Contains(names, name) }

// Partition is a directory that was salvaged.
type Partition struct {
	Name     string
	LogStart int64 // −1 if unknown
	// HasLostStart means that nobody has decided yet whether its first records are deleted.
	HasLostStart bool
}

// Broker is the result of Write, as the command reports it: the directory on which Kafka can now start, the number
// of its topics, and the paths of its server.properties and its readme.
type Broker struct {
	Type      string `json:"type"` // salvage-broker
	Directory string `json:"directory"`
	Topics    int    `json:"topics"`
	Server    string `json:"server"` // its configuration
	Readme    string `json:"readme"`
	// HasLostStart means that kafsck status asks about the first records of some partition.
	HasLostStart bool `json:"-"`
}

// Write turns the directory out, which has the salvaged partitions saved, into a log dir. from holds the inputs of the
// salvage, whose metadata supplies the topics' configs. The new files get no wider permissions than the paths in
// sources. Each call of out.Write commits its files together.
func Write(ctx context.Context, from *store.Store, out *place.Dir, sources []string, saved []Partition) (*Broker, error) {
	path, err := filepath.Abs(out.Path(""))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if err := out.Drop(name); err != nil {
			return nil, err
		}
	}
	// Salvage has just checked every segment, so an empty clean-shutdown marker spares the broker their recovery.
	if err := out.Write(sources, func(set *place.Set) error {
		return set.WriteFile(logdir.KindCleanShutdown.String(), nil)
	}); err != nil {
		return nil, err
	}
	// Read the directory back as a log dir, to make the new metadata from the partitions that are really in it.
	written, err := store.Open(ctx, []string{path}, store.Options{Workers: from.Workers()})
	if err != nil {
		return nil, err
	}
	defer written.Close()
	if err := errors.Join(written.PathErrors()...); err != nil {
		return nil, err
	}
	const noProducer = -1 // ProducerID is the highest producer id in the log dir
	dir := &metadata.LogDir{Path: path, Node: node, ID: newID(), ClusterID: newID().String(), ProducerID: noProducer}
	if err := dir.Read(ctx, written, written.Targets()[0].LogDir); err != nil {
		return nil, err
	}
	// A directory only keeps the suffix -stray if another topic has its name, or if its name is
	// incomplete. The new broker doesn't load it.
	dir.Replicas = slices.DeleteFunc(dir.Replicas, func(r metadata.Replica) bool { return r.Stray })
	plan, err := metadata.New([]*metadata.LogDir{dir}, metadata.Options{Version: kafkaversion.Latest, Settings: func(topic string) map[string]string { return settingsOf(from, topic) }})
	if err != nil {
		return nil, err
	}
	// Some releases of MirrorMaker skip certain topics because of their names. Those (left) are listed in the readme
	// instead of MirrorMaker's configuration.
	copied, left := mirrored(plan.Topics)
	hasLostStart := slices.ContainsFunc(saved, func(p Partition) bool { return p.HasLostStart })
	err = out.Write(sources, func(set *place.Set) error {
		if hasLostStart {
			if err := set.WriteFile(logdir.KindRecoveryPoints.String(), recoveryPoints(dir, saved)); err != nil {
				return err
			}
		}
		return errors.Join(
			plan.Write(ctx, set),
			set.WriteFile(logdir.KindLogStarts.String(), logStarts(dir, saved)),
			set.WriteFile(serverProperties, server(path)),
			set.WriteFile(mirrorProperties, mirror(copied)),
			set.WriteFile(readmeText, readme(left, hasLostStart)),
		)
	})
	if err != nil {
		return nil, err
	}
	broker := &Broker{"salvage-broker", filepath.Clean(out.Path("")), len(plan.Topics), out.Path(serverProperties), out.Path(readmeText), hasLostStart}
	// meta.properties comes last, because a broker that starts without the metadata log marks all partitions as stray.
	return broker, out.Write(sources, func(set *place.Set) error {
		const noComment = ""
		return set.WriteFile(logdir.KindMetaProperties.String(), properties(noComment,
			"version", "1", "cluster.id", dir.ClusterID, "node.id", strconv.Itoa(node), "directory.id", dir.ID.String()))
	})
}

// keptConfigs are the topic configs that describe the records. Others, such as
// min.insync.replicas or tiered storage, depend on the old cluster.
var keptConfigs = []string{"cleanup.policy", "compression.type", "max.message.bytes", "message.timestamp.type"}

// settingsOf returns a topic's keptConfigs, as far as the metadata logs of the old cluster are available in s.
// If they disagree, the last one wins.
func settingsOf(s *store.Store, topic string) map[string]string {
	values := map[string]string{}
	for _, d := range append(s.Dirs(), nil) { // nil stands for the partitions outside any log dir
		c := s.Cluster(d)
		for i := 0; c != nil && i < len(keptConfigs); i++ {
			if value, ok := c.Configs[cluster.Resource{Type: "topic", Name: topic}][keptConfigs[i]]; ok {
				values[keptConfigs[i]] = value
			}
		}
	}
	return values
}

// logStarts returns the log-start-offset-checkpoint, which hides deleted records. A log that ends before its start
// offset has no other records, so a broker empties it.
func logStarts(dir *metadata.LogDir, saved []Partition) []byte {
	starts := map[string]int64{}
	for _, p := range saved {
		starts[p.Name] = p.LogStart
	}
	var entries []statefile.CheckpointEntry
	for _, r := range dir.Replicas {
		if start := starts[filepath.Base(r.Path)]; start > 0 {
			entries = append(entries, statefile.CheckpointEntry{Topic: r.Topic, Partition: r.Partition, Offset: start})
		}
	}
	return statefile.AppendOffsetCheckpoint(nil, entries)
}

// recoveryPoints returns a recovery-point-offset-checkpoint that lists all partitions except those with a lost log start. A
// failed startup leaves its checkpoints like that, so kafsck status asks about these partitions, and about no others.
func recoveryPoints(dir *metadata.LogDir, saved []Partition) []byte {
	hasLostStart := map[string]bool{}
	for _, p := range saved {
		hasLostStart[p.Name] = p.HasLostStart
	}
	var entries []statefile.CheckpointEntry
	for _, r := range dir.Replicas {
		if !hasLostStart[filepath.Base(r.Path)] {
			entries = append(entries, statefile.CheckpointEntry{Topic: r.Topic, Partition: r.Partition})
		}
	}
	return statefile.AppendOffsetCheckpoint(nil, entries)
}
