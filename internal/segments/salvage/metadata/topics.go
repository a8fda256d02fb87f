package metadata

import (
	"cmp"
	"maps"
	"slices"
)

// This file finds the topics by grouping the partition directories by their topic id.

// topicOnDisk is a topic whose partition directories were found in the brokers' log dirs.
type topicOnDisk struct {
	name       string
	id         UUID
	partitions map[int32][]*Replica // by partition number; the replicas are sorted by node id
}

// directories counts the topic's directories: those without the suffix -stray, and all of them.
func (f *topicOnDisk) directories() (inUse, all int) {
	for _, replicas := range f.partitions {
		for _, r := range replicas {
			all++
			if !r.Stray {
				inUse++
			}
		}
	}
	return inUse, all
}

// records adds up the log end offsets of all directories, as a rough measure of the topic's size.
func (f *topicOnDisk) records() (n int64) {
	for _, replicas := range f.partitions {
		for _, r := range replicas {
			n += r.LogEnd
		}
	}
	return n
}

// tiered reports whether any directory shows that the topic uses tiered storage.
func (f *topicOnDisk) tiered() bool {
	for _, replicas := range f.partitions {
		if slices.ContainsFunc(replicas, func(r *Replica) bool { return r.Tiered }) {
			return true
		}
	}
	return false
}

// highest returns the largest partition number.
func (f *topicOnDisk) highest() int32 { return slices.Max(slices.Collect(maps.Keys(f.partitions))) }

// gather groups the replicas of all log dirs by topic. A stray directory counts if
// its broker has no other one of the partition.
func gather(dirs []*LogDir) []*topicOnDisk {
	byID := map[UUID]*topicOnDisk{}
	for _, d := range dirs {
		for i := range d.Replicas {
			r := &d.Replicas[i]
			f := byID[r.TopicID]
			if f == nil {
				f = &topicOnDisk{name: r.Topic, id: r.TopicID, partitions: map[int32][]*Replica{}}
				byID[r.TopicID] = f
			}
			if !r.Stray {
				f.name = r.Topic // the name of a stray directory may be shortened
			}
			f.partitions[r.Partition] = append(f.partitions[r.Partition], r)
		}
	}
	topics := slices.Collect(maps.Values(byID))
	for _, f := range topics {
		for number, replicas := range f.partitions {
			// Keep one directory per node. rank prefers one in use to a stray one, and that to one that the broker
			// can't load. Among equals, the longest log wins.
			slices.SortStableFunc(replicas, func(a, b *Replica) int {
				return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(b.rank(), a.rank()), cmp.Compare(b.LogEnd, a.LogEnd))
			})
			f.partitions[number] = slices.CompactFunc(replicas, func(a, b *Replica) bool { return a.Node == b.Node })
		}
	}
	slices.SortFunc(topics, func(a, b *topicOnDisk) int {
		return cmp.Or(cmp.Compare(a.name, b.name), a.preferred(b), cmp.Compare(a.id.String(), b.id.String()))
	})
	return topics
}

// preferred orders topics with the same name. There are several if a topic was
// deleted and created again while a broker was down, or if its directories became
// stray. The one that the brokers used last comes first.
// It is taken to be the one with the most directories in use, then the most directories, then the most records.
func (f *topicOnDisk) preferred(o *topicOnDisk) int {
	inUse, all := f.directories()
	otherInUse, otherAll := o.directories()
	return cmp.Or(cmp.Compare(otherInUse, inUse), cmp.Compare(otherAll, all), cmp.Compare(o.records(), f.records()))
}
