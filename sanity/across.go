package sanity

import (
	"cmp"
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// crossCheck finds the faults that no single partition shows: partitions of one topic with different
// topic ids, and a partition that is in two log dirs of one broker. It is given the result of each
// checked partition or log dir in turn.
type crossCheck struct {
	topics   map[topicKey]seenTopic
	relation dirRelation
}

type topicKey struct {
	cluster, topic string
}

type seenTopic struct {
	id   statefile.UUID
	path string
}

// isCurrent reports whether the partition still has this id.
func (t seenTopic) isCurrent(fsys *logdir.FS) bool {
	now, err := fsys.Partition(filepath.Dir(t.path))
	return err == nil && now.TopicID().Value == t.id
}

// dirRelation says whether log dirs may be copies of each other. If so, each is only compared with itself.
type dirRelation bool

const unrelatedDirs dirRelation = true

func newCrossCheck(relation dirRelation) *crossCheck {
	return &crossCheck{topics: map[topicKey]seenTopic{}, relation: relation}
}

// brokerOf returns the path that stands for the broker of a partition: the first of the log dirs that the files or the
// configuration show to be its disks. Without such evidence, each directory is a broker of its own.
func brokerOf(p *partitionCheck) string {
	return p.checker.store.Evidence(p.listing).Broker.Dirs[0].Path
}

// see takes the result of checking either one partition, or the files that are directly in one log dir.
func (a *crossCheck) see(r *unitResult) {
	switch {
	case r.partition != nil:
		a.topic(r)
		a.duplicate(r)
	case r.dir != nil && a.relation == unrelatedDirs: // a new log dir begins, so forget the previous one
		*a = *newCrossCheck(unrelatedDirs)
	}
}

// topic compares the partition's topic id with the id in the partitions of the same topic seen before. It skips -delete
// and -stray directories, which may belong to an earlier topic of that name.
func (a *crossCheck) topic(r *unitResult) {
	p := r.partition
	hasTopicID := p.listing.HasName && p.topicID != statefile.ZeroUUID && p.listing.Metadata != nil
	deletedOrStray := p.known.Suffix.IsDeleteOrStray()
	if !hasTopicID || deletedOrStray {
		return
	}
	// Without a cluster id, only the disks of one broker are known to be in one cluster.
	k := topicKey{cmp.Or(p.listing.LogDir().ClusterID(), brokerOf(p)), p.listing.ParsedName.Topic}
	own := seenTopic{p.topicID, p.listing.Metadata.Path}
	if state := p.partitionState; state != nil && state.Topic != nil && state.Topic.Name == k.topic {
		// The cluster's metadata has this id, so it is the right one. Make it the id with which later partitions
		// are compared.
		a.topics[k] = own
		return
	}
	if !r.viaLogDir {
		// The user has named the partition by itself. It is only compared with the partitions in the same directory, so
		// that path takes the place of the cluster id.
		k.cluster = filepath.Join(p.listing.Path, "..")
	}
	first, ok := a.topics[k]
	if !ok {
		first = own
		// If only some partitions of the log dir are checked, compare with the id that a check of all would use,
		// so that the result doesn't depend on the selection.
		if d := p.listing.LogDir(); d != nil && !p.checker.store.SelectsAllOf(d) {
			first = cmp.Or(firstOfTopic(d, p.listing.ParsedName.Topic), first)
		}
		a.topics[k] = first
	}
	if first.id == p.topicID {
		return
	}
	// A running broker may have deleted the topic and created it again since one of the two files was read.
	if fsys := p.listing.FS(); p.listing.Locked() {
		if !first.isCurrent(fsys) {
			a.topics[k] = own
			return
		}
		if !own.isCurrent(fsys) {
			return
		}
	}
	f := finding.About(finding.TopicIDMismatch, p.listing.Metadata.Subject())
	f.Message = fmt.Sprintf("the topic id is %s, but %s has %s", p.topicID, first.path, first.id)
	if p.checker.store.Evidence(p.listing).Broker.Mode == evidence.ZooKeeper {
		f.Broker = "the broker starts, but refuses each partition whose topic id differs from the id in ZooKeeper; the files don't show which id is right"
	}
	r.report.add(f)
}

// firstOfTopic returns the id that a check of the whole log dir meets first.
func firstOfTopic(d *logdir.Dir, topic string) seenTopic {
	for _, ref := range d.Partitions {
		if ref.ParsedName.Topic != topic || ref.ParsedName.Marker.IsDeleteOrStray() {
			continue
		}
		if p, err := ref.Open(); err == nil && p.TopicID().Value != statefile.ZeroUUID {
			return seenTopic{p.TopicID().Value, p.Metadata.Path}
		}
	}
	return seenTopic{}
}

// duplicate reports a partition that a broker has twice. A survey is always about brokers that are going to start.
func (a *crossCheck) duplicate(r *unitResult) {
	p := r.partition
	if p.partitionState == nil || a.relation == unrelatedDirs && !p.checker.surveying {
		return
	}
	if f, exists := p.partitionState.Duplicates.Finding(p.checker.store.IsTarget); exists {
		r.report.add(f)
	}
}
