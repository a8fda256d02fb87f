package kafkaversion

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The features that other packages ask for by name.
const (
	MetadataVersion        = "metadata.version"
	KRaftVersion           = "kraft.version"
	EligibleLeaderReplicas = "eligible.leader.replicas.version"
)

// step says that a feature's levels up to this one are supported from this release on.
type step struct {
	release Version
	level   int16
}

// featureSteps are the levels that each release supports without
// unstable.feature.versions.enable (MetadataVersion and Feature, latestProduction).
var featureSteps = map[string][]step{
	MetadataVersion: {
		{Version{3, 3}, 7}, {Version{3, 4}, 8}, {Version{3, 5}, 11}, {Version{3, 6}, 14}, {Version{3, 7}, 19}, {Version{3, 8}, 20},
		{Version{3, 9}, 21}, {Version{4}, 25}, {Version{4, 1}, 27}, {Version{4, 2}, 29}, {Version{4, 3}, 30}, {Version{4, 4}, 33},
	},
	KRaftVersion:           {{Version{3, 9}, 1}},
	EligibleLeaderReplicas: {{Version{4}, 1}},
	"group.version":        {{Version{4}, 1}},
	"transaction.version":  {{Version{4}, 2}},
	"share.version":        {{Version{4, 1}, 1}, {Version{4, 4}, 2}},
	"streams.version":      {{Version{4, 2}, 1}},
}

// LastWithZooKeeper is the newest release that can use ZooKeeper.
var LastWithZooKeeper = Version{3, 9}

// MetadataLevel returns the highest metadata.version that v is known to support, 0 if
// it has no such feature.
func (v Version) MetadataLevel() (level int16) {
	for _, s := range featureSteps[MetadataVersion] {
		if !v.Before(s.release[:]...) {
			level = s.level
		}
	}
	return level
}

// Feature is a level of a feature that a cluster has finalized.
type Feature struct {
	Name  string
	Level int16
}

// Features returns the features that are switched on, by name. It leaves out those of
// Confluent Server, whose levels say nothing about a release of Apache Kafka.
func Features(levels map[string]int16) (features []Feature) {
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		if levels[name] > 0 && !strings.HasPrefix(name, "confluent.") {
			features = append(features, Feature{name, levels[name]})
		}
	}
	return features
}

// String returns for example "metadata.version 21".
func (f Feature) String() string { return fmt.Sprintf("%s %d", f.Name, f.Level) }

// Readers returns the releases that can run with this level of the feature. For a name or a level
// that no known release has, these are all releases after Latest, the newest one that kafsck knows.
func (f Feature) Readers() Range {
	steps := featureSteps[f.Name]
	if f.Name == MetadataVersion && f.Level < steps[0].level {
		return Until(4) // Kafka 4.0 dropped support for the levels before 3.3
	}
	for _, s := range steps {
		if f.Level <= s.level {
			return Range{From: s.release}
		}
	}
	return Since(Latest[0], Latest[1]+1)
}

// Newer reports whether only releases after Latest have the feature.
func (f Feature) Newer() bool { return Latest.Before(new(f.Readers()).From[:]...) }
