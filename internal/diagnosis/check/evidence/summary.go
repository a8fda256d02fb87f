package evidence

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file reduces a Cluster to a Summary, and turns a Summary back into a Cluster on another machine.

// Summary is the part of an intact metadata log that is needed to check log dirs. It is stored in
// the files that "kafsck scrub --digest" writes, which are copied to other machines, so it must contain no
// secrets. Fields may be added, but not changed.
type Summary struct {
	Epoch     int32                  `json:"epoch"` // Epoch, Offset and Timestamp describe the last record
	Offset    int64                  `json:"offset"`
	Timestamp int64                  `json:"timestamp"`
	Features  map[string]int16       `json:"features"`
	Voters    []int32                `json:"voters"`
	Brokers   []cluster.Broker       `json:"brokers"`
	Topics    []topicSummary         `json:"topics"`
	Configs   []configSummary        `json:"configs"`
	Quorum    *statefile.QuorumState `json:"quorum,omitempty"`
}

type topicSummary struct {
	cluster.Topic
	States map[int32]cluster.Partition `json:"partitions"`
}

type configSummary struct {
	cluster.Resource
	Values map[string]string `json:"values"`
}

// aboutLogs reports whether a config of a topic or a broker decides how logs are stored.
func aboutLogs(key string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(key, "log."), ".")
	families := []string{"cleanup", "index", "local", "preallocate", "retention", "segment", "unclean"}
	singleKeys := []string{"remote.storage.enable", "delete.retention.ms", "log.cleaner.delete.retention.ms"}
	return slices.Contains(families, first) || slices.Contains(singleKeys, key)
}

// Summary returns the summary of the copy.
func (c *Cluster) Summary() *Summary {
	s := &Summary{Epoch: c.LastEpoch, Offset: c.LastOffset, Timestamp: c.LastTimestamp, Features: c.Features, Voters: c.voterIDs(), Quorum: c.QuorumState}
	for _, b := range c.SortedBrokers() {
		s.Brokers = append(s.Brokers, *b)
		s.Brokers[len(s.Brokers)-1].Endpoints = nil
	}
	for _, t := range c.SortedTopics() {
		states := make(map[int32]cluster.Partition)
		for number, p := range t.Partitions {
			states[number] = *p
		}
		s.Topics = append(s.Topics, topicSummary{*t, states})
	}
	for resource, values := range c.Configs {
		values = maps.Clone(values)
		maps.DeleteFunc(values, func(key, _ string) bool { return !aboutLogs(key) || cluster.Sensitive(resource, key) })
		if len(values) > 0 {
			s.Configs = append(s.Configs, configSummary{resource, values})
		}
	}
	// Two digests of the same files must be equal.
	slices.SortFunc(s.Configs, func(a, b configSummary) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name)) })
	return s
}

// Cluster returns the copy that a node has summarised in the file at path. Only intact logs are summarised, so
// the result is marked as undamaged, and as intact up to its last offset.
func (s *Summary) Cluster(path, clusterID string, node int32) *Cluster {
	c := &Cluster{Undamaged: true, summarised: true, topicsByName: make(map[string]*cluster.Topic), Result: &cluster.Result{
		Path: path, ClusterID: &clusterID, NodeID: &node, LastEpoch: s.Epoch, LastOffset: s.Offset, IntactOffset: s.Offset, LastTimestamp: s.Timestamp,
		QuorumState: s.Quorum,
		Image: &cluster.Image{
			Features: s.Features, Brokers: make(map[int32]*cluster.Broker),
			Topics: make(map[cluster.UUID]*cluster.Topic), Configs: make(map[cluster.Resource]map[string]string),
		},
	}}
	for _, id := range s.Voters {
		c.Voters = append(c.Voters, cluster.Voter{ID: id})
	}
	for _, b := range s.Brokers {
		c.Brokers[b.ID] = &b
	}
	for _, t := range s.Topics {
		t.Partitions = make(map[int32]*cluster.Partition)
		for number, p := range t.States {
			t.Partitions[number] = &p
		}
		c.Topics[t.ID], c.topicsByName[t.Name] = &t.Topic, &t.Topic
	}
	for _, config := range s.Configs {
		c.Configs[config.Resource] = config.Values
	}
	return c
}
