package remotelog

import (
	"context"
	"maps"
	"sync"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/topics"
)

// Library has the replicas of __remote_log_metadata in the available log dirs of one cluster. It reads each replica
// when it is first needed. Several goroutines may use it.
type Library struct {
	replicas []lazyReplica
	count    int32

	mutex    sync.Mutex
	catalogs map[Key]Catalog
}

type lazyReplica struct {
	partition int32
	read      func() *Replica // returns nil if the directory can't be listed
}

// NewLibrary finds the replicas in some log dirs. count is the number of partitions of __remote_log_metadata, or 0 if
// it is unknown.
func NewLibrary(ctx context.Context, dirs []*logdir.Dir, count int32) *Library {
	l := &Library{count: count, catalogs: map[Key]Catalog{}}
	for _, d := range dirs {
		for _, ref := range d.Partitions {
			name := ref.ParsedName
			if name.Topic != topics.RemoteLogMetadata.String() || name.Marker != logdir.NoMarker {
				continue
			}
			l.replicas = append(l.replicas, lazyReplica{name.Partition, sync.OnceValue(func() *Replica {
				p, err := ref.Open()
				if err != nil {
					return nil
				}
				return Read(ctx, p)
			})})
		}
	}
	return l
}

// Catalog returns what all replicas together show about the uploads of a partition.
func (l *Library) Catalog(key Key) Catalog {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	catalog, cached := l.catalogs[key]
	if !cached {
		catalog = l.combine(key)
		l.catalogs[key] = catalog
	}
	return catalog
}

func (l *Library) combine(key Key) Catalog {
	catalog := Unknown()
	if key.TopicID == statefile.ZeroUUID {
		return catalog
	}
	homeKnown := l.count > 0
	for _, lazy := range l.replicas {
		if homeKnown && lazy.partition != Home(key, l.count) {
			continue
		}
		replica := lazy.read()
		if replica != nil && (homeKnown || replica.Mentions(key)) {
			catalog = catalog.Plus(replica.Catalog(key))
		}
	}
	return catalog
}

// Segments returns the finished uploads of all partitions, by their ids.
func (l *Library) Segments() map[statefile.UUID]Segment {
	all := map[statefile.UUID]Segment{}
	for _, lazy := range l.replicas {
		if replica := lazy.read(); replica != nil {
			maps.Copy(all, replica.Segments())
		}
	}
	return all
}
