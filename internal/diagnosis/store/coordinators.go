package store

import (
	"slices"
	"strings"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// LearnCopies tells the store about directories beside its paths, such as those of --from, which may have partitions of
// __transaction_state from other brokers. Call it before a command uses the store.
func (s *Store) LearnCopies(copies []*logdir.Target) { s.otherCopies = copies }

// CoordinatorLogs returns where to look for a cluster's __transaction_state: in the store's log dirs and in more, if they belong to
// that cluster, and in copies, which have no meta.properties to name a cluster.
func (s *Store) CoordinatorLogs(cluster string, more ...*logdir.Dir) (targets []*logdir.Target) {
	var dirs []*logdir.Dir
	for _, d := range slices.Concat(s.Dirs(), more) {
		if d.ClusterID() == cluster && !slices.Contains(dirs, d) {
			dirs = append(dirs, d)
			targets = append(targets, &logdir.Target{Path: d.Path, LogDir: d})
		}
	}
	for _, t := range slices.Concat(s.AllTargets(), s.otherCopies) {
		if !HasCoordinatorLog(t) {
			continue
		}
		d := t.EnclosingLogDir()
		mayBeOfCluster := d == nil || d.MetaProperties == nil || d.ClusterID() == cluster
		if mayBeOfCluster && !slices.Contains(dirs, d) {
			targets = append(targets, t)
		}
	}
	return targets
}

// HasCoordinatorLog reports whether a target is a partition of __transaction_state, or a directory that has one.
func HasCoordinatorLog(t *logdir.Target) bool {
	topic := topics.TransactionState.String()
	if t.LogDir != nil {
		return slices.ContainsFunc(t.LogDir.Partitions, func(ref logdir.PartitionRef) bool { return ref.ParsedName.Topic == topic })
	}
	return t.Partition != nil && t.Partition.ParsedName.Topic == topic
}

// Endings returns how transactions ended, according to the CoordinatorLogs.
func (s *Store) Endings(cluster string, more ...*logdir.Dir) txnstate.Endings {
	targets := s.CoordinatorLogs(cluster, more...)
	var paths []string
	for _, t := range targets {
		paths = append(paths, t.Path)
	}
	k := s.cache.Load()
	read := sync.OnceValue(func() txnstate.Endings { return txnstate.ReadEndings(s.ctx, targets) })
	return loadOrStore(k, k.endings, strings.Join(paths, "\x00"), read)()
}
