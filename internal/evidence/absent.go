package evidence

import (
	"iter"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// Absent returns the accounts of partitions whose directories are missing: the
// cluster assigns them to this log dir, and a checkpoint has offsets of them.
// The broker will create them again, empty. here lists the existing
// directories.
func (d *Dir) Absent(here []logdir.PartitionRef, filter logdir.Filter) []*Account {
	if d.Live {
		return nil
	}
	there := make(map[string]bool, len(here))
	for _, ref := range here {
		there[ref.Dir.String()] = true // with a marker too: it is being moved or deleted
	}
	var absent []*Account
	for topic, n := range d.Assigned() {
		dir := logdir.PartitionDir{Topic: topic.Name, Partition: n, Canonical: true}
		if there[dir.String()] || !filter.Match(dir) {
			continue
		}
		p := d.Listing.Absent(dir)
		a := &account{Account: &Account{Path: p.Path, ID: topic.ID, Topic: topic}, dir: d, p: p}
		if a.tail(nil, -1); len(a.Missing) > 0 {
			absent = append(absent, a.Account)
		}
	}
	return absent
}

// Assigned yields the partitions that belong in this log dir according to the
// cluster's metadata, in order.
func (d *Dir) Assigned() iter.Seq2[*cluster.Topic, int32] {
	return func(yield func(*cluster.Topic, int32) bool) {
		if d.Cluster == nil || d.Meta == nil || d.Meta.NodeID == nil {
			return
		}
		for _, topic := range d.Cluster.SortedTopics() {
			for _, n := range slices.Sorted(maps.Keys(topic.Partitions)) {
				if d.has(topic.Partitions[n]) && !yield(topic, n) {
					return
				}
			}
		}
	}
}

// has reports whether a partition belongs in this log dir. If the metadata
// doesn't name a directory, it may: then only the checkpoints can show it.
func (d *Dir) has(p *cluster.Partition) bool {
	at := slices.Index(p.Replicas, *d.Meta.NodeID)
	if at < 0 || d.Meta.DirectoryID == nil || at >= len(p.Directories) || p.Directories[at].ReservedDirectory() {
		return at >= 0
	}
	return p.Directories[at] == *d.Meta.DirectoryID
}
