package compare

import (
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file finds the copies of each partition among the paths given to kafsck compare.

// replica is a copy of a partition in a set.
type replica struct {
	set *set
	at  int // index in set.Refs, or the constant absent
}

// absent means that the partition is assigned to the set's broker, but the set has no copy of it.
const absent = -1

// group is all copies of one partition.
type group struct {
	digest.Name
	replicas []replica
}

// match groups the copies of each partition by topic id. A copy without an id is
// matched by name, if only one topic has that name. The result is sorted by name.
func match(sets []*set) ([]group, error) {
	// All sets must belong to the same cluster as the first one that has a cluster id.
	known := sets[max(0, slices.IndexFunc(sets, func(s *set) bool { return s.ClusterID != "" }))]
	for _, s := range sets {
		if err := known.SameCluster(&s.Header); err != nil {
			return nil, err
		}
	}
	ids := topicIDs(sets)
	groups := map[digest.Name][]replica{}
	for _, s := range sets {
		for i := range s.Refs {
			name := s.Refs[i].Name
			if name.ID == (statefile.UUID{}) {
				name.ID = ids[name.Topic]
			}
			groups[name] = append(groups[name], replica{s, i})
		}
	}
	for _, s := range sets {
		for _, name := range s.Absent {
			// Another log dir of the same broker may have the partition.
			if !slices.ContainsFunc(groups[name], func(r replica) bool { return r.set.BrokerID == s.BrokerID }) {
				groups[name] = append(groups[name], replica{s, absent})
			}
		}
	}
	list := make([]group, 0, len(groups))
	for _, name := range slices.SortedFunc(maps.Keys(groups), digest.Name.Compare) {
		list = append(list, group{name, groups[name]})
	}
	return list, nil
}

// topicIDs returns the topic id of each topic name. The id is all zeros if several topics have that name,
// as happens when a topic is deleted and created again.
func topicIDs(sets []*set) map[string]statefile.UUID {
	ids := map[string]statefile.UUID{}
	for _, s := range sets {
		for i := range s.Refs {
			n := s.Refs[i].Name
			if !n.HasID() {
				continue
			}
			if known, ok := ids[n.Topic]; ok && known != n.ID {
				n.ID = statefile.UUID{}
			}
			ids[n.Topic] = n.ID
		}
	}
	return ids
}
