package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// Checking a partition needs facts from outside its directory, such as the topic's settings and the outcome of
// transactions. This file reads them on first use, and caches them for the run. Each cached value is a function from
// sync.OnceValue, so that it is computed once, and outside the cache's lock.

// cache holds what the store has read about clusters and log dirs.
type cache struct {
	clusters func() (evidence.Clusters, error)
	newer    func() []newerCopy // the metadata logs that show a Kafka release newer than kafsck
	grouping func() *evidence.Grouping

	mutex          sync.Mutex
	copies         map[string]func() (*evidence.Cluster, error) // replayed metadata logs, by the path of their directory
	dirs           map[*logdir.Dir]func() *evidence.Dir
	configMatches  map[*logdir.Dir]func() configMatch // whether --config belongs to the log dir's broker
	endings        map[string]func() txnstate.Endings // by cluster id and additional log dirs
	libraries      map[libraryKey]func() *remotelog.Library
	intervals      map[string]func() int64            // the likely index.interval.bytes, by the path of the partition
	topicIntervals map[topicOnDisk]func() int64       // the same for a whole topic
	failures       map[string]func() *startup.Failure // why a partition does not load, by its path
	remembered     map[any]any                        // see Remember
}

func (s *Store) newCache() *cache {
	return &cache{
		clusters: sync.OnceValues(s.replayAll), newer: sync.OnceValue(s.findNewer), copies: map[string]func() (*evidence.Cluster, error){},
		dirs: map[*logdir.Dir]func() *evidence.Dir{}, configMatches: map[*logdir.Dir]func() configMatch{},
		grouping:       sync.OnceValue(s.groupByBroker),
		endings:        map[string]func() txnstate.Endings{},
		libraries:      map[libraryKey]func() *remotelog.Library{},
		intervals:      map[string]func() int64{},
		topicIntervals: map[topicOnDisk]func() int64{},
		failures:       map[string]func() *startup.Failure{},
		remembered:     map[any]any{},
	}
}

// loadOrStore returns the cached value for a key. If there is none yet, it stores and returns offer.
func loadOrStore[K comparable, V any](k *cache, values map[K]V, key K, offer V) V {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	if value, ok := values[key]; ok {
		return value
	}
	values[key] = offer
	return offer
}

// Remember computes a value once, and forgets it together with the store's own cache. As for a context, the caller's package
// must define the type of the key.
func (s *Store) Remember[K comparable, V any](key K, compute func() V) V {
	k := s.cache.Load()
	return loadOrStore[any, any](k, k.remembered, key, sync.OnceValue(compute)).(func() V)()
}

// Clusters returns the copies of metadata logs in the log dirs, or the one that the user
// named. The error is about copies that could not be read.
func (s *Store) Clusters() (evidence.Clusters, error) { return s.cache.Load().clusters() }

func (s *Store) replayAll() (evidence.Clusters, error) {
	if s.options.Clusters != nil {
		return s.options.Clusters, nil
	}
	var all evidence.Clusters
	var errs []error
	for _, d := range s.dirsWithMetadata() {
		c, err := s.OwnMetadata(d)
		errs = append(errs, err)
		if c != nil {
			all = append(all, c)
		}
	}
	return append(all, s.remoteClusters...), errors.Join(errs...)
}

// dirsWithMetadata returns the log dirs in which to look for copies of the metadata log.
func (s *Store) dirsWithMetadata() []*logdir.Dir {
	dirs := s.Dirs()
	// A broker with several disks has its metadata log on only one. If server.properties lists any of the given log
	// dirs, also look where it puts the metadata log.
	if s.serverProperties != nil && slices.ContainsFunc(dirs, s.isConfigured) {
		path := s.serverProperties.MetadataLogDir
		if !slices.ContainsFunc(dirs, func(d *logdir.Dir) bool { return logdir.Same(d.Path, path) }) {
			dirs = append(dirs, s.fs.ListLogDir(path))
		}
	}
	return dirs
}

// Learn adds the metadata of a node on another machine. Call it before a command uses the store.
func (s *Store) Learn(c *evidence.Cluster) {
	s.remoteClusters = append(s.remoteClusters, c)
	s.forgetConclusions()
}

// forgetConclusions empties the cache, except for the metadata logs that were already replayed.
func (s *Store) forgetConclusions() {
	k := s.newCache()
	k.copies = s.cache.Load().copies
	s.cache.Store(k)
}

// OwnMetadata returns the log dir's own copy of the metadata log, nil if it has none.
func (s *Store) OwnMetadata(d *logdir.Dir) (*evidence.Cluster, error) {
	ref, ok := d.Ref(logdir.MetadataTopic, 0)
	if !ok {
		return nil, nil
	}
	k := s.cache.Load()
	return loadOrStore(k, k.copies, ref.Path, sync.OnceValues(func() (*evidence.Cluster, error) {
		p, err := ref.Open()
		if err != nil {
			return nil, err
		}
		return evidence.Replay(s.ctx, p)
	}))()
}

// BrokerMetadata returns the broker's own copy of the metadata log, which may be on any of its disks, or nil.
func (s *Store) BrokerMetadata(d *logdir.Dir) *evidence.Cluster {
	for _, disk := range s.DirEvidence(d).Broker.Dirs {
		if own, _ := s.OwnMetadata(disk); own != nil { // the check of that partition reports the error
			return own
		}
	}
	return nil
}

// replayMetadataFlag replays the metadata logs at the path of --metadata, and keeps them in s.options.Clusters.
func (s *Store) replayMetadataFlag() error {
	if s.options.Metadata == "" {
		return nil
	}
	// Open the path without adding it to the command's inputs. If the path is missing or has no
	// Kafka files, the error at the end of this function is clearer than this one.
	targets, err := s.OpenFlagPath(s.options.Metadata)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, logdir.ErrNotKafka) {
		return err
	}
	for _, t := range targets {
		// The path may lead to a log dir, or to the __cluster_metadata-0 directory in one. In the second case, t.LogDir
		// is nil, for which OwnMetadata returns nil.
		c, err := s.OwnMetadata(t.LogDir)
		if isMetadataPartition := t.Partition != nil && t.Partition.ParsedName.IsMetadata(); isMetadataPartition {
			c, err = s.OwnMetadata(t.EnclosingLogDir())
		}
		if err != nil {
			return err
		}
		if c != nil {
			c.Named = true // it applies to every log dir
			s.options.Clusters = append(s.options.Clusters, c)
		}
	}
	if s.options.Clusters == nil {
		return fmt.Errorf("%s: found no KRaft metadata log (__cluster_metadata-0) at this path", s.options.Metadata)
	}
	return nil
}

// Cluster returns the newest metadata of a log dir's cluster, nil if none is available.
func (s *Store) Cluster(d *logdir.Dir) *evidence.Cluster { return s.DirEvidence(d).Cluster }

// DirEvidence returns a log dir together with what its cluster knows. d is nil for a partition
// outside any log dir.
func (s *Store) DirEvidence(d *logdir.Dir) *evidence.Dir {
	k := s.cache.Load()
	return loadOrStore(k, k.dirs, d, sync.OnceValue(func() *evidence.Dir {
		setup := evidence.Setup{
			Dirs: s.Dirs(), Grouping: k.grouping(), Found: s.foundBySearch, Config: s.serverProperties, Version: s.Version(), User: s.options.User,
			Compaction: s.Compaction, Settings: s.evidenceSettings, Bounds: s.Bounds, RemoteLogMetadata: s.RemoteLogMetadata,
			NeverCompacted: s.PolicyFromFlag() == evidence.PolicyDelete,
		}
		// Another node's file says nothing about this log dir. But if it lists the log dir, the broker is going to start
		// with the wrong disk.
		if s.serverProperties != nil && !s.configMatchFor(d).settingsUsed && !s.isConfigured(d) {
			setup.Config = nil
		}
		// Damage of a metadata log is reported when it is checked as a partition.
		setup.Clusters, _ = k.clusters()
		// A log dir that was only found by chance, as in a backup archive, is checked by itself. It is older than
		// the other log dirs and shares their ids, so comparing it with them would show false conflicts.
		if s.isStrayDir(d) {
			setup.Dirs = []*logdir.Dir{d}
			setup.Clusters = s.options.Clusters
			setup.Config = nil
			setup.Found = true // the user didn't name it, so conflicts between log dirs are only warnings
		}
		// Unless the user has named the metadata, make sure that the log dir's own copy is among the candidates.
		if s.options.Clusters == nil {
			if own, _ := s.OwnMetadata(d); own != nil && !slices.Contains(setup.Clusters, own) {
				setup.Clusters = append(slices.Clip(setup.Clusters), own)
			}
		}
		return evidence.NewDir(cmp.Or(d, new(logdir.Dir)), setup)
	}))()
}

// Evidence is DirEvidence for the log dir around a partition.
func (s *Store) Evidence(p *logdir.Partition) *evidence.Dir { return s.DirEvidence(p.LogDir()) }

// StartupOptions returns the options with which the broker loads a partition at its next startup. A
// partition outside any log dir is loaded as after an unclean shutdown.
func (s *Store) StartupOptions(p *logdir.Partition) startup.Options {
	config := s.LoadConfig(p)
	o := startup.Options{Version: s.Evidence(p).Broker.Release, Tiered: config.RemoteStorage.Value, Interval: config.IndexInterval.Value, MaxIndexSize: int(config.MaxIndexSize.Value)}
	if p.ParsedName.IsMetadata() {
		return o // the metadata log is always loaded as after an unclean shutdown
	}
	o.Clean = p.LogDir().Clean()
	// Older releases don't have these checkpoints. A partition without an entry gets 0.
	if !o.Version.Before(0, 8, 1) {
		o.RecoveryPoint, _ = p.Checkpointed(logdir.KindRecoveryPoints)
	}
	if !o.Version.Before(0, 11) {
		o.LogStart, _ = p.Checkpointed(logdir.KindLogStarts)
	}
	return o
}
