package remotelog

import (
	"context"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// Library has the replicas of __remote_log_metadata in the available log dirs of one cluster. It reads each replica
// when it is first needed. Several goroutines may use it.
type Library struct {
	replicas []lazyReplica
	count    int32
	segments func() map[statefile.UUID]Segment

	mutex    sync.Mutex
	catalogs map[query]Catalog
}

type query struct {
	key    Key
	broker Broker
}

type lazyReplica struct {
	node, partition int32
	read            func() *Replica // returns nil if the directory can't be listed
}

// NewLibrary finds the replicas in some log dirs. count is the number of partitions of __remote_log_metadata, or 0 if
// it is unknown.
func NewLibrary(ctx context.Context, dirs []*logdir.Dir, count int32) *Library {
	l := &Library{count: count, catalogs: map[query]Catalog{}}
	l.segments = sync.OnceValue(l.collectSegments)
	for _, d := range dirs {
		for _, ref := range d.Partitions {
			name := ref.ParsedName
			if name.Topic != topics.RemoteLogMetadata.String() || name.Marker != logdir.NoMarker {
				continue
			}
			l.replicas = append(l.replicas, lazyReplica{d.Node(), name.Partition, sync.OnceValue(func() *Replica {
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

// Catalog returns what all replicas together show about the uploads of a partition that a broker has.
func (l *Library) Catalog(key Key, broker Broker) Catalog {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	catalog, cached := l.catalogs[query{key, broker}]
	if !cached {
		catalog = l.combine(key, broker)
		l.catalogs[query{key, broker}] = catalog
	}
	return catalog
}

func (l *Library) combine(key Key, broker Broker) (catalog Catalog) {
	if key.TopicID == statefile.ZeroUUID {
		return catalog
	}
	if l.count > 0 {
		catalog = Catalog{home: Home(key, l.count), homeKnown: true}
	}
	for _, lazy := range l.replicas {
		if !catalog.MayBeIn(lazy.partition) {
			continue
		}
		replica := lazy.read()
		isHome := replica != nil && (catalog.homeKnown || replica.Mentions(key))
		if !isHome {
			continue
		}
		listed := replica.Catalog(key)
		if broker.mayKnowMoreThan(lazy.node, lazy.partition) {
			listed = listed.asOfLaggingReplica()
		}
		catalog = catalog.Plus(listed)
	}
	return catalog
}

// Segments returns the finished uploads of all partitions, by their ids. The caller must not change the map.
func (l *Library) Segments() map[statefile.UUID]Segment { return l.segments() }

func (l *Library) collectSegments() map[statefile.UUID]Segment {
	all := map[statefile.UUID]Segment{}
	for _, lazy := range l.replicas {
		replica := lazy.read()
		if replica == nil {
			continue
		}
		for _, of := range replica.partitions {
			for _, s := range of.finished {
				s.Deleted = s.Deleted || all[s.ID].Deleted // a lagging replica lacks the deletion
				all[s.ID] = s
			}
		}
	}
	markAborts(all)
	return all
}

// markAborts sets HasAborts. A segment without the flag txnIndexEmpty may be from a release that doesn't know it, so that only
// means something if its broker had set the flag before, for any partition.
func markAborts(segments map[statefile.UUID]Segment) {
	flagsSince := map[int32]int64{} // by broker
	for _, s := range segments {
		if since, isKnown := flagsSince[s.Broker]; s.txnIndexEmpty && (!isKnown || s.startedAt < since) {
			flagsSince[s.Broker] = s.startedAt
		}
	}
	for id, s := range segments {
		since, isKnown := flagsSince[s.Broker]
		s.HasAborts = isKnown && since <= s.startedAt && !s.txnIndexEmpty
		segments[id] = s
	}
}
