package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// These go with their last callers: the store replaces them.

// Opener opens a file of a partition.
type Opener func(path string) (io.ReaderAt, io.Closer, int64, error)

// OpenDir is Store.DirEvidence.
func OpenDir(path string, clusters Clusters) (d *Dir, err error) {
	d = NewDir((*logdir.FS)(nil).Dir(path), Setup{Clusters: clusters, Policy: func(p *logdir.Partition) Policy {
		_, cleaned := d.Listing.Checkpoint(logdir.KindCleanerOffsets).Value.Lookup(p.Dir.Topic, p.Dir.Partition)
		switch {
		case cleaned || p.Cleaning():
			return PolicyCompact
		case !p.HasName || d.Cluster == nil || d.Cluster.Topic(p.Dir.Topic, p.TopicID().Value) == nil:
			return PolicyUnknown
		case d.Cluster.Compacted(p.Dir.Topic):
			return PolicyCompact
		}
		return PolicyDelete
	}})
	return d, d.Unread()
}

// Load is Store.Clusters.
func Load(ctx context.Context, paths []string) (all Clusters, errs error) {
	for _, path := range paths {
		if filepath.Base(path) != MetadataDir {
			path = filepath.Join(path, MetadataDir)
		}
		t, err := logdir.Open(path)
		if err != nil || t.Partition == nil {
			continue
		}
		c, err := Replay(ctx, t.Partition)
		if errs = errors.Join(errs, err); c != nil {
			all = append(all, c)
		}
	}
	return all, errs
}

// Named is the store's option Metadata.
func Named(ctx context.Context, path string) (Clusters, error) {
	all, err := Load(ctx, []string{path})
	if all == nil {
		return nil, cmp.Or(err, fmt.Errorf("%s: there is no metadata log of a cluster", path))
	}
	all[0].Named = true
	return all, err
}

// Compacted is Store.Config.
func (c *Cluster) Compacted(topic string) bool {
	return strings.Contains(cmp.Or(c.Configs[cluster.Resource{Type: "topic", Name: topic}]["cleanup.policy"], c.Configs[cluster.Resource{Type: "broker"}]["log.cleanup.policy"]), "compact")
}

// TopicID is Partition.TopicID.
func TopicID(p *logdir.Partition) statefile.UUID {
	if p == nil {
		return statefile.ZeroUUID
	}
	return p.TopicID().Value
}
