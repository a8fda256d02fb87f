package store

import (
	"sync"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A Store caches the listings of its targets and what it has derived from them, such as the cluster's metadata. This
// file is for callers that need a fresh cache, or other targets, in the middle of a run.

// Reopen forgets everything and lists the targets again, after they were locked or
// changed. No other goroutine may use the store meanwhile.
func (s *Store) Reopen() (err error) {
	s.fs.Forget()
	s.openedDirs = sync.OnceValue(s.findDirs)
	s.cache.Store(s.newCache())
	targets := s.AllTargets()
	for i := 0; i < len(targets) && err == nil; i++ {
		t := targets[i]
		// An empty or missing disk keeps its listing, because it may not be recognised as a log dir again.
		isEmptyDisk := t.LogDir != nil && len(t.LogDir.Partitions)+len(t.LogDir.Files()) == 0
		if !isEmptyDisk {
			targets[i], err = s.fs.Open(t.Path)
		}
	}
	if err == nil {
		s.dropExcluded()
	}
	return err
}

// Staged returns a store for a partition that this run is building. It lists the files as they are now, and
// needs no Close. It has no cluster metadata, so the caller must pass the topic's settings. What is known about remote
// storage is taken from the replica that the new partition replaces. For truncated, see logdir.FSOptions.
func (s *Store) Staged(path string, replaces *logdir.Partition, settings TopicFlags, truncated map[string]int64) (*Store, error) {
	// An empty Clusters, unlike nil, keeps the store from looking for metadata logs.
	o := Options{FSOptions: s.options.FSOptions, Workers: s.options.Workers, Version: s.Version(), TopicFlags: settings, Clusters: evidence.Clusters{}}
	o.FSOptions.Truncated = truncated
	o.FSOptions.Parent = s.fs
	o.FSOptions.Progress = nil // its reads are part of the caller's phase
	staged := newStore(s.ctx, o)
	staged.stagedRemote = new(s.Config(replaces).remote)
	target, err := staged.fs.Open(path)
	staged.targets = []*logdir.Target{target}
	return staged, err
}

// Only returns a store whose only target is the whole partition p. It shares the caches of s, and
// needs no Close.
func (s *Store) Only(p *logdir.Partition) *Store {
	// Cache what the partition's log dir shows about its broker and cluster now, because that needs the other
	// log dirs, which the new store doesn't have.
	s.Evidence(p)
	one := &Store{
		ctx: s.ctx, options: s.options, fs: s.fs, serverProperties: s.serverProperties,
		targets: []*logdir.Target{{Path: p.Path, Partition: p}},
	}
	// The new store selects all segments. With the zero Scope, it doesn't track which files the run has skipped.
	one.options.Filter, one.options.Version = logdir.Filter{}, s.Version()
	one.options.Scope = Scope{}
	one.cache.Store(s.cache.Load())
	return one
}

// OnlyFile is Only for one listed file.
func (s *Store) OnlyFile(file *logdir.Entry) *Store {
	one := s.Only(file.Partition())
	one.targets = []*logdir.Target{{Path: file.Path, File: file}}
	return one
}
