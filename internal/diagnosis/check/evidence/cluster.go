package evidence

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// Every KRaft node has its own copy of the metadata log, which may be behind or damaged. This file
// replays a copy, and chooses the copy against which a log dir is checked.

// Cluster is the content of a copy of the metadata log. The embedded Result has the replayed brokers, topics and
// configs. Its LastOffset and LastEpoch describe the last record that was replayed. Its IntactOffset is the
// offset of the last record before the first gap, so it is lower if the log continues after damage.
type Cluster struct {
	*cluster.Result
	// Undamaged means that the copy has no damage. Only then does it prove that a
	// topic doesn't exist.
	Undamaged bool
	// Unreadable means that a file of the copy couldn't be read. Undamaged is false then, although it may be intact.
	Unreadable bool
	// Named means that the user gave this copy with --metadata, so it applies to every log dir.
	Named bool
	// Damage is what is wrong with the newest checkpoint, the log after it, and quorum-state.
	Damage []finding.Finding

	topicsByName map[string]*cluster.Topic
	lostEnd      bool // other files in its directory prove that the log was longer
	summarised   bool // it was read from another machine's Summary, which has the state but no records
}

// Clusters are the available copies of metadata logs. They may come from several nodes, and even from
// several clusters.
type Clusters []*Cluster

// Of returns the newest copy that belongs to the cluster of a log dir: the one
// with the highest epoch and, among these, the highest offset. It returns nil
// if there is none.
func (all Clusters) Of(logDir *logdir.Dir, m *statefile.MetaProperties) *Cluster {
	var newest *Cluster
	for _, c := range all {
		if c.isClusterOf(logDir, m) && (newest == nil || c.NewerThan(newest)) {
			newest = c
		}
	}
	return newest
}

// isClusterOf reports whether a copy belongs to the cluster of a log dir. Cluster
// ids are often copied from a tutorial, so the registration of the broker has
// to match too.
func (c *Cluster) isClusterOf(logDir *logdir.Dir, m *statefile.MetaProperties) bool {
	switch {
	case c.Named || c.Path == filepath.Join(logDir.Path, MetadataDir): // the user chose the copy, or it is the log dir's own
		return true
	case c.ClusterID == nil: // a copy without meta.properties, such as another fixture, may come from any cluster
		return c.hasTopicOf(logDir) || !hasTopicIDs(logDir)
	case m == nil || m.ClusterID == nil:
		return true
	case *c.ClusterID != *m.ClusterID:
		return false
	}
	// With equal cluster ids, the copy is only ruled out if it has registered this broker with directory ids,
	// and the id of this log dir isn't among them.
	b := c.Brokers[m.ID()]
	return b == nil || m.DirectoryID == nil || len(b.LogDirs) == 0 || c.hasDisk(b, *m.DirectoryID)
}

// hasTopicOf reports whether the copy has the topic id of at least one partition in a log dir.
func (c *Cluster) hasTopicOf(logDir *logdir.Dir) bool {
	return slices.ContainsFunc(logDir.Partitions, func(ref logdir.PartitionRef) bool {
		if c.topicsByName[ref.ParsedName.Topic] == nil {
			return false
		}
		p, err := ref.Open()
		return err == nil && c.Topics[p.TopicID().Value] != nil
	})
}

// explainsPartitionsOf is like hasTopicOf. But if an interrupted move has brought no topic id to the log dir, a name is enough.
func (c *Cluster) explainsPartitionsOf(logDir *logdir.Dir) bool {
	hasKnownName := func(ref logdir.PartitionRef) bool { return c.topicsByName[ref.ParsedName.Topic] != nil }
	if c.hasTopicOf(logDir) {
		return true
	}
	return slices.ContainsFunc(logDir.Partitions, hasKnownName) && !hasTopicIDs(logDir)
}

// hasTopicIDs reports whether a partition of a log dir, other than the metadata log, has a topic id.
func hasTopicIDs(logDir *logdir.Dir) bool {
	return slices.ContainsFunc(logDir.Partitions, func(ref logdir.PartitionRef) bool {
		p, err := ref.Open()
		return err == nil && !ref.ParsedName.IsMetadata() && p.TopicID().OK()
	})
}

// NewerThan reports whether a copy reaches further than another one. If exactly one of them is damaged, that copy
// counts only up to its first gap, and the undamaged one wins a tie. For example, an undamaged copy that ends at
// offset 80 is newer than one that ends at 100, but is only intact up to 80.
func (c *Cluster) NewerThan(o *Cluster) bool {
	switch {
	case c.Undamaged && !o.Undamaged:
		return c.LastOffset >= o.IntactOffset
	case o.Undamaged && !c.Undamaged:
		return c.IntactOffset > o.LastOffset
	case c.LastEpoch != o.LastEpoch:
		return c.LastEpoch > o.LastEpoch
	}
	return c.LastOffset > o.LastOffset
}

// MetadataDir is the name of the directory of the metadata log.
const MetadataDir = logdir.MetadataTopic + "-0"

// mostDamage is how many findings about a copy are kept.
const mostDamage = 100

// Replay reads a copy of the metadata log. If a part can't be read, it returns the rest
// together with the error.
func Replay(ctx context.Context, p *logdir.Partition) (*Cluster, error) {
	c := &Cluster{Undamaged: true, topicsByName: make(map[string]*cluster.Topic)}
	var err error
	c.Result, err = cluster.Newest(ctx, p, func(f finding.Finding) {
		if harmsRecords(f) {
			c.Undamaged = false
		}
		if len(c.Damage) < mostDamage {
			c.Damage = append(c.Damage, f)
		}
	})
	if c.Result == nil {
		return nil, err
	}
	c.Unreadable = err != nil
	c.Undamaged = c.Undamaged && !c.Unreadable
	if m := p.LogDir().Meta(); m.OK() {
		c.ClusterID, c.NodeID = m.Value.ClusterID, new(m.Value.ID())
	}
	_, c.lostEnd = LostEndOfMetadata(p, c.LastOffset)
	for _, t := range c.Topics {
		c.topicsByName[t.Name] = t
	}
	return c, err
}

// LostEndOfMetadata returns the loss if other files of a metadata log, such as the leader epochs, prove that it had
// offsets after lastOffset, or segments that are gone. It reuses the search for missing offsets in ordinary partitions.
// ok is false without a loss.
func LostEndOfMetadata(p *logdir.Partition, lastOffset int64) (loss finding.Finding, ok bool) {
	if p.LacksLog() {
		return newMismatch(finding.Error, finding.MetadataLogMissing, p.Path, backToSnapshot, "it has been in use, but has no .log"), true
	}
	state := &PartitionState{EndOffset: lastOffset + 1, Epochs: p.ValidEpochs()}
	builder := &stateBuilder{PartitionState: state, logDir: &Dir{Listing: p.LogDir(), BrokerRunning: situation.IsRunning(p)}, partition: p}
	builder.findMissingOffsets()
	i := slices.IndexFunc(state.Findings, func(f finding.Finding) bool { return f.Code == finding.RecordsMissing })
	if i < 0 {
		return finding.Finding{}, false
	}
	return state.Findings[i], true
}

// isOnlyDamagedAtEnd reports whether nothing is wrong with the records of the copy, except for unreadable bytes after the
// last one. Those may be several findings, such as a batch that ends in zeros, and the zeros after it.
func (c *Cluster) isOnlyDamagedAtEnd() bool {
	isElsewhere := func(f finding.Finding) bool {
		isAtEnd := filepath.Ext(f.File) == logdir.KindLog.String() && logcheck.StopsRecovery(&f)
		return harmsRecords(f) && !isAtEnd
	}
	noRecordAfterDamage := c.IntactOffset == c.LastOffset
	return !c.Unreadable && noRecordAfterDamage && !slices.ContainsFunc(c.Damage, isElsewhere)
}

// harmsRecords reports whether a finding makes the replayed content incomplete. quorum-state has no metadata records.
func harmsRecords(f finding.Finding) bool {
	return f.Severity >= finding.Error && f.Code != finding.QuorumStateMalformed
}

// Current reports whether the copy has no damage, and no other file shows that it was
// longer. Otherwise it may lack the last change of a setting.
func (c *Cluster) Current() bool { return c.Undamaged && !c.lostEnd }

// Topic returns the topic with the id or, if the id is zero, with the name. It
// returns nil if the cluster has no such topic.
func (c *Cluster) Topic(name string, id statefile.UUID) *cluster.Topic {
	if id != statefile.ZeroUUID {
		return c.Topics[id]
	}
	return c.topicsByName[name]
}
