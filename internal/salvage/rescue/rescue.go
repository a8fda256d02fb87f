package rescue

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/metadata"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
)

// node is the id of the only broker.
const node = 1

// TopicID returns an id for a topic whose own is unknown. It is the same for all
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

// names are the files that Write creates, in the order in which those of an earlier
// run must be removed: no broker starts without the first, and none may start
// without the second.
var names = []string{
	logdir.KindMetaProperties.String(), metadata.Directory, logdir.KindCleanShutdown.String(),
	serverProperties, mirrorProperties, readmeText,
}

// Owns reports whether Write creates a file of this name.
func Owns(name string) bool { return slices.Contains(names, name) }

// Write completes a directory of salvaged partitions. sources are the paths from
// which they come: their log dirs may have settings of the topics. It returns the
// topics of the broker.
func Write(ctx context.Context, out *place.Dir, sources []string, workers int) ([]metadata.Topic, error) {
	path, err := filepath.Abs(out.Path(""))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if there, err := out.Has(name); err != nil {
			return nil, err
		} else if there {
			if err := out.Drop(name); err != nil {
				return nil, err
			}
		}
	}
	if err := write(out, sources, func(set *place.Set) error {
		return add(set, logdir.KindCleanShutdown.String(), nil)
	}); err != nil {
		return nil, err
	}
	target, err := logdir.Open(path)
	if err != nil {
		return nil, err
	}
	dir := &metadata.LogDir{Path: path, Node: node, ID: newID(), ClusterID: newID().String(), ProducerID: -1}
	if err := dir.Read(ctx, target.Dir, workers); err != nil {
		return nil, err
	}
	// Directories that are still marked as stray have the name of another topic, or
	// none.
	dir.Replicas = slices.DeleteFunc(dir.Replicas, func(r metadata.Replica) bool { return r.Stray })
	plan, err := metadata.New([]*metadata.LogDir{dir}, metadata.Options{Version: kafkaversion.Latest, Settings: settingsOf(ctx, sources)})
	if err != nil {
		return nil, err
	}
	copied, left := mirrored(plan.Topics)
	err = write(out, sources, func(set *place.Set) error {
		return errors.Join(
			plan.Write(ctx, func(name string) (io.WriteCloser, error) { return set.Create(name) }),
			add(set, serverProperties, server(path)),
			add(set, mirrorProperties, mirror(copied)),
			add(set, readmeText, readme(left)),
		)
	})
	if err != nil {
		return nil, err
	}
	// Write this last: with it alone, a broker would mark all partitions as stray.
	return plan.Topics, write(out, sources, func(set *place.Set) error {
		return add(set, logdir.KindMetaProperties.String(), properties("",
			"version", "1", "cluster.id", dir.ClusterID, "node.id", strconv.Itoa(node), "directory.id", dir.ID.String()))
	})
}

// write writes a set of files.
func write(out *place.Dir, sources []string, add func(*place.Set) error) error {
	set, err := out.Begin(sources...)
	if err != nil {
		return err
	}
	if err = add(set); err == nil {
		err = set.Commit(nil)
	}
	if err != nil {
		return errors.Join(err, set.Discard())
	}
	return nil
}

func add(set *place.Set, name string, content []byte) error {
	f, err := set.Create(name)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Close())
}

// carried are the topic configs that describe the records. Others, such as
// min.insync.replicas or tiered storage, depend on the old cluster.
var carried = []string{"cleanup.policy", "compression.type", "max.message.bytes", "message.timestamp.type"}

// settingsOf returns the configs of topics from copies of the metadata log next to
// the sources, if there are any.
func settingsOf(ctx context.Context, sources []string) func(topic string) map[string]string {
	var images []*cluster.Image
	for _, path := range logDirsOf(sources) {
		result, err := cluster.Load(ctx, path, topiclog.All, func(finding.Finding) {})
		if err == nil && result != nil {
			images = append(images, result.Image)
		}
	}
	return func(topic string) map[string]string {
		values := map[string]string{}
		for _, im := range images {
			for _, name := range carried {
				if value, ok := im.Configs[cluster.Resource{Type: "topic", Name: topic}][name]; ok {
					values[name] = value
				}
			}
		}
		return values
	}
}

// logDirsOf returns the sources that are log dirs, and the log dirs that contain
// the others.
func logDirsOf(sources []string) []string {
	seen := map[string]bool{}
	var dirs []string
	for _, path := range sources {
		target, err := logdir.Open(path)
		switch {
		case err != nil:
			continue
		case target.File != nil:
			path = logdir.Parent(logdir.Parent(path))
		case target.Partition != nil:
			path = logdir.Parent(path)
		}
		if !seen[path] {
			dirs = append(dirs, path)
		}
		seen[path] = true
	}
	return dirs
}
